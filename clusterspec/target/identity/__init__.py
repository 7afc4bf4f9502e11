"""Admin API clients that manage users and groups at an SSO identity provider (Keycloak or authentik)."""
