"""Extract references from custom resources, using common field naming conventions."""

import re
from collections.abc import Iterator
from typing import Any, cast

from clusterspec.check.health.fields import get_pod_template
from clusterspec.check.health.ingress import route_backends
from clusterspec.check.health.network.service_names import find_service_references
from clusterspec.check.health.references.model import NeededWhen, Reference, ReferenceRole
from clusterspec.check.health.references.pods import list_live_pod_references, list_pod_references
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.objects import qualify_kind
from clusterspec.core.kube.status import is_condition_true

_KINDS_BY_FIELD = (
    # secretRef, passwordSecretKeyRef
    (re.compile(r"(?i).*secret(?:key)?refs?|certificateRefs"), "Secret"),
    (re.compile(r"(?i).*configmap(?:key)?refs?"), "ConfigMap"),
    (re.compile(r"serviceAccountRef"), "ServiceAccount"),
    (re.compile(r"issuerRef"), "Issuer"),
    (re.compile(r"(?:secretS|s)toreRef"), "SecretStore"),
    (re.compile(r"backendRefs?"), "Service"),
    (re.compile(r"parentRefs"), "Gateway"),
    (re.compile(r"middlewares"), "Middleware"),
    (re.compile(r"providerRef"), "Provider"),
)
"""The target kind implied by a field name, for references without an explicit kind."""
_ROLES_BY_FIELD: dict[str, ReferenceRole] = {
    "certificateRefs": "certificate",
    "issuerRef": "issuer",
    "ca": "authority",
    "secretStoreRef": "store",
    "storeRef": "store",
    "sourceRef": "source",
    "chartRef": "source",
    "chart": "source",
    "dependsOn": "prerequisite",
    "generatorRef": "generator",
    "substituteFrom": "substitutions",
    "scaleTargetRef": "scale-target",
    "targetRef": "policy-target",
    "targetRefs": "policy-target",
}
_NEEDED_BY_EACH_REQUEST = frozenset(
    {"backendRefs", "parentRefs", "certificateRefs", "middlewares", "extensionRef"}
)
# Fields that name an object to be written, which need not exist yet: writeConnectionSecretToRef, privateKeySecretRef
_OUTPUT_FIELD = re.compile(
    r"(?i)privateKeySecretRef|write|publish|output|destination|toRef$|claimRef|^target"
)
_CLUSTER_SCOPED = frozenset({"IngressClass", "GatewayClass", "StorageClass", "Node", "Namespace"})
_HISTORICAL_KINDS = frozenset({"CertificateRequest", "Order", "Challenge"})  # records of past issuances


def list_custom_references(snapshot: Snapshot, ref: Ref, item: JsonObject) -> Iterator[Reference]:
    """Yield the references of an object whose kind has no dedicated extractor."""
    if ref.kind in _HISTORICAL_KINDS or "deletionTimestamp" in item["metadata"]:
        return
    spec = mapping_or_empty(item, "spec")
    yield from list_live_pod_references(snapshot, ref)
    yield from route_backends.list_route_backends(snapshot, ref, item)
    if get_pod_template(item):
        yield from list_pod_references(snapshot, ref.namespace, get_pod_template(item))
    if ref.kind == "Gateway":
        yield Reference(Ref("GatewayClass", "", str(spec.get("gatewayClassName"))), "its class")
    if ref.kind == "IngressRoute":
        if name := mapping_or_empty(spec, "tls").get("secretName"):
            yield Reference(Ref("Secret", ref.namespace, name), "its certificate", role="certificate")
        spec = {
            # Treat Traefik's `services` as Gateway API backendRefs, so that the search below finds them.
            "routes": [
                {**route, "backendRefs": route.get("services")}
                for route in filter_mappings(spec.get("routes"))
            ]
        }
    if ref.kind == "ExternalSecret" and not _reads_its_store(spec):
        spec = {key: value for key, value in spec.items() if key != "secretStoreRef"}
    if chart := mapping_or_empty(item, "status").get("helmChart"):
        namespace, _, name = str(chart).partition("/")
        yield Reference(Ref("HelmChart", namespace, name), "its chart", "perhaps", role="source")
    yield from _find_references_in_field(snapshot, ref, "spec", spec)


def _reads_its_store(spec: JsonObject) -> bool:
    """Whether an ExternalSecret uses its secretStoreRef. Entries with a sourceRef do not."""
    entries = [*filter_mappings(spec.get("data")), *filter_mappings(spec.get("dataFrom"))]
    return not entries or not all(mapping_or_empty(entry, "sourceRef") for entry in entries)


def _find_references_in_field(snapshot: Snapshot, ref: Ref, field: str, value: object) -> Iterator[Reference]:
    """Yield the references in the value of a field, at any depth."""
    if isinstance(value, list):
        for element in cast("list[Any]", value):
            yield from _find_references_in_field(snapshot, ref, field, element)
    elif isinstance(value, dict):
        mapping = cast("JsonObject", value)
        if target := _resolve_target(snapshot, ref, field, mapping):
            key, port = mapping.get("key") or mapping.get("valuesKey") or "", mapping.get("port")
            yield Reference(
                target,
                where="its certificate" if field == "certificateRefs" else f"its {field}",
                role=_ROLES_BY_FIELD.get(field, ""),
                need=_classify_need(snapshot, ref, field, mapping, target),
                key=str(key) if target.kind in {"Secret", "ConfigMap"} else "",
                port=port if isinstance(port, int | str) else 0,
            )
        for inner_field, inner in mapping.items():
            # Skip templates: their references are reported for the objects that are created from them.
            if inner_field != "template" and not inner_field.endswith(("Template", "Spec")):
                yield from _find_references_in_field(snapshot, ref, inner_field, inner)
    else:
        yield from find_service_references(snapshot, ref.namespace, value, f"its {field}")


def _classify_need(snapshot: Snapshot, ref: Ref, field: str, mapping: JsonObject, target: Ref) -> NeededWhen:
    """Return when the target is needed: always ("now"), at the next "start", or optionally ("perhaps")."""
    if mapping.get("optional") or mapping.get("weight") == 0 or _OUTPUT_FIELD.search(field):
        return "perhaps"
    is_ready = is_condition_true(snapshot.get(ref), "Ready")
    if is_ready and target.kind == "Secret" and target not in snapshot.objects and "namespace" not in mapping:
        # The operator may look the Secret up in its own namespace.
        return "perhaps" if any(secret.name == target.name for secret in snapshot.of("Secret")) else "start"
    return "now" if field in _NEEDED_BY_EACH_REQUEST else "start"


def _resolve_target(snapshot: Snapshot, ref: Ref, field: str, mapping: JsonObject) -> Ref | None:
    """Return the object that a mapping names. The field name must imply a kind, or the mapping state one."""
    if field == "ca" and mapping.get("secretName"):  # cert-manager's CA issuer
        mapping, field = {"name": mapping["secretName"]}, "secretRef"
    elif mapping.get("type") in ("Secret", "ConfigMap"):
        mapping, field = {**mapping, "kind": mapping["type"]}, "Ref"
    name = mapping.get("name")
    # A Traefik name such as auth@file is not a Kubernetes object.
    if not isinstance(name, str) or not name or "@" in name:
        return None
    implied_kind = ref.kind if field == "dependsOn" else _infer_kind(field)
    if not (implied_kind or (mapping.get("kind") and field.endswith(("Ref", "Refs", "From")))):
        return None
    group = mapping.get("group") or mapping.get("apiGroup")
    version = f"{group}/" if group and group != "core" else mapping.get("apiVersion")
    kind = qualify_kind(str(mapping.get("kind") or implied_kind), str(version) if version else None)
    if kind in _CLUSTER_SCOPED or kind.startswith("Cluster") or Ref(kind, "", name) in snapshot.objects:
        return Ref(kind, "", name)
    if namespace := str(mapping.get("namespace") or ref.namespace):
        return Ref(kind, namespace, name)
    # A cluster-scoped object refers to its controller's namespace.
    return next((other for other in snapshot.of(kind) if other.name == name), Ref(kind, "", name))


def _infer_kind(field: str) -> str:
    return next((kind for pattern, kind in _KINDS_BY_FIELD if pattern.fullmatch(field)), "")
