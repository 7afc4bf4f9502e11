"""Flux: what it applies, what it owns, and what it reports."""
