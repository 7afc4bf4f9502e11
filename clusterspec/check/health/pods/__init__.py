"""Pods and their containers: starts, pulls, probes and crashes."""
