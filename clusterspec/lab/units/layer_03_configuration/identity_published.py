"""Wait until browsers and applications can reach the identity provider at its public hostname."""

from http import HTTPStatus

from clusterspec.core.jsonobjects import parse_json_object
from clusterspec.lab.lab import Lab
from clusterspec.lab.units import publishing
from clusterspec.lab.units.layer_02_services import identity_provider
from clusterspec.probes.vantage import NamespaceVantage
from clusterspec.probes.web.http import Response
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit


def readiness_problems(lab: Lab) -> tuple[str, ...]:
    """Return what prevents a pod, or a client on the internet, from reading the provider's discovery document."""
    return (
        publishing.certificate_problems(lab, "identity")
        or _check_discovery(lab, publishing.cluster_vantage(lab))
        or _check_discovery(lab, publishing.internet_vantage(lab))
    )


def _check_discovery(lab: Lab, vantage: NamespaceVantage) -> tuple[str, ...]:
    issuer = identity_provider.settings(lab).issuer
    url = f"{issuer}/.well-known/openid-configuration"
    response = publishing.fetch_public_url(lab, vantage, url)
    if not isinstance(response, Response) or response.status != HTTPStatus.OK:
        return (f"{url} from {vantage.name}: {response}",)
    actual_issuer = (parse_json_object(response.body) or {}).get("issuer")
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
        observe=readiness_problems,
        expected="pods and internet clients can fetch the OIDC discovery document from its public URL",
        timeouts="test_site",
    ),
)
