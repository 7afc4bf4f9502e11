"""Adds the file synchronization service Syncthing to the lab."""
