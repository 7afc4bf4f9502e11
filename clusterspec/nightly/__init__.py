"""Runs that a timer starts, and that never end in silence."""
