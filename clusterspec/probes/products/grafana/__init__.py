"""The adapter for Grafana. Grafana does not check the audience of an ID token."""

from clusterspec.probes.products.application import Application, SsoDefaults
from clusterspec.probes.products.grafana import api, audit, pages

APPLICATION = Application(
    name="Grafana",
    api=api.LOGIN,
    pages=pages.Pages(api.ENDPOINTS),
    sign_in=SsoDefaults(
        start="/login/generic_oauth",
        back="/login/generic_oauth",
        # Grafana reads "login" and "username" first, which most providers' tokens lack.
        username_claim="email",
        settings={
            "client_id": (r"generic_oauth[._]client_id",),
            "scopes": (r"generic_oauth[._]scopes",),
            "admin_group": (
                r"generic_oauth[._]role_attribute_path",
                r"'([^']+)'\)\s*&&\s*'(?:Grafana)?Admin'",
            ),
        },
    ),
    credential="grafana-admin",
    administrator="admin",
    cookies=("grafana_session",),
    open_to=audit.open_to,
    settings=audit.settings,
    ends=audit.list_token_expiries,
)
