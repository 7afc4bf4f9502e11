"""Faster DNS propagation: the VPS polls the primary server for changes every five minutes."""
