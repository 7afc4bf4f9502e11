"""Gitea, the Git server."""

from clusterspec.probes.products.application import Application, SsoDefaults
from clusterspec.probes.products.gitea import api, audit, pages

APPLICATION = Application(
    name="Gitea",
    api=api.LOGIN,
    pages=pages.Pages(api.ENDPOINTS),
    sign_in=SsoDefaults(
        start="/user/oauth2/{source}",
        back="/user/oauth2/{source}/callback",
        settings={
            "source": (r"--name|oauth\.\d+\.name",),
            "scopes": (r"--scopes|oauth\.\d+\.scopes",),
            "username_claim": (r"oauth2_client(?:\.|__)username",),
            "admin_group": (r"--admin-group|oauth\.\d+\.adminGroup",),
        },
    ),
    credential="gitea-admin",
    administrator="gitea-admin",
    checks_audience=True,
    cookies=("i_like_gitea", "gitea_incredible", "_csrf"),
    open_to=audit.open_to,
    settings=audit.settings,
)
