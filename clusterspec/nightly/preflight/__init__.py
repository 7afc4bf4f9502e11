"""Read-only checks that an existing cluster meets the prerequisites of a run."""
