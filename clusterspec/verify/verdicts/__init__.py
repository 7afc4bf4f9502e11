"""Compares the cluster with its baseline, and decides what the change broke and what tested it."""
