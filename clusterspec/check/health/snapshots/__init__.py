"""Takes a snapshot from a cluster or from files, without its secrets."""
