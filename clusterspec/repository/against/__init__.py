"""A checkout compared with an earlier commit: what the change brings, and what it would destroy."""
