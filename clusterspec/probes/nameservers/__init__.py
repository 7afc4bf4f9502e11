"""DNS: queries, zones, transfers, and the servers' own state."""
