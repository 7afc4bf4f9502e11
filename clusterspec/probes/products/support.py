"""Determines whether a cluster supports a scenario about an application."""

from collections.abc import Mapping
from typing import Protocol

from clusterspec.probes.products.catalogue import APPLICATIONS


class _Party(Protocol):
    """The OIDC client settings of one application (an OIDC relying party)."""

    @property
    def admin_group(self) -> str | None: ...


class _Inventory(Protocol):
    """The parts of the inventory that this module reads."""

    @property
    def relying_parties(self) -> Mapping[str, _Party]: ...
    @property
    def credentials(self) -> Mapping[str, object]: ...


def get_unsupported_reason(
    name: str, inventory: _Inventory, *, client: bool = False, admin_group: bool = False
) -> str:
    """Return why a scenario cannot run for a product, such as "Gitea", or "" if it can.

    Set `client` if the scenario needs the application's OIDC client secret, and `admin_group` if it needs a group whose
    members become administrators.
    """
    slug = name.lower()
    party = inventory.relying_parties.get(slug)
    if admin_group and APPLICATIONS[slug].no_admin_group:
        return APPLICATIONS[slug].no_admin_group
    if party is None:
        return f"the inventory has no [relying_parties.{slug}]"
    if client and f"{slug}-client" not in inventory.credentials:
        return f"the inventory has no [credentials.{slug}-client]"
    if admin_group and party.admin_group is None:
        return (
            f"[relying_parties.{slug}] has no admin_group: name the group that {name} maps to administrators"
        )
    return ""
