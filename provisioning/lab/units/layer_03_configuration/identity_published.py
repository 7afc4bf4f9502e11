"""Wait until browsers and applications can reach the identity provider at its public hostname."""

from __future__ import annotations

from http import HTTPStatus
from typing import TYPE_CHECKING

from clusterspec.jsonobjects import parsed
from clusterspec.probes.web.http import Response
from clusterspec.provisioning.gates import Gate
from clusterspec.provisioning.graph import Layer, Unit
from clusterspec.provisioning.lab.units import publishing
from clusterspec.provisioning.lab.units.layer_02_services import identity_provider

if TYPE_CHECKING:
    from clusterspec.probes.vantage import NamespaceVantage
    from clusterspec.provisioning.lab.lab import Lab


def lacking(lab: Lab) -> tuple[str, ...]:
    """Return what prevents a pod, or a client on the internet, from reading the provider's discovery document."""
    return (
        publishing.uncertified(lab, "identity")
        or _check_discovery(lab, publishing.inside(lab))
        or _check_discovery(lab, publishing.visitor(lab))
    )


def _check_discovery(lab: Lab, vantage: NamespaceVantage) -> tuple[str, ...]:
    issuer = identity_provider.settings(lab).issuer
    url = f"{issuer}/.well-known/openid-configuration"
    response = publishing.answer(lab, vantage, url)
    if not isinstance(response, Response) or response.status != HTTPStatus.OK:
        return (f"{url} from {vantage.name}: {response}",)
    actual_issuer = (parsed(response.body) or {}).get("issuer")
    return (
        ()
        if actual_issuer == issuer
        else (f"the discovery document's issuer is {actual_issuer or 'missing'}; expected {issuer}",)
    )


UNIT: Unit[Lab] = Unit(
    name="identity_published",
    layer=Layer.CONFIGURATION,
    needs=("realm", "cert_manager_environment", "external_dns", "vps_name_server", "vps_proxy"),
    gate=Gate(
        observe=lacking,
        expected="pods and clients on the internet read the identity provider's discovery document at its public name",
        timeouts="test_site",
    ),
)
