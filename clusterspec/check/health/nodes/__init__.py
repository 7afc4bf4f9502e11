"""Checks for node health and drain safety."""
