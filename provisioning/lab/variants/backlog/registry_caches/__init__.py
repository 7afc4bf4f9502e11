"""A cache for each further public registry."""
