"""Serve the routes of a repository with Traefik, when its own ingress or Gateway controller cannot run."""

import re
from collections.abc import Collection, Iterable, Iterator
from typing import Any

from clusterspec.bootstrap.repository.simulation.steps import Target
from clusterspec.bootstrap.repository.values import RenderedObject
from clusterspec.bootstrap.throwaway.cluster.serving import NAMESPACE
from clusterspec.bootstrap.throwaway.planning.prerequisites import GATEWAY_GROUP
from clusterspec.core.jsonobjects import filter_mappings

NAME = "traefik"
GATEWAY_API_VERSION = "v1.5.1"
GATEWAY_API_URL = f"https://github.com/kubernetes-sigs/gateway-api/releases/download/{GATEWAY_API_VERSION}/standard-install.yaml"
_IMAGE = "docker.io/library/traefik"
_TAGS = {(1, 5): "v3.7", (1, 4): "v3.6", (1, 2): "v3.5", (0, 0): "v3.1"}
"""Each release of Traefik watches the kinds of one release of the Gateway API, and waits if a CRD is missing."""
_PING_PORT = 8082
_METADATA = {"name": NAME, "namespace": NAMESPACE}
_LABELS = {"app.kubernetes.io/name": "clusterspec-traefik"}


def choose_image(gateway_api_version: str) -> str:
    """Return the image for the `bundle-version` of the Gateway API's CRDs, which may be empty."""
    version = tuple(map(int, re.findall(r"\d+", gateway_api_version or GATEWAY_API_VERSION)[:2]))
    return f"{_IMAGE}:{next((tag for oldest, tag in _TAGS.items() if version >= oldest), _TAGS[1, 5])}"


def build_requests(
    classes: Collection[Target], objects: Iterable[RenderedObject], image: str
) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield the API path and the manifest of each object, for these IngressClasses and GatewayClasses."""
    gateway_classes = sorted(target.name for target in classes if target.kind == "GatewayClass")
    ports = {80, 443} | {
        listener["port"]
        for obj in objects
        if obj.kind == "Gateway" and obj.get("spec", "gatewayClassName") in gateway_classes
        for listener in filter_mappings(obj.get("spec", "listeners"))
        if isinstance(listener.get("port"), int) and listener.get("protocol") != "UDP"
    }
    arguments = [
        *("--global.checknewversion=false", "--ping=true", f"--entrypoints.traefik.address=:{_PING_PORT}"),
        *(f"--entrypoints.port{port}.address=:{port}" for port in sorted(ports)),
        "--entrypoints.port443.http.tls=true",
    ]
    for target in sorted(target for target in classes if target.kind == "IngressClass"):
        annotations = {} if target.name else {"ingressclass.kubernetes.io/is-default-class": "true"}
        metadata = {"name": target.name or "clusterspec", "annotations": annotations}
        spec = {"controller": "traefik.io/ingress-controller"}
        yield "/apis/networking.k8s.io/v1/ingressclasses", {"metadata": metadata, "spec": spec}
    if len(gateway_classes) < len(classes):
        arguments.append(f"--providers.kubernetesingress.ingressendpoint.publishedservice={NAMESPACE}/{NAME}")
    for name in gateway_classes:
        head = {"apiVersion": f"{GATEWAY_GROUP}/v1", "kind": "GatewayClass", "metadata": {"name": name}}
        spec = {"controllerName": "traefik.io/gateway-controller"}
        yield f"/apis/{GATEWAY_GROUP}/v1/gatewayclasses", {**head, "spec": spec}
    if gateway_classes:
        arguments += (
            f"--providers.kubernetesgateway.statusaddress.service.{k}={v}" for k, v in _METADATA.items()
        )
    yield from _build_permissions()
    service_ports = [{"name": f"port{port}", "port": port} for port in sorted(ports)]
    service = {"type": "LoadBalancer", "selector": _LABELS, "ports": service_ports}
    yield f"/api/v1/namespaces/{NAMESPACE}/services", {"metadata": _METADATA, "spec": service}
    yield f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments", _build_deployment(image, arguments)


def _build_permissions() -> Iterator[tuple[str, dict[str, Any]]]:
    rbac, metadata = "rbac.authorization.k8s.io", {"name": f"clusterspec-{NAME}"}
    read = ["get", "list", "watch"]
    rules = [
        {
            "apiGroups": [""],
            "resources": ["configmaps", "namespaces", "nodes", "pods", "secrets", "services"],
            "verbs": read,
        },
        {"apiGroups": ["discovery.k8s.io"], "resources": ["endpointslices"], "verbs": read},
        {"apiGroups": ["networking.k8s.io", GATEWAY_GROUP], "resources": ["*"], "verbs": [*read, "update"]},
    ]
    binding = {
        "roleRef": {"apiGroup": rbac, "kind": "ClusterRole", **metadata},
        "subjects": [{"kind": "ServiceAccount", **_METADATA}],
    }
    yield f"/api/v1/namespaces/{NAMESPACE}/serviceaccounts", {"metadata": _METADATA}
    yield f"/apis/{rbac}/v1/clusterroles", {"metadata": metadata, "rules": rules}
    yield f"/apis/{rbac}/v1/clusterrolebindings", {"metadata": metadata, **binding}


def _build_deployment(image: str, arguments: list[str]) -> dict[str, Any]:
    probe = {"httpGet": {"path": "/ping", "port": _PING_PORT}, "periodSeconds": 1, "timeoutSeconds": 5}
    pod = {
        "serviceAccountName": NAME,
        # The port of a Gateway's listener must be that of an entry point.
        "securityContext": {"sysctls": [{"name": "net.ipv4.ip_unprivileged_port_start", "value": "0"}]},
        "containers": [{"name": NAME, "image": image, "args": arguments, "readinessProbe": probe}],
    }
    template = {"metadata": {"labels": _LABELS}, "spec": pod}
    return {"metadata": _METADATA, "spec": {"selector": {"matchLabels": _LABELS}, "template": template}}
