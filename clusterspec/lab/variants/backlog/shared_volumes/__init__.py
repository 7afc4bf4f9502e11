"""Volumes that pods on several nodes mount at once."""
