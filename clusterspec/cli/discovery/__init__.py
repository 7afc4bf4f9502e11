"""Draft an inventory from a running cluster, using read-only requests."""
