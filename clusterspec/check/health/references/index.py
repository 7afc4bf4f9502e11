"""Index the references between objects in both directions."""

import re
from collections import defaultdict
from collections.abc import Iterator

from clusterspec.check.health.fields import WORKLOAD_KINDS
from clusterspec.check.health.ingress.classes import uses_tls_secrets
from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.check.health.network.service_names import resolve_service
from clusterspec.check.health.references.custom_resources import list_custom_references
from clusterspec.check.health.references.model import Reference
from clusterspec.check.health.references.pods import list_workload_references
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, mapping_or_empty
from clusterspec.core.kube import routes

ROUTE_KINDS = ("Ingress", "HTTPRoute", "GRPCRoute", "TLSRoute", "TCPRoute", "UDPRoute", "IngressRoute")
WEBHOOK_KINDS = ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration")
# nginx.ingress.kubernetes.io/auth-tls-secret: shop/clients
SECRET_ANNOTATION_PATTERN = re.compile(r"nginx\.ingress\.kubernetes\.io/(auth|auth-tls|proxy-ssl)-secret")
"""Annotations of an Ingress whose value is the name of a Secret."""
_MIDDLEWARES_ANNOTATION = "traefik.ingress.kubernetes.io/router.middlewares"
# shop-login@kubernetescrd
_MIDDLEWARE = re.compile(r"([\w.-]+)@kubernetescrd")
_KINDS_WITH_PODS = frozenset({*WORKLOAD_KINDS, "Pod", "Job", "CronJob"})


class ReferenceIndex:
    """The reference graph of a snapshot. Obtain it with `snapshot.derived(ReferenceIndex)`.

    Attributes:
        of: the references of each object. A pod's references are listed under its workload.
        to: the objects that refer to each object.
        makers: the objects that write each Secret.

    """

    def __init__(self, snapshot: Snapshot) -> None:
        self.of: dict[Ref, tuple[Reference, ...]] = {}
        self.to = defaultdict[Ref, list[tuple[Ref, Reference]]](list)
        self.makers = defaultdict[Ref, list[Ref]](list)
        for ref, item in snapshot.objects.items():
            if references := tuple(dict.fromkeys(_list_references(snapshot, ref, item))):
                self.of[ref] = references
            for reference in references:
                self.to[reference.target].append((ref, reference))
            if name := _secret_written_by(ref, item):
                self.makers[Ref("Secret", ref.namespace, name)].append(ref)


def _secret_written_by(ref: Ref, item: JsonObject) -> str:
    """Return the name of the Secret that a Certificate, an ExternalSecret, a SealedSecret or the like writes."""
    spec = mapping_or_empty(item, "spec")
    if ref.kind == "Certificate":
        return str(spec.get("secretName") or "")
    if ref.kind.endswith("Secret") and ref.kind not in {"Secret", "PushSecret"}:
        return str(
            mapping_or_empty(spec, "target").get("name")
            or mapping_or_empty(spec, "destination").get("name")
            or ref.name
        )
    return ""


def _list_references(snapshot: Snapshot, ref: Ref, item: JsonObject) -> Iterator[Reference]:
    spec = mapping_or_empty(item, "spec")
    if ref.kind in _KINDS_WITH_PODS:
        yield from list_workload_references(snapshot, ref, item)
    elif ref.kind == "Ingress":
        yield from _list_ingress_references(ref, item, has_secrets=uses_tls_secrets(snapshot, item))
        yield from _list_annotation_references(snapshot, ref, get_mapping(item, "metadata", "annotations"))
    elif ref.kind in WEBHOOK_KINDS:
        for webhook in get_list(item, "webhooks"):
            yield from _list_server_references(
                get_mapping(webhook, "clientConfig", "service"), f"the webhook {webhook['name']}"
            )
    elif ref.kind == "APIService":
        yield from _list_server_references(get_mapping(spec, "service"), "its server")
    elif ref.kind in {"RoleBinding", "ClusterRoleBinding"}:
        role = get_mapping(item, "roleRef")
        yield Reference(
            Ref(role["kind"], ref.namespace if role["kind"] == "Role" else "", role["name"]), "its role"
        )
    elif ref.kind == "PersistentVolumeClaim":
        yield from _list_pvc_references(spec)
    elif ref.kind == "Service":
        yield from _list_service_references(snapshot, spec)
    elif ref.kind not in {"PersistentVolume", "Node", "CustomResourceDefinition"}:
        yield from list_custom_references(snapshot, ref, item)


def _list_service_references(snapshot: Snapshot, spec: JsonObject) -> Iterator[Reference]:
    if target := resolve_service(snapshot, spec.get("externalName") or "", ""):
        yield Reference(target, "its externalName")


def _list_pvc_references(spec: JsonObject) -> Iterator[Reference]:
    if spec.get("volumeName"):
        yield Reference(Ref("PersistentVolume", "", spec["volumeName"]), "its volume")
    elif spec.get("storageClassName"):
        yield Reference(Ref("StorageClass", "", spec["storageClassName"]), "its class")


def _list_server_references(service: JsonObject, where: str) -> Iterator[Reference]:
    if service:
        yield Reference(
            Ref("Service", service["namespace"], service["name"]), where, port=service.get("port", 443)
        )


def _list_ingress_references(ingress: Ref, item: JsonObject, *, has_secrets: bool) -> Iterator[Reference]:
    for entry in (*routes.ingress_paths(item), routes.IngressPath("", backend=routes.default_backend(item))):
        if backend := entry.backend:
            where = f"the backend of {entry.host or '*'}{entry.path}"
            yield Reference(backend.service, where, port=backend.port, host=entry.host, path=entry.path)
    if name := routes.get_spec_ingress_class(item):
        yield Reference(Ref("IngressClass", "", name), "its class")
    for tls in routes.list_tls_entries(item) if has_secrets else ():
        if tls.secret:
            secret = Ref("Secret", ingress.namespace, tls.secret)
            for host in tls.hosts or [""]:
                yield Reference(secret, "its certificate", host=host, role="certificate")


def _list_annotation_references(
    snapshot: Snapshot, ingress: Ref, annotations: JsonObject
) -> Iterator[Reference]:
    for key, value in annotations.items():
        where = f"its annotation {key.rpartition('/')[2]}"
        # Earlier clusterspec releases redacted the Secret names in these annotations when saving a snapshot.
        if SECRET_ANNOTATION_PATTERN.fullmatch(key) and not value.startswith("[redacted"):
            namespace, _, name = value.rpartition("/")
            yield Reference(Ref("Secret", namespace or ingress.namespace, name), where)
        for host, port in extract_addresses(value) if key.endswith("/auth-url") else ():
            if ".svc" in host and (target := resolve_service(snapshot, host, "")):
                yield Reference(target, where, port=port)
    if snapshot.knows("Middleware"):
        for name in _MIDDLEWARE.findall(annotations.get(_MIDDLEWARES_ANNOTATION, "")):
            yield Reference(_resolve_middleware(snapshot, ingress, name), "its annotation router.middlewares")


def _resolve_middleware(snapshot: Snapshot, ingress: Ref, name: str) -> Ref:
    """Return the Middleware that Traefik knows as NAMESPACE-NAME, or the absent one that was most likely meant."""
    by_qualified_name = {
        f"{middleware.namespace}-{middleware.name}": middleware for middleware in snapshot.of("Middleware")
    }
    if name in by_qualified_name:
        return by_qualified_name[name]
    local_middleware = Ref("Middleware", ingress.namespace, name.removeprefix(f"{ingress.namespace}-"))
    # If that Middleware exists, the annotation is missing the namespace prefix.
    return Ref("Middleware", "", name) if local_middleware in snapshot.objects else local_middleware
