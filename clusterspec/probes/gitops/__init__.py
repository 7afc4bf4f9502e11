"""Flux, and the Git server that it reads."""
