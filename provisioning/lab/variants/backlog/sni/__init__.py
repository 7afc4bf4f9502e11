"""All services of the VPS are on port 443, by their names."""
