"""Checks for Flux, Argo CD and objects with conflicting owners."""
