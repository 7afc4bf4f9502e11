"""Connections, routes and load balancers."""
