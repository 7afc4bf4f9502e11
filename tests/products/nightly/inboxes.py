"""Where the owner of the lab reads about nights: a room in its Matrix, and a repository in its Gitea."""

from __future__ import annotations

import secrets
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from clusterspec.lab.lab import Lab
from clusterspec.probes.products import gitea
from clusterspec.probes.products.matrix import api as matrix
from clusterspec.probes.web import http
from clusterspec.target import credentials


@dataclass(frozen=True)
class Inbox:
    """A room or a repository. credential: what a night needs to write there."""

    lab: Lab
    name: str
    url: str
    token: str = field(repr=False)
    credential: str = field(repr=False)

    def read(self) -> Any:
        """The application's list of what has arrived."""
        return _ask(self.lab, "GET", self.url, token=self.token)


@contextmanager
def room(lab: Lab) -> Iterator[Inbox]:
    """A new user with a room; the user is deactivated afterwards."""
    host = lab.inventory.services["matrix"].host
    admin, client = f"https://{host}/_synapse/admin/v1", f"https://{host}/_matrix/client/v3"
    nonce = _ask(lab, "GET", f"{admin}/register")["nonce"]
    body = matrix.build_admin_registration(
        _secret(lab, "matrix-registration"), nonce, _name(), secrets.token_hex()
    )
    user = _ask(lab, "POST", f"{admin}/register", body)
    token = user["access_token"]
    try:
        name = _ask(lab, "POST", f"{client}/createRoom", {}, token)["room_id"]
        url = f"{client}/rooms/{name}/messages?dir=f&limit=100"
        yield Inbox(lab, name, url, token, f"matrixs://{token}@{host}/{name}?hsreq=no")
    finally:
        _ask(lab, "POST", f"{admin}/deactivate/{user['user_id']}", {"erase": True}, token)


@contextmanager
def repository(lab: Lab) -> Iterator[Inbox]:
    """A new user with a private repository, and a token that may only write issues; all are removed afterwards."""
    api, name = f"https://{lab.inventory.services['gitea'].host}/api/v1", _name()
    administer = partial(_ask, lab, auth=(gitea.APPLICATION.administrator, _secret(lab, "gitea-admin")))
    user = {"username": name, "email": f"{name}@example.org", "password": secrets.token_hex()}
    administer("POST", f"{api}/admin/users", {**user, "must_change_password": False})
    try:
        private = {"name": "cluster", "private": True}
        made = administer("POST", f"{api}/admin/users/{name}/repos", private)["full_name"]
        token = administer("POST", f"{api}/users/{name}/tokens", {"name": name, "scopes": ["write:issue"]})[
            "sha1"
        ]
        yield Inbox(lab, made, f"{api}/repos/{made}/issues?state=all", token, token)
    finally:
        administer("DELETE", f"{api}/admin/users/{name}?purge=true")


def _name() -> str:
    return f"nights-{secrets.token_hex(4)}"


def _secret(lab: Lab, name: str) -> str:
    return credentials.load_secret_value(
        lab.inventory, name, partial(credentials.read_secret, lab.api())
    ).reveal()


def _ask(
    lab: Lab, method: str, url: str, body: Any = None, token: str = "", auth: tuple[str, str] | None = None
) -> Any:
    __tracebackhide__ = True  # pytest would print the credentials among the arguments
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    with http.session(lab.vantage("internet"), verify=lab.acme.chosen.roots or True) as web:
        answer = web.request(method, url, json=body, headers=headers, auth=auth)
    assert answer.ok, f"{method} {url}: {answer.text}"
    return answer.json() if answer.content else None
