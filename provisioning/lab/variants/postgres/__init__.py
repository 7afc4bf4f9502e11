"""The variant `postgres`."""
