"""Faster names: external-dns writes to the parent zone, at its provider."""
