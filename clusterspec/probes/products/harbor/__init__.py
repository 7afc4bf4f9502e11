"""The adapter for Harbor. Harbor rejects an ID token for another audience with a generic internal error."""

from clusterspec.probes.products.application import EMAIL, SOURCE, Application, SsoDefaults
from clusterspec.probes.products.harbor import api, audit, pages

APPLICATION = Application(
    name="Harbor",
    api=api.LOGIN,
    pages=pages.Pages(api.ENDPOINTS),
    sign_in=SsoDefaults(
        start="/c/oidc/login",
        back="/c/oidc/callback",
        settings={
            "client_id": (r"oidc_client_id",),
            "scopes": (r"oidc_scope",),
            "username_claim": (r"oidc_user_claim",),
            "admin_group": (r"oidc_admin_group",),
        },
    ),
    credential="harbor-admin",
    administrator="admin",
    # Permissions granted through a group are stored in the session, not in the account record.
    records=frozenset({EMAIL, SOURCE}),
    cookies=("sid",),
    open_to=audit.open_to,
    settings=audit.settings,
    ends=audit.list_robot_expiries,
)
