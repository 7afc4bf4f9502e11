"""An index of a cluster's objects at one point in time, keyed by `Ref` (kind, namespace and name)."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from datetime import datetime
from typing import Any, Self, cast

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.fields import is_ours, occupies_node

ALL_NAMESPACES = "*"
"""The namespace wildcard in `Objects.complete`."""
_DEFAULT_GROUPS: Mapping[str, str] = {
    kind: group
    for group, kinds in {
        "": "ConfigMap Endpoints Event LimitRange Namespace Node PersistentVolume PersistentVolumeClaim Pod "
        "ResourceQuota Secret Service ServiceAccount",
        "apiregistration.k8s.io": "APIService",
        "apps": "DaemonSet Deployment ReplicaSet StatefulSet",
        "batch": "CronJob Job",
        "cert-manager.io": "Certificate CertificateRequest ClusterIssuer Issuer",
        "external-secrets.io": "ClusterSecretStore ExternalSecret SecretStore",
        "gateway.networking.k8s.io": "Gateway GatewayClass GRPCRoute HTTPRoute TCPRoute TLSRoute UDPRoute",
        "helm.toolkit.fluxcd.io": "HelmRelease",
        "kustomize.toolkit.fluxcd.io": "Kustomization",
        "networking.k8s.io": "Ingress IngressClass NetworkPolicy",
        "rbac.authorization.k8s.io": "ClusterRole ClusterRoleBinding Role RoleBinding",
        "source.toolkit.fluxcd.io": "Bucket GitRepository HelmChart HelmRepository OCIRepository",
        "storage.k8s.io": "StorageClass VolumeAttachment",
    }.items()
    for kind in kinds.split()
}
"""The API group that owns each unqualified kind. Longhorn also has a Node, and Knative a Service."""


def qualify_kind(kind: str, api_version: str | None) -> str:
    """Return the kind to use in a `Ref`, with the API group appended if it is not the kind's usual group.

    For example, Longhorn's Node becomes "Node.longhorn.io". `api_version` is a value such as "apps/v1", or None if it
    is unknown.
    """
    group = (api_version or "").rpartition("/")[0]
    return kind if not api_version or _DEFAULT_GROUPS.get(kind, group) == group else f"{kind}.{group}"


def ref_of(item: JsonObject) -> Ref:
    """Return the `Ref` of an object, which must have a `kind` field."""
    metadata = get_mapping(item, "metadata")
    kind = qualify_kind(item["kind"], item.get("apiVersion"))
    return Ref(kind, metadata.get("namespace") or "", metadata["name"])


class Objects:
    """Cluster objects that may contain secrets. Only the scrubbed `health.Snapshot` can be saved.

    Attributes:
        taken: When the objects were listed. Ages are calculated relative to this time.
        namespace: The namespace that was read; "" for all namespaces.
        complete: For each kind, the namespaces that were fully listed. In any other namespace, an object may exist
            although it is not in this index.
        unread: For each kind that could not be listed, the reason.

    """

    def __init__(
        self,
        items: Iterable[JsonObject],
        taken: datetime,
        complete: Mapping[str, Iterable[str]],
        *,
        namespace: str = "",
        unread: Mapping[str, str] | None = None,
    ) -> None:
        self.taken, self.namespace, self.unread = taken, namespace, dict(unread or {})
        self.complete = {kind: frozenset(namespaces) for kind, namespaces in complete.items()}
        self.objects: dict[Ref, JsonObject] = {}
        self._by_kind = defaultdict[tuple[str, str | None], dict[Ref, JsonObject]](dict)
        self._derived: dict[object, Any] = {}
        for item in items:
            self._add(ref_of(item), item)

    def _add(self, ref: Ref, item: JsonObject) -> None:
        if self.objects.get(ref, item).get("apiVersion") != item.get("apiVersion"):
            ref = Ref(f"{ref.kind}.{str(item.get('apiVersion')).rpartition('/')[0]}", ref.namespace, ref.name)
        self.objects[ref] = self._by_kind[ref.kind, None][ref] = item
        self._by_kind[ref.kind, ref.namespace][ref] = item

    def __repr__(self) -> str:
        return f"{type(self).__name__}({len(self.objects)} objects)"

    def get(self, ref: Ref) -> JsonObject:
        """Return the referenced object, or {} if it is not in the index."""
        return self.objects.get(ref) or {}

    def of(self, kind: str, namespace: str | None = None) -> Mapping[Ref, JsonObject]:
        """Return the objects of a kind, optionally only from one namespace."""
        return self._by_kind.get((kind, namespace), {})

    def all(self, kind: str, namespace: str | None = None) -> list[JsonObject]:
        """Return the objects of a kind as a list."""
        return list(self.of(kind, namespace).values())

    def knows(self, kind: str, namespace: str = ALL_NAMESPACES) -> bool:
        """Whether the snapshot has all objects of a kind in a namespace."""
        return not self.complete.get(kind, frozenset()).isdisjoint((ALL_NAMESPACES, namespace))

    def lacks(self, ref: Ref) -> bool:
        """Whether an object is known not to exist."""
        return ref not in self.objects and self.knows(ref.kind, ref.namespace)

    def derived[T](self, derive: Callable[[Self], T]) -> T:
        """Return `derive(self)`, cached. `derive` must be a pure function."""
        if derive not in self._derived:
            self._derived[derive] = derive(self)
        return cast("T", self._derived[derive])


def without_test_objects(objects: Objects) -> Objects:
    """Return the index without the temporary objects that test scenarios create.

    Call `snapshot.derived(without_test_objects)` to cache the result.
    """
    remaining_items = [item for item in objects.objects.values() if not is_ours(item)]
    if len(remaining_items) == len(objects.objects):
        return objects
    return Objects(
        remaining_items, objects.taken, objects.complete, namespace=objects.namespace, unread=objects.unread
    )


def running_pods(objects: Objects) -> list[JsonObject]:
    """Return the pods that are scheduled to a node, have not terminated, and are not being deleted."""
    return list(filter(occupies_node, objects.all("Pod")))
