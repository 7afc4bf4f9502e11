"""One module for each subcommand, which declares its options and calls a workflow or another package."""
