"""Keys for the tailnet that are created only for a new machine."""
