"""Workloads, their pods and their containers."""
