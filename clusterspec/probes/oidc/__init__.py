"""OpenID Connect as a user's browser and a relying party's server use it, without a browser."""
