"""Convert YAML documents to Kubernetes objects, without rendering them."""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace

from clusterspec.bootstrap.repository.values import Document, Map, RenderedObject, get
from clusterspec.core.jsonobjects import filter_mappings

_NAMESPACED = frozenset({"ClusterServiceVersion"})
"""Namespaced kinds whose name suggests that they are cluster-scoped."""
_CLUSTER_PREFIX = re.compile(r"Cluster[A-Z]")
_CLUSTER_SCOPED = frozenset(
    {
        "APIService",
        "CSIDriver",
        "CustomResourceDefinition",
        "GatewayClass",
        "IngressClass",
        "MutatingWebhookConfiguration",
        "Namespace",
        "PersistentVolume",
        "PriorityClass",
        "RuntimeClass",
        "StorageClass",
        "ValidatingAdmissionPolicy",
        "ValidatingWebhookConfiguration",
        "VolumeSnapshotClass",
    }
)


@dataclass(frozen=True, slots=True)
class KindScopes:
    """Knows which kinds are cluster-scoped, from a built-in list and from the CRDs in the repository.

    Kustomize sets a namespace on every kind that it does not know, even a cluster-scoped one. ``defined`` has the
    scope ("Cluster" or "Namespaced") that each CRD declares, by API group and kind.
    """

    defined: Mapping[tuple[str, str], str] = field(default_factory=dict[tuple[str, str], str])

    def normalize_namespace(self, obj: RenderedObject) -> RenderedObject:
        """Return the object without its namespace if its kind is cluster-scoped."""
        if not obj.namespace:
            return obj
        scope = self.defined.get((obj.group, obj.kind))
        is_cluster_scoped = (
            scope == "Cluster" if scope else obj.kind in _CLUSTER_SCOPED or _has_cluster_scoped_name(obj.kind)
        )
        return replace(obj, namespace="") if is_cluster_scoped else obj


def _has_cluster_scoped_name(kind: str) -> bool:
    return bool(_CLUSTER_PREFIX.match(kind)) and kind not in _NAMESPACED


def read_crd_scopes(objects: Iterable[RenderedObject]) -> KindScopes:
    """Read the scope of each CRD among the objects."""
    return KindScopes(
        {
            (str(obj.get("spec", "group")), str(obj.get("spec", "names", "kind"))): str(
                obj.get("spec", "scope")
            )
            for obj in objects
            if obj.kind == "CustomResourceDefinition"
        }
    )


def parse_objects(documents: Iterable[Document]) -> Iterator[RenderedObject]:
    """Yield the objects in the documents, with each item of a List as a separate object."""
    for document in documents:
        for body in extract_manifests(document.body):
            yield build_object(body, Document(document.file, body.line, body))


def extract_manifests(body: object) -> Iterator[Map]:
    """Yield the Kubernetes manifests in a parsed YAML document: the document itself, or the items of a List."""
    if not isinstance(body, Map) or not isinstance(body.get("kind"), str) or "apiVersion" not in body:
        return
    if body["kind"].endswith("List") and isinstance(body.get("items"), list):
        yield from (
            manifest
            for manifest in filter_mappings(body["items"])
            if isinstance(manifest, Map) and "kind" in manifest
        )
    else:
        yield body


def build_object(body: Map, source: Document | None) -> RenderedObject:
    """Build a ``RenderedObject`` from a parsed manifest."""
    return RenderedObject(
        api_version=str(body.get("apiVersion", "")),
        kind=str(body.get("kind", "")),
        namespace=str(get(body, "metadata", "namespace", default="")),
        name=str(
            get(body, "metadata", "name", default="") or get(body, "metadata", "generateName", default="")
        ),
        body=body,
        source=source,
    )
