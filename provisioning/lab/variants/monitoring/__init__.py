"""The variant `monitoring`."""
