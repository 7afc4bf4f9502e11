"""Ingresses, routes and the way to a website."""
