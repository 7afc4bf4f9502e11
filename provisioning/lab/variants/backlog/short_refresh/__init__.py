"""Faster names: the VPS asks the primary for changes every five minutes."""
