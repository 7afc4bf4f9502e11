"""Lists all objects of a cluster with a digest of their content, to detect changes.

Volatile data is excluded: status, leases, events, endpoints, the Jobs of CronJobs and their pods, and computed
objects such as metrics. Secrets are read, and only their digests are kept.
"""

import hashlib
import json
from collections.abc import Container, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.probes.cluster.kubeapi import Api, JsonObject
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.workloads import rollouts

_VOLATILE_RESOURCES = frozenset(
    {"events", "leases", "endpoints", "endpointslices", "componentstatuses", "bindings"}
)
_EVENTS_GROUP = "events.k8s.io"
MAX_CONCURRENT_REQUESTS = 8
"""The maximum number of concurrent requests, so that listing every kind does not overload the API server."""
_VOLATILE_METADATA = ("resourceVersion", "managedFields", "generation")
_GITOPS_DOMAINS = ("argocd.argoproj.io", "fluxcd.io")
"""Domains of the labels by which GitOps tools mark their objects."""
_VOLATILE_ANNOTATIONS = ("control-plane.alpha.kubernetes.io/leader",)


class Kind(NamedTuple):
    """A kind that the API serves, such as ("/apis/apps/v1", "deployments", "Deployment")."""

    group: str
    plural: str
    name: str


@dataclass(frozen=True, slots=True)
class Object:
    """A summary of one object that is sufficient to detect changes.

    Attributes:
        kind: The resource as "PLURAL.GROUP", or "PLURAL" in the core group.
        content: The SHA-256 digest of the object, excluding its status and volatile metadata.
        generation: The value of `metadata.generation`; 0 for kinds that have none.
        labels: The object's labels, plus any annotations of GitOps tools.

    """

    kind: str
    namespace: str
    name: str
    uid: str
    content: str
    generation: int = field(default=0, compare=False)
    labels: Mapping[str, str] = field(default_factory=dict[str, str], compare=False)

    @property
    def gitops(self) -> tuple[str, ...]:
        """The object's labels and annotations that belong to GitOps tools."""
        return tuple(label for label in self.labels if label.partition("/")[0].endswith(_GITOPS_DOMAINS))

    @property
    def key(self) -> str:
        """The kind, namespace and name, which stay the same when the object is recreated."""
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"

    def __str__(self) -> str:
        return f"{self.key}, generation {self.generation}"


@dataclass(frozen=True, slots=True)
class Changes:
    """The keys of the objects that differ between two observations."""

    created: tuple[str, ...] = ()
    deleted: tuple[str, ...] = ()
    replaced: tuple[str, ...] = ()
    changed: tuple[str, ...] = ()

    def __str__(self) -> str:
        parts = (
            f"{name}: {', '.join(keys)}"
            for name, keys in (
                ("created", self.created),
                ("deleted", self.deleted),
                ("replaced", self.replaced),
                ("changed", self.changed),
            )
            if keys
        )
        return "; ".join(parts) or "nothing changed"


def snapshot_objects(api: Api) -> Mapping[str, Object]:
    """Return all objects by their keys, except the Jobs of CronJobs and their pods.

    Raises:
        CannotObserve: Any kind could not be listed, or the API returned no objects.

    """
    summaries: list[Object] = []
    owners: dict[str, frozenset[str]] = {}
    cron_run_uids: set[str] = set()
    for kind, item in iter_objects(api):
        summary = _summarize_object(item, kind)
        owner_references = get_list(item, "metadata", "ownerReferences")
        summaries.append(summary)
        owners[summary.key] = frozenset(owner.get("uid", "") for owner in owner_references)
        if any(owner.get("kind") == "CronJob" for owner in owner_references):
            cron_run_uids.add(summary.uid)
    objects_by_key = {
        summary.key: summary
        for summary in summaries
        if summary.uid not in cron_run_uids and cron_run_uids.isdisjoint(owners[summary.key])
    }
    if not objects_by_key:
        description, reason = "the objects of the cluster", "the API lists no object of any kind"
        raise CannotObserve(description, api.vantage.name, reason)
    return objects_by_key


def iter_objects(api: Api, only: Container[str] | None = None) -> Iterator[tuple[str, JsonObject]]:
    """Yield all objects, each with its kind as "PLURAL.GROUP". If set, `only` restricts the kinds.

    The objects include Secret data, which must not be logged or saved. Raises CannotObserve if any kind cannot be
    listed.
    """
    with api.burst:
        for group, plural, _ in list_stored_kinds(api):
            suffix = f".{group.split('/')[2]}" if group.startswith("/apis/") else ""
            if only is None or f"{plural}{suffix}" in only:
                for item in api.list(f"all {plural}", f"{group}/{plural}"):
                    yield f"{plural}{suffix}", item


def diff_objects(before: Mapping[str, Object], after: Mapping[str, Object]) -> Changes:
    """Return the differences between two observations of one cluster."""
    common_keys = sorted(before.keys() & after.keys())
    return Changes(
        created=tuple(sorted(after.keys() - before.keys())),
        deleted=tuple(sorted(before.keys() - after.keys())),
        replaced=tuple(key for key in common_keys if before[key].uid != after[key].uid),
        changed=tuple(
            key
            for key in common_keys
            if before[key].uid == after[key].uid and before[key].content != after[key].content
        ),
    )


def list_stored_kinds(api: Api, only: str | None = None) -> list[Kind]:
    """Return the listable, non-volatile kinds that are stored in etcd. Raises CannotObserve.

    If `only` is set, return just the kinds of that API group.
    """
    skipped_groups = {_EVENTS_GROUP, *(api_service.group for api_service in rollouts.list_api_services(api))}
    paths = [
        path
        for group, version_paths in discover_group_versions(api).items()
        if group not in skipped_groups and only in {None, group}
        for path in version_paths
    ]
    with api.burst:
        resources_by_path = map_concurrently(
            lambda path: get_list(api.get(f"the kinds of {path}", path) or {}, "resources"),
            paths,
            most=MAX_CONCURRENT_REQUESTS,
        )
    kinds_by_key: dict[tuple[str, str], Kind] = {}
    for path, resources in resources_by_path.items():
        for resource in resources:
            plural = resource["name"]
            if "/" not in plural and "list" in resource["verbs"] and plural not in _VOLATILE_RESOURCES:
                group_path = path.rpartition("/")[0]
                kinds_by_key.setdefault(
                    (group_path, plural), Kind(path, plural, resource.get("kind", plural))
                )
    return list(kinds_by_key.values())


def discover_group_versions(api: Api) -> Mapping[str, tuple[str, ...]]:
    """Return the version paths of each API group, preferred version first. The core group is named "".

    All versions matter, because a version may lack some kinds: MetalLB's preferred version has no IPAddressPool.
    Raises CannotObserve.
    """
    groups = get_list(api.get("the API groups", "/apis") or {}, "groups")
    versions_by_group = {
        group["name"]: (get_mapping(group, "preferredVersion"), *get_list(group, "versions"))
        for group in groups
    }
    return {
        "": ("/api/v1",),
        **{
            name: tuple(dict.fromkeys(f"/apis/{version['groupVersion']}" for version in group_versions))
            for name, group_versions in versions_by_group.items()
        },
    }


def _summarize_object(item: JsonObject, kind: str) -> Object:
    metadata = item["metadata"]
    return Object(
        kind=kind,
        namespace=metadata.get("namespace", ""),
        name=metadata["name"],
        uid=metadata.get("uid", ""),
        content=_compute_digest(item),
        generation=metadata.get("generation", 0),
        labels={**(metadata.get("labels") or {}), **_get_gitops_annotations(metadata)},
    )


def _get_gitops_annotations(metadata: JsonObject) -> dict[str, str]:
    """Return the annotations by which GitOps tools mark their objects: Argo CD 3 uses no label by default."""
    annotation_values: dict[str, str] = metadata.get("annotations") or {}
    return {
        key: value
        for key, value in annotation_values.items()
        if key.partition("/")[0].endswith(_GITOPS_DOMAINS)
    }


def _compute_digest(item: JsonObject) -> str:
    metadata = {key: value for key, value in item["metadata"].items() if key not in _VOLATILE_METADATA}
    annotation_values = get_mapping(metadata, "annotations")
    metadata["annotations"] = {
        key: value for key, value in annotation_values.items() if key not in _VOLATILE_ANNOTATIONS
    }
    without_status: dict[str, Any] = {key: value for key, value in item.items() if key != "status"}
    text = json.dumps({**without_status, "metadata": metadata}, sort_keys=True)
    return hashlib.sha256(text.encode()).hexdigest()
