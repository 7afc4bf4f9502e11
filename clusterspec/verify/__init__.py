"""Verifies one change: waits until the cluster has settled, then reports only new problems."""
