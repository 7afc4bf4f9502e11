"""OIDC probes that act as a browser or a relying party over plain HTTP."""
