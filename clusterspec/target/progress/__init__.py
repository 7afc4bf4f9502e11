"""Progress output for long commands: the current stage, pending waits and the remaining time."""
