"""Syncthing."""
