"""Nodes and their drains."""
