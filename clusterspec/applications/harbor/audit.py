"""Audits anonymous access to Harbor, and reads its settings and robot account expiry dates.

Based on Harbor's api/v2.0/swagger.yaml.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, datetime
from itertools import count
from typing import Any
from urllib.parse import urlencode

from clusterspec.applications.application import Administration
from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.jsonobjects import JsonObject, Shape
from clusterspec.probes.capacity.levels import Expiry
from clusterspec.probes.oidc.relying_party import basic
from clusterspec.probes.settings.recorded import Settings, flat
from clusterspec.probes.strangers.visitor import ANONYMOUS_READ, SIGN_UP_OPEN, Visitor

_API, _PAGE = "/api/v2.0", 100
_NOISE = frozenset({"id", "creation_time", "update_time", "editable", "status", "expires_at", "retention_id"})
_NAMED = {"name": str}
_ROBOT = {"name": str, "expires_at": int | None}


def open_to(visitor: Visitor) -> Iterator[Finding]:
    """Yield a finding for each action that an anonymous user can perform.

    Public proxy cache projects are ignored, because their images are public anyway.
    """
    about: JsonObject = visitor.data(f"{_API}/systeminfo", shape={"auth_mode": str}) or {}
    if about.get("self_registration") and about.get("auth_mode") == "db_auth":
        yield visitor.may(SIGN_UP_OPEN, "sign up", f"{_API}/systeminfo", "Turn self-registration off.")
    projects: list[JsonObject] = visitor.data(f"{_API}/projects?page_size={_PAGE}", shape=[_NAMED]) or []
    if names := [each["name"] for each in projects if each.get("repo_count") and not each.get("registry_id")]:
        what = f"pull the images of the projects {', '.join(names)}"
        yield visitor.may(ANONYMOUS_READ, what, f"{_API}/projects", "Make these projects private.")
    yield from visitor.defaults(f"{_API}/users/current", ("admin", "Harbor12345"))


def _get(administration: Administration, path: str, shape: Shape) -> Any:
    return administration.call("GET", f"{_API}{path}", headers=basic(administration.access), shape=shape)[1]


def _every(administration: Administration, path: str, shape: Shape, **query: str) -> Iterator[JsonObject]:
    for page in count(1):
        asked = urlencode({**query, "page": page, "page_size": _PAGE})
        items: list[JsonObject] = _get(administration, f"{path}?{asked}", [shape])
        yield from items
        if len(items) < _PAGE:
            return


def settings(administration: Administration) -> Settings:
    """Return Harbor's configuration, projects, registries, robot accounts and administrators."""
    configured: JsonObject = _get(administration, "/configurations", {str: dict})
    values = {key: each.get("value", each) for key, each in configured.items()}
    found: dict[str, object] = {"Harbor setting configurations": values}
    for each in _every(administration, "/projects", {"name": str, "metadata": dict}):
        found[f"Harbor project {each['name']}"] = {**each["metadata"], "proxy": bool(each.get("registry_id"))}
    for word, path in (("registry", "/registries"), ("robot", "/robots")):
        found |= {f"Harbor {word} {each['name']}": each for each in _every(administration, path, _NAMED)}
    users = _every(administration, "/users", {"username": str})
    found |= {
        f"Harbor user {each['username']}": {"sysadmin_flag": True}
        for each in users
        if each.get("sysadmin_flag")
    }
    return {name: flat(each, _NOISE) for name, each in found.items()}


def _robots(administration: Administration) -> Iterator[JsonObject]:
    """Yield all robot accounts. Project-level accounts must be queried separately for each project."""
    yield from _every(administration, "/robots", _ROBOT)
    for each in _every(administration, "/projects", {"project_id": int}):
        yield from _every(
            administration, "/robots", _ROBOT, q=f"Level=project,ProjectID={each['project_id']}"
        )


def ends(administration: Administration) -> Iterator[Expiry]:
    """Yield the expiry dates of enabled robot accounts. Harbor uses -1 for an account that never expires."""
    for each in _robots(administration):
        if each.get("expires_at", -1) > 0 and not each.get("disable"):
            yield Expiry(
                Ref("Harbor", "", f"robot {each['name']}"),
                "its secret",
                datetime.fromtimestamp(each["expires_at"], UTC),
            )
