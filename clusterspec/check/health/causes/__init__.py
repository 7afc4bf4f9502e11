"""Root cause analysis: follows dependencies from a failure to the deepest finding."""
