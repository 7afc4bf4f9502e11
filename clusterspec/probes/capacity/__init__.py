"""What is running out: space, quotas, addresses, and the time of credentials."""
