"""Infers an object's missing `kind`. Go's typed clients leave it empty, so many dumps lack it."""

import re
from collections.abc import Iterator
from typing import NamedTuple

from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty


class Kind(NamedTuple):
    """How to recognize a kind.

    Attributes:
        version: The kind's apiVersion.
        fields: The space-separated paths of fields that every object of this kind has.
        telling: Whether these fields alone identify the kind. Otherwise the file path must name it too.
        aliases: The space-separated short names that file names may use.

    """

    version: str
    name: str
    fields: str = ""
    telling: bool = False
    aliases: str = ""


_RBAC = "rbac.authorization.k8s.io/v1"
_ADMISSION = "admissionregistration.k8s.io/v1"
_NETWORKING = "networking.k8s.io/v1"
_STORAGE = "storage.k8s.io/v1"
_KINDS = (
    Kind("v1", "ConfigMap", aliases="cm"),
    Kind("v1", "Endpoints", aliases="ep"),
    Kind("v1", "Event", "involvedObject", telling=True),
    Kind("v1", "LimitRange", "spec.limits", telling=True),
    Kind("v1", "Namespace", "status.phase", aliases="ns"),
    Kind("v1", "Node", "status"),
    Kind("v1", "Node", "status.nodeInfo status.conditions", telling=True),
    Kind("v1", "PersistentVolume", "spec.capacity", aliases="pv pvs"),
    Kind("v1", "PersistentVolume", "spec.capacity spec.persistentVolumeReclaimPolicy", telling=True),
    Kind("v1", "PersistentVolumeClaim", "spec", aliases="pvc pvcs"),
    Kind("v1", "PersistentVolumeClaim", "spec.accessModes spec.resources status.phase", telling=True),
    Kind("v1", "Pod", "spec.containers status.phase", telling=True),
    Kind("v1", "ReplicationController", "spec.template", aliases="rc"),
    Kind("v1", "ResourceQuota", "spec.hard", telling=True),
    Kind("v1", "Secret", "type"),
    Kind("v1", "Service", "spec", aliases="svc"),
    Kind("v1", "Service", "spec.sessionAffinity status.loadBalancer", telling=True),
    Kind("v1", "ServiceAccount", aliases="sa"),
    Kind("apps/v1", "DaemonSet", "spec.template", aliases="ds"),
    Kind("apps/v1", "DaemonSet", "spec.template status.desiredNumberScheduled", telling=True),
    Kind("apps/v1", "Deployment", "spec.template", aliases="deploy"),
    Kind(
        "apps/v1", "Deployment", "spec.template spec.strategy.type spec.progressDeadlineSeconds", telling=True
    ),
    Kind("apps/v1", "ReplicaSet", "spec.template", aliases="rs"),
    Kind("apps/v1", "ReplicaSet", "spec.selector.matchLabels.pod-template-hash", telling=True),
    Kind("apps/v1", "StatefulSet", "spec.template", aliases="sts"),
    Kind("apps/v1", "StatefulSet", "spec.template spec.podManagementPolicy", telling=True),
    Kind("autoscaling/v2", "HorizontalPodAutoscaler", "spec.scaleTargetRef", aliases="hpa"),
    Kind("batch/v1", "CronJob", "spec.jobTemplate spec.schedule", telling=True),
    Kind("batch/v1", "Job", "spec.template"),
    Kind("batch/v1", "Job", "spec.template spec.backoffLimit spec.parallelism", telling=True),
    Kind("policy/v1", "PodDisruptionBudget", "status.disruptionsAllowed", telling=True, aliases="pdb pdbs"),
    Kind("apiextensions.k8s.io/v1", "CustomResourceDefinition", "spec.names spec.group", telling=True),
    Kind("apiregistration.k8s.io/v1", "APIService", "spec.groupPriorityMinimum", telling=True),
    Kind("coordination.k8s.io/v1", "Lease", "spec.renewTime"),
    Kind("discovery.k8s.io/v1", "EndpointSlice", "addressType", telling=True),
    Kind("scheduling.k8s.io/v1", "PriorityClass", "value"),
    Kind("config.openshift.io/v1", "ClusterOperator", "status.relatedObjects"),
    Kind("config.openshift.io/v1", "ClusterVersion", "spec.clusterID status.desired", telling=True),
    Kind(_ADMISSION, "MutatingWebhookConfiguration", "webhooks"),
    Kind(_ADMISSION, "ValidatingWebhookConfiguration", "webhooks"),
    Kind(_NETWORKING, "Ingress", "spec metadata.namespace"),
    Kind(_NETWORKING, "IngressClass", "spec.controller"),
    Kind(_NETWORKING, "NetworkPolicy", "spec.podSelector", aliases="netpol"),
    Kind(_RBAC, "ClusterRole", "rules"),
    Kind(_RBAC, "ClusterRoleBinding", "roleRef.kind"),
    Kind(_RBAC, "Role", "rules metadata.namespace"),
    Kind(_RBAC, "RoleBinding", "roleRef.kind metadata.namespace"),
    Kind(_STORAGE, "StorageClass", "provisioner", telling=True, aliases="sc"),
    Kind(_STORAGE, "VolumeAttachment", "spec.attacher", telling=True),
)
_CUSTOM_KINDS = (Kind("postgresql.cnpg.io/v1", "Cluster", "spec.instances spec.postgresql", telling=True),)
"""Kinds that only their fields identify, because many operators use the same names."""
_WORD = re.compile(r"[a-z0-9]+")
# /apis/apps/v1/namespaces/shop/deployments/web
_SELF_LINK = re.compile(r"/apis?/(?P<version>(?:[^/]+/)??v\d\w*)/(?:namespaces/[^/]+/)?(?P<plural>\w+)/[^/]+")


def _list_spellings(kind: Kind) -> Iterator[str]:
    name = kind.name.lower()
    yield from (name, {"s": f"{name}es", "y": f"{name[:-1]}ies"}.get(name[-1], f"{name}s"))
    yield from kind.aliases.split()


_KINDS_BY_SPELLING = {word: kind for kind in reversed(_KINDS) for word in _list_spellings(kind)}


def find_by_name(name: str) -> Kind | None:
    """Return the kind with this name, in any spelling: "pods", "pod-disruption-budgets", "pvcs"."""
    return _KINDS_BY_SPELLING.get("".join(_WORD.findall(name.lower())))


def find_in_path(path: str) -> list[Kind]:
    """Return the kinds that a file path mentions, last path component first.

    Both "config/pod/shop/web.json" and "core_v1_pods.json" mention Pod.
    """
    kinds: list[Kind] = []
    for component in reversed(path.lower().split("/")):
        names = (component.partition(".")[0], *reversed(_WORD.findall(component)))
        kinds += filter(None, map(find_by_name, names))
    return kinds


def infer_kind(item: JsonObject, path: str) -> Kind | None:
    """Infer an object's kind from its selfLink, its distinctive fields or its file path."""
    if link := _SELF_LINK.fullmatch(str(mapping_or_empty(item, "metadata").get("selfLink"))):
        kind = _KINDS_BY_SPELLING.get(link["plural"])
        groups = {"extensions", _api_group(kind.version)} if kind else set[str]()
        return kind if _api_group(link["version"]) in groups else None
    managed_fields = filter_mappings(mapping_or_empty(item, "metadata").get("managedFields"))
    groups = {_api_group(str(entry["apiVersion"])) for entry in managed_fields if entry.get("apiVersion")}
    if item.get("apiVersion"):
        groups = {_api_group(str(item["apiVersion"]))}
    for kind in (*(kind for kind in _KINDS if kind.telling), *_CUSTOM_KINDS, *find_in_path(path)):
        if (not groups or _api_group(kind.version) in groups) and _has_fields(item, kind):
            return kind
    return None


def _api_group(version: str) -> str:
    return version.rpartition("/")[0]


def _has_fields(item: JsonObject, kind: Kind) -> bool:
    if not kind.fields:
        return item.keys().isdisjoint(("spec", "status"))
    if kind.name in {"Namespace", "Node"} and mapping_or_empty(item, "metadata").get("namespace"):
        return False
    paths = (path.split(".") for path in kind.fields.split())
    return all(last in mapping_or_empty(item, *parent_keys) for *parent_keys, last in paths)
