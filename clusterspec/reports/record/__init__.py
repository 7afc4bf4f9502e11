"""Writes, stores and loads runs and their history."""
