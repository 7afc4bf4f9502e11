"""ActivityWatch's server."""
