"""A hook that refuses a commit by which an object has two owners."""
