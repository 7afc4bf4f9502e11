"""The controllers of Ingresses that do not read the Secret in `spec.tls`."""

from __future__ import annotations

from clusterspec.findings.ref import Ref
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import JsonObject, table
from clusterspec.kube import routes

_CERTIFICATES_ELSEWHERE = {
    # From AWS Certificate Manager, by an ARN or by the host.
    "ingress.k8s.aws/alb": "alb",
    "eks.amazonaws.com/alb": "alb",
    # Its proxy gets one for its name in the tailnet.
    "tailscale.com/ts-ingress": "tailscale",
    # TLS ends at Cloudflare.
    "strrl.dev/cloudflare-tunnel-ingress-controller": "cloudflare-tunnel",
}
"""The usual name of the class of each such controller."""


def serves_its_secrets(snapshot: Snapshot, ingress: JsonObject) -> bool:
    """Whether its controller takes certificates from Secrets. The name of a class counts only without its object."""
    name = routes.class_name(ingress)
    classes = [snapshot.get(Ref("IngressClass", "", name))] if name else _defaults(snapshot)
    if controllers := {table(found, "spec").get("controller") for found in classes} - {None}:
        return not controllers <= _CERTIFICATES_ELSEWHERE.keys()
    return name not in _CERTIFICATES_ELSEWHERE.values()


def _defaults(snapshot: Snapshot) -> list[JsonObject]:
    return [*filter(routes.is_default_class, snapshot.of("IngressClass").values())]
