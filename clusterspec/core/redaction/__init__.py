"""Removes secrets from everything that a run writes."""
