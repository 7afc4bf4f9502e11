"""Matrix, with the homeserver Synapse."""

from clusterspec.probes.products.application import Application, SsoDefaults
from clusterspec.probes.products.matrix import api, audit, pages

APPLICATION = Application(
    name="Matrix",
    api=api,
    pages=pages,
    sign_in=SsoDefaults(
        start="/_matrix/client/v3/login/sso/redirect/oidc-{source}",
        back="/_synapse/client/oidc/callback",
        settings={
            "source": (r"oidc_providers\.0\.idp_id",),
            "client_id": (r"oidc_providers\.0\.client_id",),
            "scopes": (r"oidc_providers\.0\.scopes\.\d+",),
            "username_claim": (r"oidc_providers\.0\..*localpart_template", r"user\.(\w+)"),
        },
    ),
    # Anyone may read a profile, which holds the name only.
    records=frozenset(),
    removal_credential="matrix-registration",
    username="@{name}:{domain}",
    no_admin_group="Matrix has no admin group: Synapse does not map groups to administrators",
    checks_audience=True,
    cookies=("oidc_session", "oidc_session_no_samesite"),
    open_to=audit.open_to,
    settings=audit.settings,
)
