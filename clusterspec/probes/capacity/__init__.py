"""Capacity probes: disk space, quotas, IP addresses and credential expiry."""
