"""Vault (or OpenBao), the secret store."""

from clusterspec.probes.products.application import ROLE, SOURCE, Application, SsoDefaults
from clusterspec.probes.products.vault import api, audit, pages

APPLICATION = Application(
    name="Vault",
    api=api,
    pages=pages,
    sign_in=SsoDefaults(
        start="/v1/auth/oidc/oidc/auth_url", back="/ui/vault/auth/oidc/oidc/callback", username_claim="email"
    ),
    credential="vault-root",
    records=frozenset({ROLE, SOURCE}),
    checks_audience=True,
    # "Log out" only removes the token from the browser's storage; the token stays valid until its TTL ends.
    ends_session_by="revoking the token",
    open_to=audit.open_to,
)
