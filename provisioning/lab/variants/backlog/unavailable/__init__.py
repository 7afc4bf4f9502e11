"""Stand-ins for the applications that the lab cannot have."""
