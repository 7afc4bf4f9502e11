"""Checks, before a run on an existing cluster, that it has what it will need. It changes nothing."""
