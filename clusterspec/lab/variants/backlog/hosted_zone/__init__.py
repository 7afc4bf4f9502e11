"""Faster DNS propagation: external-dns writes to the parent zone at its DNS provider."""
