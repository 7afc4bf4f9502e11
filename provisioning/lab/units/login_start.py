"""The gate of a relying party: a login that starts there leads to the identity provider."""

from __future__ import annotations

from typing import TYPE_CHECKING
from urllib.parse import urlsplit

from clusterspec.applications.catalogue import APPLICATIONS
from clusterspec.probes.oidc.relying_party import Start
from clusterspec.probes.oidc.walk import Walker
from clusterspec.provisioning.lab.lab import needed
from clusterspec.provisioning.lab.units import publishing
from clusterspec.provisioning.lab.units.layer_01_infrastructure import acme

if TYPE_CHECKING:
    from clusterspec.provisioning.lab.lab import Lab

_SECONDS = 5.0


def astray(lab: Lab, party: str) -> tuple[str, ...]:
    """Return the address to which a login leads, if it is not the provider's public one."""
    if found := publishing.uncertified(lab, party):
        return found
    planned = lab.inventory.relying_parties[party]
    provider = urlsplit(needed(lab.inventory.identity, "identity").issuer).hostname
    walker = Walker(publishing.visitor(lab), acme.roots(lab, lab.acme.environment), timeout=_SECONDS)
    start = APPLICATIONS[party].api.begin(walker, planned)
    if not isinstance(start, Start):
        return (f"{planned.login_start} from the internet: {start}",)
    return (
        () if start.host == provider else (f"{planned.login_start} leads to {start.host}, not to {provider}",)
    )
