"""Flux and Argo CD, and objects with two owners."""
