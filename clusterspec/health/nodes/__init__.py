"""Nodes, their capacity and their drains."""
