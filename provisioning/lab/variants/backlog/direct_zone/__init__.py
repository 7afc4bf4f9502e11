"""Faster names: external-dns writes to the VPS' name server, by its API."""
