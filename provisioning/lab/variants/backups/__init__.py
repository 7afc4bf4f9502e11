"""The variant `backups`."""
