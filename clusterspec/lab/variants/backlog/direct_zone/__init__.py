"""Faster DNS propagation: external-dns writes directly to the API of the DNS server on the VPS."""
