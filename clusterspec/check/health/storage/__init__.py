"""Checks for PVCs, PersistentVolumes and data persistence."""
