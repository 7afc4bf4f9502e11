"""Checks for pods that cannot be scheduled now, or could not be rescheduled."""
