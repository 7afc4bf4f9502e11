"""Collect distributed traces."""
