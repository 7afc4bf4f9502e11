"""Faults: values that break a target and restore it."""
