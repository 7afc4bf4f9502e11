"""Watches a bootstrap, and decides whether it is complete or blocked, and why."""
