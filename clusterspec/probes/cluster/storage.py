"""StorageClasses, PersistentVolumes, PersistentVolumeClaims, and the workloads that mount them."""

from dataclasses import dataclass
lazy from collections.abc import Iterable, Mapping

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.pods import list_pvc_names
lazy from clusterspec.probes.cluster.kubeapi import Api

_SINGLE_NODE_ACCESS_MODES = {"ReadWriteOnce", "ReadWriteOncePod"}
_STORAGE_CLASSES_PATH = "/apis/storage.k8s.io/v1/storageclasses"
_DEFAULT_CLASS_ANNOTATIONS = (
    "storageclass.kubernetes.io/is-default-class",
    "storageclass.beta.kubernetes.io/is-default-class",
)


@dataclass(frozen=True, slots=True)
class StorageClass:
    """A StorageClass. Its `reclaim_policy`, "Retain" or "Delete", applies to newly provisioned volumes."""

    name: str
    provisioner: str
    default: bool = False
    reclaim_policy: str = "Delete"
    binding_mode: str = "Immediate"

    @property
    def waits_for_pod(self) -> bool:
        """Whether a PVC stays Pending until a pod mounts it."""
        return self.binding_mode == "WaitForFirstConsumer"

    def __str__(self) -> str:
        default = ", the default" if self.default else ""
        return f"{self.name} by {self.provisioner}{default}, {self.reclaim_policy}"


@dataclass(frozen=True, slots=True)
class Volume:
    """A PersistentVolume.

    Attributes:
        claim: The "NAMESPACE/NAME" of the PVC that the volume is reserved for, or "".
        node: For a local volume, the only node that can mount it; otherwise "".

    """

    name: str
    phase: str
    reclaim_policy: str
    access_modes: tuple[str, ...]
    class_name: str = ""
    claim: str = ""
    node: str = ""

    def __str__(self) -> str:
        modes = ", ".join(self.access_modes)
        return f"{self.name} of {self.class_name or 'no class'}: {self.phase}, {self.reclaim_policy}, {modes}"


@dataclass(frozen=True, slots=True)
class Claim:
    """A PersistentVolumeClaim (PVC).

    `volume` is the bound PersistentVolume, or "". A PVC that is `deleting` stays "Bound" until no pod mounts it.
    """

    namespace: str
    name: str
    phase: str
    access_modes: tuple[str, ...]
    class_name: str = ""
    volume: str = ""
    deleting: bool = False

    def __str__(self) -> str:
        where = f" to {self.volume}" if self.volume else ""
        modes = ", ".join(self.access_modes) + (", being deleted" if self.deleting else "")
        return (
            f"{self.namespace}/{self.name} of {self.class_name or 'no class'}: {self.phase}{where}, {modes}"
        )


@dataclass(frozen=True, slots=True)
class Deployment:
    """The storage-related settings of a Deployment. `claims` holds the names of the PVCs that its pods mount."""

    namespace: str
    name: str
    replicas: int
    strategy: str
    claims: tuple[str, ...]

    def has_rwo(self, claims: Iterable[Claim]) -> bool:
        """Return whether the Deployment's pods mount any of these PVCs that is RWO."""
        rwo = {(pvc.namespace, pvc.name) for pvc in claims if is_rwo(pvc)}
        return any((self.namespace, name) in rwo for name in self.claims)

    def __str__(self) -> str:
        mounted = ", ".join(self.claims) or "no PVC"
        return f"{self.namespace}/{self.name}, {self.replicas} replicas, {self.strategy}, mounts {mounted}"


def is_rwo(pv_or_pvc: Volume | Claim) -> bool:
    """Return whether a PV or PVC can be mounted by only one node at a time."""
    return set(pv_or_pvc.access_modes) <= _SINGLE_NODE_ACCESS_MODES


def list_storage_classes(api: Api) -> tuple[StorageClass, ...]:
    """Return the StorageClasses, sorted by name."""
    manifests = api.list("the StorageClasses", _STORAGE_CLASSES_PATH)
    return tuple(sorted(map(parse_storage_class, manifests), key=lambda entry: entry.name))


def list_pvs(api: Api, selector: str = "") -> tuple[Volume, ...]:
    """Return the PersistentVolumes that match a label selector, sorted by name."""
    manifests = api.list("the volumes", "/api/v1/persistentvolumes", labelSelector=selector)
    return tuple(sorted(map(_parse_volume, manifests), key=lambda pv: pv.name))


def get_pv(api: Api, name: str) -> Volume | None:
    """Return one volume; None if it does not exist."""
    manifest = api.get(f"the volume {name}", f"/api/v1/persistentvolumes/{name}", optional=True)
    return None if manifest is None else _parse_volume(manifest)


def list_pvcs(api: Api, namespace: str = "", selector: str = "") -> tuple[Claim, ...]:
    """Return the sorted PVCs that match a label selector, in one namespace or, for "", in all namespaces."""
    namespace_path = f"namespaces/{namespace}/" if namespace else ""
    manifests = api.list(
        f"the PVCs of {namespace or 'all namespaces'}",
        f"/api/v1/{namespace_path}persistentvolumeclaims",
        labelSelector=selector,
    )
    return tuple(sorted(map(parse_pvc, manifests), key=lambda pvc: (pvc.namespace, pvc.name)))


def find_unbound_pvcs(api: Api, selector: str = "") -> tuple[Claim, ...]:
    """Return the unbound PVCs that match a label selector, except those in WaitForFirstConsumer without a pod."""
    late_binding_classes = {entry.name for entry in list_storage_classes(api) if entry.waits_for_pod}
    mounted_pvcs = {
        (get_mapping(item, "metadata")["namespace"], name)
        for item in api.list("the pods", "/api/v1/pods")
        for name in list_pvc_names(get_mapping(item, "spec"))
    }
    return tuple(
        pvc
        for pvc in list_pvcs(api, selector=selector)
        if pvc.phase != "Bound"
        and not (
            pvc.phase == "Pending"
            and pvc.class_name in late_binding_classes
            and (pvc.namespace, pvc.name) not in mounted_pvcs
        )
    )


def list_mounted_pvcs(api: Api, namespace: str) -> Mapping[str, tuple[str, ...]]:
    """Return the names of the PVCs that each pod of a namespace mounts, by the pod's name."""
    manifests = api.list(f"the pods of {namespace}", f"/api/v1/namespaces/{namespace}/pods")
    return {
        get_mapping(item, "metadata")["name"]: tuple(list_pvc_names(get_mapping(item, "spec")))
        for item in manifests
    }


def list_deployments(api: Api) -> tuple[Deployment, ...]:
    """Return the Deployments of all namespaces, sorted."""
    manifests = api.list("the Deployments", "/apis/apps/v1/deployments")
    return tuple(
        sorted(
            map(_parse_deployment, manifests), key=lambda deployment: (deployment.namespace, deployment.name)
        )
    )


def parse_storage_class(item: JsonObject) -> StorageClass:
    """Return the StorageClass of an API object."""
    metadata = get_mapping(item, "metadata")
    class_annotations = get_mapping(metadata, "annotations")
    return StorageClass(
        name=metadata["name"],
        provisioner=item.get("provisioner", ""),
        default=any(class_annotations.get(key) == "true" for key in _DEFAULT_CLASS_ANNOTATIONS),
        reclaim_policy=item.get("reclaimPolicy") or "Delete",
        binding_mode=item.get("volumeBindingMode") or "Immediate",
    )


def _parse_volume(item: JsonObject) -> Volume:
    spec = get_mapping(item, "spec")
    claim_ref = get_mapping(spec, "claimRef")
    return Volume(
        name=get_mapping(item, "metadata")["name"],
        phase=get_mapping(item, "status").get("phase", ""),
        reclaim_policy=spec.get("persistentVolumeReclaimPolicy", ""),
        access_modes=tuple(spec.get("accessModes") or ()),
        class_name=spec.get("storageClassName") or "",
        claim=f"{claim_ref['namespace']}/{claim_ref['name']}" if claim_ref else "",
        node=_get_pinned_node(spec),
    )


def _get_pinned_node(spec: JsonObject) -> str:
    terms = get_list(spec, "nodeAffinity", "required", "nodeSelectorTerms")
    rules = (
        rule for term in terms for rule in get_list(term, "matchExpressions") if rule.get("operator") == "In"
    )
    # Local CSI drivers have keys of their own, such as "topology.topolvm.io/node" and "openebs.io/nodename".
    node_rules = (
        rule for rule in rules if rule["key"].endswith(("/hostname", "/node", "/nodename", "/nodeid"))
    )
    nodes = {str(value) for rule in node_rules for value in rule["values"]}
    return nodes.pop() if len(nodes) == 1 else ""


def parse_pvc(item: JsonObject) -> Claim:
    """Parse a PersistentVolumeClaim from the API."""
    metadata, spec = get_mapping(item, "metadata"), get_mapping(item, "spec")
    return Claim(
        namespace=metadata["namespace"],
        name=metadata["name"],
        phase=get_mapping(item, "status").get("phase", ""),
        access_modes=tuple(spec.get("accessModes") or ()),
        class_name=spec.get("storageClassName") or "",
        volume=spec.get("volumeName") or "",
        deleting="deletionTimestamp" in metadata,
    )


def _parse_deployment(item: JsonObject) -> Deployment:
    metadata, spec = get_mapping(item, "metadata"), get_mapping(item, "spec")
    return Deployment(
        namespace=metadata["namespace"],
        name=metadata["name"],
        replicas=spec.get("replicas", 1),
        strategy=get_mapping(spec, "strategy").get("type", "RollingUpdate"),
        claims=tuple(list_pvc_names(get_mapping(spec, "template", "spec"))),
    )
