"""Checks for Ingresses, routes and the request path to a website."""
