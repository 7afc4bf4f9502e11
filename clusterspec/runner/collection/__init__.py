"""Finds the suites and their scenarios, and selects those that a run contains."""
