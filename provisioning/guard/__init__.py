"""Keeps the user commands of `rebuild` and `verify` on the confirmed cluster."""
