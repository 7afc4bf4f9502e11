"""Holds the rows of `clusterspec backups` against real restores. bench/README.md describes it."""
