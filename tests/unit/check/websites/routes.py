"""Objects that publish hosts."""

from datetime import UTC, datetime

from clusterspec.check.health.snapshots.files import snapshot_from_objects
from clusterspec.core.kube.objects import ALL_NAMESPACES

GATEWAY_API = "gateway.networking.k8s.io/v1"
LONG_AGO = "2020-01-01T00:00:00Z"
ACCEPTED = {"type": "Accepted", "status": "True"}


def item(version, kind, place, *, annotations=None, labels=None, status=None, **spec):
    namespace, _, name = place.rpartition("/")
    metadata = {
        "name": name,
        "namespace": namespace,
        "annotations": annotations or {},
        "labels": labels or {},
        "creationTimestamp": LONG_AGO,
    }
    return {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec, "status": status or {}}


def listener(name="https", protocol="HTTPS", port=443, **more):
    return {
        "name": name,
        "protocol": protocol,
        "port": port,
        "allowedRoutes": {"namespaces": {"from": "All"}},
    } | more


def gateway(name="edge", *listeners, addresses=("192.0.2.1",)):
    return item(
        GATEWAY_API,
        "Gateway",
        f"network/{name}",
        status={"addresses": [{"value": address} for address in addresses]},
        gatewayClassName="proxy",
        listeners=list(listeners) or [listener()],
    )


def rule(path="/", service="wiki", *, how="PathPrefix", **more):
    backends = [{"name": service, "port": 80}] if service else []
    return {"matches": [{"path": {"type": how, "value": path}}], "backendRefs": backends} | more


def route(
    name="wiki",
    *rules,
    hosts=("wiki.example.org",),
    parent="edge",
    kind="HTTPRoute",
    labels=None,
    **reference,
):
    return item(
        GATEWAY_API,
        kind,
        f"shop/{name}",
        labels=labels,
        status={
            "parents": [
                {"parentRef": {"name": parent, "namespace": "network", **reference}, "conditions": [ACCEPTED]}
            ]
        },
        parentRefs=[{"name": parent, "namespace": "network", **reference}],
        hostnames=list(hosts),
        rules=list(rules) or [rule()],
    )


def ingress(name="wiki", host="wiki.example.org", *, paths=("/",), annotations=None, labels=None, **spec):
    backend = {"service": {"name": "wiki", "port": {"number": 80}}}
    entries = [{"path": path, "pathType": "ImplementationSpecific", "backend": backend} for path in paths]
    return item(
        "networking.k8s.io/v1",
        "Ingress",
        f"shop/{name}",
        annotations=annotations,
        labels=labels,
        status={"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}},
        rules=[{"host": host, "http": {"paths": entries}}],
        **spec,
    )


def middleware(name, **spec):
    return item("traefik.io/v1alpha1", "Middleware", f"shop/{name}", **spec)


def through(name):
    return [
        {"type": "ExtensionRef", "extensionRef": {"group": "traefik.io", "kind": "Middleware", "name": name}}
    ]


def policy(place, kind, target, *, section=None, **spec):
    reference = {"group": "gateway.networking.k8s.io", "kind": kind, "name": target, "sectionName": section}
    return item("gateway.envoyproxy.io/v1alpha1", "SecurityPolicy", place, targetRefs=[reference], **spec)


def snapshot(*items):
    """Return a snapshot as a check has it: scrubbed, and with all objects of the kinds that publish."""
    kinds = {"Gateway", "HTTPRoute", "Ingress", "Service", "Pod", *(entry["kind"] for entry in items)}
    return snapshot_from_objects(
        items, taken=datetime.now(UTC), complete=dict.fromkeys(kinds, (ALL_NAMESPACES,))
    )
