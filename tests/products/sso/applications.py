"""Starts the OIDC clients: Gitea, a website behind Apache's mod_auth_openidc, the zot registry and JupyterHub."""

from __future__ import annotations

import json
import shutil

from clusterspec.lab.artifacts import system
from clusterspec.target.programs import conda
from tests.products import built
from tests.products.applications.artifacts import install_application, install_python
from tests.products.sso import artifacts
from tests.products.sso.directory import CLIENT_SECRET, GROUP, PASSWORD, SCOPES
from tests.products.sso.providers import HUB_ADMINS, KEYCLOAK_ISSUER, REGISTRY_ADMINS
from tests.products.sso.sandbox import Sandbox

_PAGES = {
    "": '<p>Signed in as <!--#echo var="{variable}" --></p><a href="/logout">Sign out</a>',
    "team": "<p>Release plan</p>",
    "goodbye": "<p>Goodbye</p>",
}


def write_pages(sandbox: Sandbox) -> None:
    """Write the websites of nginx and Apache. A server-side include shows the authenticated user."""
    for site, variable in (("pages", "signed_in_user"), ("wiki", "REMOTE_USER")):
        for path, body in _PAGES.items():
            folder = sandbox.folder / site / path
            folder.mkdir(exist_ok=True)
            (folder / "index.html").write_text(f"<title>Handbook</title>{body.format(variable=variable)}")
    # Apache drops its privileges, and cannot enter pytest's private directory.
    shutil.copy(sandbox.ca_file, sandbox.folder / "wiki/ca.pem")
    sandbox.run(["chmod", "-R", "a+rX", "wiki"])
    sandbox.run(["mount", "--bind", "wiki", "/mnt"])


def start_apache(
    sandbox: Sandbox,
    issuer: str,
    team_requirement: str = f"claim groups:{GROUP}",
    logout_path: str = "/callback?logout=https://wiki.example.test/goodbye/",
) -> None:
    """Start or restart wiki.example.test. `team_requirement` restricts the path /team/."""
    config = sandbox.render_config(
        "apache.conf",
        issuer=issuer,
        client_secret=CLIENT_SECRET,
        team_requirement=team_requirement,
        logout_path=logout_path,
    )
    (sandbox.folder / "apache.pid").unlink(missing_ok=True)
    argv = ["apache2", "-X", "-f", str(config)]
    sandbox.start_server("apache", 4000, system.command(artifacts.install_web_system(), argv))


def start_gitea(sandbox: Sandbox, issuer: str) -> None:
    """Start git.example.test, which creates an account at the first login of a group member."""
    gitea = [conda.programs("gitea") / "gitea", "--config", sandbox.render_config("gitea.ini")]
    environment = {
        "SSL_CERT_FILE": sandbox.ca_file,
        "USER": "root",
        "GITEA_WORK_DIR": sandbox.folder / "gitea",
    }
    login_source = [
        *("--name=sso", "--provider=openidConnect", "--key=git", f"--secret={CLIENT_SECRET}"),
        *(f"--auto-discover-url={issuer}/.well-known/openid-configuration", f"--scopes={','.join(SCOPES)}"),
        *("--required-claim-name=groups", f"--required-claim-value={GROUP}"),
    ]
    sandbox.run([*gitea, "migrate"], **environment)
    sandbox.run([*gitea, "admin", "auth", "add-oauth", *login_source], **environment)
    sandbox.start_server("gitea", 3000, [*gitea, "web"], **environment)


def start_zot(
    sandbox: Sandbox,
    *,
    external_url: str = "https://registry.example.test",
    username_claim: str = "preferred_username",
    groups_claim: str = "groups",
    admin_group: str = REGISTRY_ADMINS,
    team_default_actions: tuple[str, ...] = ("read",),
) -> None:
    """Start or restart zot. Every user can pull, developers push to team/, and administrators push anywhere."""
    provider = {
        "issuer": KEYCLOAK_ISSUER,
        "clientid": "registry",
        "clientsecret": CLIENT_SECRET,
        "scopes": SCOPES,
        "claimMapping": {"username": username_claim, "groups": groups_claim},
    }
    push = ["read", "create", "update"]
    access_control = {
        "repositories": {
            "**": {"defaultPolicy": ["read"]},
            "team/**": {
                "defaultPolicy": team_default_actions,
                "policies": [{"groups": [GROUP], "actions": push}],
            },
        },
        "adminPolicy": {"groups": [admin_group], "actions": [*push, "delete"]},
    }
    config = {
        "storage": {"rootDirectory": str(sandbox.folder / "zot"), "gc": False, "dedupe": False},
        "http": {
            "address": "127.0.0.1",
            "port": "5000",
            "externalUrl": external_url,
            "auth": {"openid": {"providers": {"oidc": provider}}, "apikey": True},
            "accessControl": access_control,
        },
        "log": {"level": "info"},
    }
    (sandbox.folder / "zot.json").write_text(json.dumps(config))
    sandbox.start_server(
        "zot", 5000, [built.programs("zot") / "zot", "serve", "zot.json"], SSL_CERT_FILE=sandbox.ca_file
    )


def start_jupyterhub(sandbox: Sandbox, admin_group: str = HUB_ADMINS) -> None:
    """Start or restart hub.example.test. `PASSWORD` is an API token that may read and delete users."""
    config = sandbox.render_config(
        "jupyterhub.conf",
        issuer=KEYCLOAK_ISSUER,
        client_secret=CLIENT_SECRET,
        admin_group=admin_group,
        token=PASSWORD,
    )
    sandbox.start_server(
        "jupyterhub",
        8081,
        [install_python(), "-B", "-m", "jupyterhub", "-f", config.rename(config.with_name("hub_config.py"))],
        PYTHONPATH=install_application("jupyterhub"),
        SSL_CERT_FILE=sandbox.ca_file,
    )
