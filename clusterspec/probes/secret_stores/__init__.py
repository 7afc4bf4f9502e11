"""Secrets, and the stores and controllers that they come from."""
