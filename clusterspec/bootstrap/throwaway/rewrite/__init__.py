"""Copies the repository, and rewrites the copy until it is safe to deploy."""
