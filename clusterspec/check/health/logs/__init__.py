"""Collects container logs and analyzes the errors in them."""
