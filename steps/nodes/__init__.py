"""Nodes, the control plane, and recovery from node failures."""
