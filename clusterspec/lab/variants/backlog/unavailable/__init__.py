"""Stubs for the applications that are not available in the lab."""
