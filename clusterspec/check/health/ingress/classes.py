"""Recognize ingress controllers that ignore the Secret in `spec.tls`."""

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube import routes

_EXTERNAL_TLS_CONTROLLERS = {
    # The certificate comes from AWS Certificate Manager, selected by ARN or by hostname.
    "ingress.k8s.aws/alb": "alb",
    "eks.amazonaws.com/alb": "alb",
    # The Tailscale proxy obtains a certificate for its tailnet hostname.
    "tailscale.com/ts-ingress": "tailscale",
    # Cloudflare terminates TLS.
    "strrl.dev/cloudflare-tunnel-ingress-controller": "cloudflare-tunnel",
}
"""Controllers that obtain certificates elsewhere, each with its usual IngressClass name."""


def uses_tls_secrets(snapshot: Snapshot, ingress: JsonObject) -> bool:
    """Whether an Ingress's controller reads certificates from Secrets.

    The class name is used only when the IngressClass object is unavailable.
    """
    name = routes.get_ingress_class(ingress)
    classes = [snapshot.get(Ref("IngressClass", "", name))] if name else _list_default_classes(snapshot)
    if controllers := {
        mapping_or_empty(ingress_class, "spec").get("controller") for ingress_class in classes
    } - {None}:
        return not controllers <= _EXTERNAL_TLS_CONTROLLERS.keys()
    return name not in _EXTERNAL_TLS_CONTROLLERS.values()


def _list_default_classes(snapshot: Snapshot) -> list[JsonObject]:
    return [*filter(routes.is_default_class, snapshot.of("IngressClass").values())]
