"""Workloads and Jobs."""
