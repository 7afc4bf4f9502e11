"""The walk from what failed to the deepest finding on its path."""
