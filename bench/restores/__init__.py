"""Compare the verdicts of `clusterspec backups` with real restores (see bench/README.md)."""
