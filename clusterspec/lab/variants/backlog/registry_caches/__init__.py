"""A pull-through cache for each additional public registry."""
