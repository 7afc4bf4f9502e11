"""The users and OIDC clients that every identity provider is configured with."""

from __future__ import annotations

from base64 import b32encode

GROUP = "developers"
GROUPS_BY_USER = {"alice": [GROUP], "bob": [], "carol": [GROUP]}
TOTP_USER = "carol"
PASSWORD = "plum-Harvest-41-lantern"
TOTP_KEY = "7c1f09be52d4a6e3f810"
TOTP_SEED = b32encode(TOTP_KEY.encode()).decode()
CLIENT_SECRET = "5d0e7a9c41b3f6285d0e7a9c41b3f628"
SCOPES = ["openid", "profile", "email", "groups"]
REDIRECT_URIS = {
    "git": "https://git.example.test/user/oauth2/sso/callback",
    "wiki": "https://wiki.example.test/callback",
    "registry": "https://registry.example.test/zot/auth/callback/oidc",
    "hub": "https://hub.example.test/hub/oauth_callback",
}
LOGOUT_URIS = [
    "https://wiki.example.test/goodbye/",
    "https://registry.example.test/",
    "https://hub.example.test/",
]
