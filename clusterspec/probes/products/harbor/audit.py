"""Audits anonymous access to Harbor, and reads its settings and robot account expiry dates.

Based on Harbor's api/v2.0/swagger.yaml.
"""

from collections.abc import Iterator
from datetime import UTC, datetime
from itertools import count
from typing import Any
from urllib.parse import urlencode

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, JsonShape
from clusterspec.probes.capacity.levels import Expiry
from clusterspec.probes.oidc.relying_party import basic_auth_header
from clusterspec.probes.products.application import AdminClient
from clusterspec.probes.settings.recorded import Settings, flatten_json
from clusterspec.probes.strangers.visitor import ANONYMOUS_READ, SIGN_UP_OPEN, Visitor

_API, _PAGE_SIZE = "/api/v2.0", 100
_IGNORED_FIELDS = frozenset(
    {"id", "creation_time", "update_time", "editable", "status", "expires_at", "retention_id"}
)
_NAMED_OBJECT_SHAPE = {"name": str}
_ROBOT_SHAPE = {"name": str, "expires_at": int | None}


def open_to(visitor: Visitor) -> Iterator[Finding]:
    """Yield a finding for each action that an anonymous user can perform.

    Public proxy cache projects are ignored, because their images are public anyway.
    """
    system_info: JsonObject = visitor.data(f"{_API}/systeminfo", shape={"auth_mode": str}) or {}
    if system_info.get("self_registration") and system_info.get("auth_mode") == "db_auth":
        yield visitor.may(SIGN_UP_OPEN, "sign up", f"{_API}/systeminfo", "Turn self-registration off.")
    projects: list[JsonObject] = (
        visitor.data(f"{_API}/projects?page_size={_PAGE_SIZE}", shape=[_NAMED_OBJECT_SHAPE]) or []
    )
    if names := [
        project["name"]
        for project in projects
        if project.get("repo_count") and not project.get("registry_id")
    ]:
        action = f"pull the images of the projects {', '.join(names)}"
        yield visitor.may(ANONYMOUS_READ, action, f"{_API}/projects", "Make these projects private.")
    yield from visitor.defaults(f"{_API}/users/current", ("admin", "Harbor12345"))


def _get(administration: AdminClient, path: str, shape: JsonShape) -> Any:
    return administration.call(
        "GET", f"{_API}{path}", headers=basic_auth_header(administration.access), shape=shape
    )[1]


def _paginate(administration: AdminClient, path: str, shape: JsonShape, **query: str) -> Iterator[JsonObject]:
    for page in count(1):
        query_string = urlencode({**query, "page": page, "page_size": _PAGE_SIZE})
        items: list[JsonObject] = _get(administration, f"{path}?{query_string}", [shape])
        yield from items
        if len(items) < _PAGE_SIZE:
            return


def settings(administration: AdminClient) -> Settings:
    """Return Harbor's configuration, projects, registries, robot accounts and administrators."""
    configured: JsonObject = _get(administration, "/configurations", {str: dict})
    values = {key: setting.get("value", setting) for key, setting in configured.items()}
    settings_by_object: dict[str, object] = {"Harbor setting configurations": values}
    for project in _paginate(administration, "/projects", {"name": str, "metadata": dict}):
        settings_by_object[f"Harbor project {project['name']}"] = {
            **project["metadata"],
            "proxy": bool(project.get("registry_id")),
        }
    for kind, path in (("registry", "/registries"), ("robot", "/robots")):
        settings_by_object |= {
            f"Harbor {kind} {resource['name']}": resource
            for resource in _paginate(administration, path, _NAMED_OBJECT_SHAPE)
        }
    users = _paginate(administration, "/users", {"username": str})
    settings_by_object |= {
        f"Harbor user {user['username']}": {"sysadmin_flag": True}
        for user in users
        if user.get("sysadmin_flag")
    }
    return {name: flatten_json(fields, _IGNORED_FIELDS) for name, fields in settings_by_object.items()}


def _list_robots(administration: AdminClient) -> Iterator[JsonObject]:
    """Yield all robot accounts. Project-level accounts must be queried separately for each project."""
    yield from _paginate(administration, "/robots", _ROBOT_SHAPE)
    for project in _paginate(administration, "/projects", {"project_id": int}):
        yield from _paginate(
            administration, "/robots", _ROBOT_SHAPE, q=f"Level=project,ProjectID={project['project_id']}"
        )


def list_robot_expiries(administration: AdminClient) -> Iterator[Expiry]:
    """Yield the expiry dates of enabled robot accounts. Harbor uses -1 for an account that never expires."""
    for robot in _list_robots(administration):
        if robot.get("expires_at", -1) > 0 and not robot.get("disable"):
            yield Expiry(
                Ref("Harbor", "", f"robot {robot['name']}"),
                "its secret",
                datetime.fromtimestamp(robot["expires_at"], UTC),
            )
