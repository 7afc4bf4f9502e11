"""Finds the application behind a `[relying_parties]` table, and determines which SSO scenarios it supports."""

from __future__ import annotations

from dataclasses import asdict
from typing import Literal

from clusterspec.probes.products.catalogue import APPLICATIONS
lazy from clusterspec.probes.products import endpoints
lazy from clusterspec.probes.products.application import Application
lazy from clusterspec.target.inventory.model import ParsedInventory

type Ability = Literal["login", "client", "admin_group", "is_admin", "logout", "checks_audience"]
"""A login alone, the client secret, or a key of the table."""


def get_application(inventory: ParsedInventory, key: str) -> Application:
    """Return the application that a table with `whoami` describes, or else the adapter with this name."""
    party = inventory.relying_parties.get(key)
    if party is None or party.whoami is None:
        return APPLICATIONS[key]
    name = APPLICATIONS[key].name if key in APPLICATIONS else key
    is_admin, logout = (
        table and endpoints.Endpoint(**asdict(table)) for table in (party.is_admin, party.logout)
    )
    whoami = endpoints.Endpoint(**asdict(party.whoami))
    described = endpoints.Endpoints(name, whoami, is_admin, logout)
    accounts = endpoints.AccountEndpoint(party.account or "")
    return Application(
        name,
        endpoints.EndpointApi(described, accounts.account, accounts.remove),
        endpoints.EndpointPages(described),
        credential=f"{key}-admin" if party.account else "",
        has_accounts=party.account is not None,
        records=frozenset(),
        checks_audience=party.checks_audience,
    )


def get_unsupported_reason(name: str, inventory: ParsedInventory, ability: Ability = "login") -> str:
    """Return why a scenario that needs `ability` cannot run for an application, such as "Gitea", or "" if it can."""
    key = name.lower()
    party, table = inventory.relying_parties.get(key), f"[relying_parties.{key}]"
    is_described = party is not None and party.whoami is not None
    if (
        ability == "admin_group"
        and key in APPLICATIONS
        and not is_described
        and APPLICATIONS[key].no_admin_group
    ):
        return APPLICATIONS[key].no_admin_group
    if party is None:
        return f"the inventory has no {table}"
    if ability == "client" and f"{key}-client" not in inventory.credentials:
        return f"the inventory has no [credentials.{key}-client]"
    if ability == "admin_group" and party.admin_group is None:
        return f"{table} has no admin_group: name the group that {name} maps to administrators"
    advice = {
        "is_admin": f"describe the request that tells whether a user is an administrator of {name}",
        "logout": f"describe the request that signs a user out of {name}",
        "checks_audience": f"set it to true if {name} reads the ID token",
    }
    if is_described and ability in advice and not getattr(party, ability):
        return f"{table} has no {ability}: {advice[ability]}"
    return ""
