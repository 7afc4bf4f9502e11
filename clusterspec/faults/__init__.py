"""Fault injection: break a target cluster in a defined way, then restore it."""
