"""Real identity providers and OIDC clients, as plain processes in a private network namespace."""
