"""The request path: the router's port forwarding, the Gateway API and Traefik CRDs, and the Gateway addresses."""

import json
lazy from collections.abc import Callable, Iterable, Mapping
lazy from pathlib import Path

import yaml

from clusterspec.lab.units import publishing
from clusterspec.lab.variants.gateway import layout
from clusterspec.probes.web.http import Response
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

_TRAEFIK_KINDS = (
    *("IngressRoute", "IngressRouteTCP", "IngressRouteUDP", "Middleware", "MiddlewareTCP"),
    *("ServersTransport", "ServersTransportTCP", "TLSOption", "TLSStore", "TraefikService"),
)
_REQUIRED_API_RESOURCES = ("gateway.networking.k8s.io/v1/httproutes", "traefik.io/v1alpha1/traefikservices")


def forward_ports(lab: Lab) -> None:
    """Start nginx on the router to forward the web ports."""
    files = {"/etc/nginx/nginx.conf": lab.render("router.conf", layout=layout)}
    command = "mkdir -p /var/log/nginx /var/lib/nginx && exec nginx -c /etc/nginx/nginx.conf"
    lab.serve(layout.ROUTER, "nginx", "/bin/sh", "-c", command, files=files)


def apply_crds(lab: Lab) -> None:
    """Apply the Gateway API and Traefik CRDs."""
    lab.apply(render_crds((lab.artifacts.manifests / "gateway-api").glob("*.yaml")))


def render_crds(of_gateway_api: Iterable[Path]) -> str:
    """Return the manifests in these files, plus a CRD for every Traefik kind, all of which Traefik needs to start."""
    texts = [file.read_text() for file in sorted(of_gateway_api)]
    return "\n---\n".join((*texts, *map(_schemaless_crd, _TRAEFIK_KINDS)))


def _schemaless_crd(kind: str) -> str:
    plural = f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return yaml.safe_dump(
        {
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "metadata": {"name": f"{plural}.traefik.io"},
            "spec": {
                "group": "traefik.io",
                "scope": "Namespaced",
                "names": {"kind": kind, "plural": plural},
                "versions": [{"name": "v1alpha1", "served": True, "storage": True, "schema": schema}],
            },
        }
    )


def are_crds_served(lab: Lab) -> bool:
    """Return True once the API serves the CRDs. Raises CannotObserve until then."""
    return all(lab.api().get(kind, f"/apis/{kind}") for kind in _REQUIRED_API_RESOURCES)


def assign_addresses(lab: Lab) -> None:
    """Write the status of the Gateways' Services, as a load balancer does. keepalived holds the addresses."""
    for gateway, address in layout.GATEWAYS.items():
        status = {"status": {"loadBalancer": {"ingress": [{"ip": address, "ipMode": "VIP"}]}}}
        lab.kubectl(
            *("patch", "--namespace=edge", f"service/traefik-{gateway}"),
            *("--subresource=status", "--type=merge", f"--patch={json.dumps(status)}"),
        )


def unexpected_responses(lab: Lab, statuses: Mapping[str, int]) -> tuple[str, ...]:
    """Return the websites that do not respond with their expected HTTP status. ``statuses`` is keyed by subdomain."""
    workstation, domain = lab.vantage("workstation"), lab.inventory.cluster.domain
    responses = {
        site: publishing.fetch_public_url(lab, workstation, f"https://{site}.{domain}/") for site in statuses
    }
    return tuple(
        f"{site}.{domain}: {response}"
        for site, response in responses.items()
        if not isinstance(response, Response) or response.status != statuses[site]
    )


# Additional readiness checks, by the name of the Flux Kustomization.
MORE: Mapping[str, Callable[[Lab], tuple[str, ...]]] = {
    "home": lambda lab: unexpected_responses(lab, {"www": 200, "status": 200, "nas": 200}),
    "members": lambda lab: unexpected_responses(lab, {"notes": 302, "photos": 302}),
}
UNITS: tuple[Unit[Lab], ...] = (
    Unit(
        name="forwarded_ports",
        layer=Layer.INFRASTRUCTURE,
        needs=("machines",),
        on=layout.ROUTER,
        start=forward_ports,
    ),
    Unit(
        name="gateway_definitions",
        layer=Layer.SERVICES,
        needs=("operator_access",),
        start=apply_crds,
        gate=Gate(
            observe=are_crds_served, until=bool, expected="the API serves routes", timeouts="apiserver"
        ),
    ),
    Unit(name="gateway_addresses", layer=Layer.SERVICES, needs=("edge",), start=assign_addresses),
)
