"""Login flows of Keycloak, created from a declaration.

Source: Keycloak 26, Admin REST API, Authentication Management; the Server Administration Guide on conditions in flows.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, cast
from urllib.parse import quote
lazy from collections.abc import Iterator, Mapping

from clusterspec.core.jsonobjects import get_mapping
lazy from clusterspec.core.jsonobjects import JsonObject
lazy from clusterspec.target.identity.keycloak import Keycloak

BUILT_IN_FLOW = "browser"
"""The built-in flow of every realm."""
RESTRICTED_FLOW = "browser for the allowed"
"""The alias of the browser flow that admits only users with a required role."""


@dataclass(frozen=True, slots=True)
class Step:
    """One step of a login flow: a Keycloak authenticator or a subflow.

    `name` is the authenticator's provider id or the subflow's alias. `requirement` is a Keycloak level such as
    "REQUIRED" or "ALTERNATIVE". Only a subflow has `steps`.
    """

    name: str
    requirement: str
    steps: tuple[Step, ...] = ()
    settings: Mapping[str, str] = field(default_factory=dict[str, str])


def make_restricted_flow(role: str) -> tuple[Step, ...]:
    """Return the steps that admit only users with this role; others get an error message.

    The role is checked after both cookie and password authentication, so an existing session cannot bypass it.
    """
    authentication = Step(
        "known to the realm",
        "REQUIRED",
        (
            Step("auth-cookie", "ALTERNATIVE"),
            Step("by a password", "ALTERNATIVE", (Step("auth-username-password-form", "REQUIRED"),)),
        ),
    )
    outsiders = Step(
        "outsiders",
        "CONDITIONAL",
        (
            Step("conditional-user-role", "REQUIRED", settings={"condUserRole": role, "negate": "true"}),
            Step(
                "deny-access-authenticator",
                "REQUIRED",
                settings={
                    "denyErrorMessage": "Access denied: you are not a member of the group that may sign in"
                },
            ),
        ),
    )
    return authentication, outsiders


def put_browser_flow(keycloak: Keycloak, alias: str, steps: tuple[Step, ...]) -> None:
    """Use these steps for logins; a flow of this name with other steps is replaced. Raises OSError."""
    if alias in get_flows(keycloak) and list(_read_steps(keycloak, alias)) != list(_flatten_steps(steps)):
        # The active flow cannot be deleted.
        keycloak.call("PUT", "", {"browserFlow": BUILT_IN_FLOW})
        keycloak.call("DELETE", f"/authentication/flows/{get_flows(keycloak)[alias]['id']}")
    if alias not in get_flows(keycloak):
        body = {"alias": alias, "providerId": "basic-flow", "topLevel": True, "builtIn": False}
        keycloak.call("POST", "/authentication/flows", body)
        _create_steps(keycloak, alias, alias, steps)
    keycloak.call("PUT", "", {"browserFlow": alias})


def get_flows(keycloak: Keycloak) -> dict[str, JsonObject]:
    """Return the top-level flows by alias. Raises OSError."""
    top_level_flows: list[JsonObject] = keycloak.call("GET", "/authentication/flows")
    return {str(flow["alias"]): flow for flow in top_level_flows}


def list_executions(keycloak: Keycloak, alias: str) -> list[JsonObject]:
    """Return a flow's steps in depth-first order. The key "level" holds the nesting depth. Raises OSError."""
    path = f"/authentication/flows/{quote(alias, safe='')}/executions"
    return cast("list[JsonObject]", keycloak.call("GET", path))


def _create_steps(keycloak: Keycloak, top_level_alias: str, parent: str, steps: tuple[Step, ...]) -> None:
    parent_path = f"/authentication/flows/{quote(parent, safe='')}/executions"
    for step in steps:
        if step.steps:
            keycloak.call("POST", f"{parent_path}/flow", {"alias": step.name, "type": "basic-flow"})
            _create_steps(keycloak, top_level_alias, step.name, step.steps)
        else:
            keycloak.call("POST", f"{parent_path}/execution", {"provider": step.name})
        created_execution = next(
            execution
            for execution in list_executions(keycloak, top_level_alias)
            if _get_execution_name(execution) == step.name
        )
        path = f"/authentication/flows/{quote(top_level_alias, safe='')}/executions"
        keycloak.call("PUT", path, {**created_execution, "requirement": step.requirement})
        if step.settings:
            config = {"alias": step.name, "config": dict(step.settings)}
            keycloak.call("POST", f"/authentication/executions/{created_execution['id']}/config", config)


def _flatten_steps(steps: tuple[Step, ...], level: int = 0) -> Iterator[tuple[Any, ...]]:
    for step in steps:
        yield level, step.name, step.requirement, dict(step.settings)
        yield from _flatten_steps(step.steps, level + 1)


def _read_steps(keycloak: Keycloak, alias: str) -> Iterator[tuple[Any, ...]]:
    for execution in list_executions(keycloak, alias):
        config = execution.get("authenticationConfig")
        settings: JsonObject = keycloak.call("GET", f"/authentication/config/{config}") if config else {}
        yield (
            execution["level"],
            _get_execution_name(execution),
            execution["requirement"],
            get_mapping(settings, "config"),
        )


def _get_execution_name(execution: JsonObject) -> str:
    """Return the alias of a flow, or the authenticator of a step."""
    return str(execution["displayName"] if execution.get("authenticationFlow") else execution["providerId"])
