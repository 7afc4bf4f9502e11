"""Checks of TLS certificate validity and renewal."""
