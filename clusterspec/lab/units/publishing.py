"""Check that clients can reach a service at its public hostname."""

from dataclasses import replace
from http import HTTPStatus

from clusterspec.lab.units import readiness
from clusterspec.lab.units.layer_01_infrastructure import acme
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import fail_if_stalled
from clusterspec.probes.web.http import Response
lazy from clusterspec.lab.lab import Lab
lazy from clusterspec.probes.outcomes import NetworkFailure
lazy from clusterspec.probes.vantage import NamespaceVantage


def internet_vantage(lab: Lab) -> NamespaceVantage:
    """Return a vantage point on the internet, with the public DNS resolver."""
    resolvers = tuple(map(str, lab.inventory.node.resolvers))
    return replace(lab.vantage("internet"), nameservers=resolvers)


def cluster_vantage(lab: Lab) -> NamespaceVantage:
    """Return a node as vantage point, with the cluster DNS."""
    return replace(lab.vantage(lab.nodes[-1].name), nameservers=(lab.cluster_dns,))


def fetch_public_url(lab: Lab, vantage: NamespaceVantage, url: str) -> Response | NetworkFailure:
    """Return the response of a public URL, with the ACME environment's root as the only trusted one."""
    return fail_if_stalled(
        http.get(vantage, url, verify=acme.root_ca_file(lab, lab.acme.environment), timeout=5.0)
    )


def http_problems(
    lab: Lab,
    service: str,
    path: str,
    *,
    vantage: NamespaceVantage | None = None,
    text: str = "",
) -> tuple[str, ...]:
    """Return why a service's path does not respond with 200 and this text, by default to an internet client."""
    if problems := certificate_problems(lab, service):
        return problems
    vantage, url = vantage or internet_vantage(lab), f"https://{lab.inventory.services[service].host}{path}"
    response = fetch_public_url(lab, vantage, url)
    served = isinstance(response, Response) and response.status == HTTPStatus.OK and text in response.text
    return () if served else (f"{url} from {vantage.name}: {response}",)


def certificate_problems(lab: Lab, service: str) -> tuple[str, ...]:
    """Return why the Certificates in a service's namespace are not ready."""
    # A reduced lab, such as the minimal lab, runs without cert-manager.
    if lab.is_subset:
        return ()
    path = f"/apis/cert-manager.io/v1/namespaces/{lab.inventory.services[service].namespace}/certificates"
    certificates = lab.api().list("Certificates", path)
    problems = tuple(
        f"{certificate['metadata']['name']}: {reason}"
        for certificate in certificates
        if (reason := readiness.unready_reason(certificate))
    )
    return problems if certificates else (f"{service} has no Certificate yet",)
