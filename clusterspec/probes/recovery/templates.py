"""The pod templates of workloads, and what a pod reads from Secrets and ConfigMaps."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Literal

from clusterspec.probes.cluster.listing import Listing, called, labels_of, name_of, namespace_of, selects
from clusterspec.probes.jsonobjects import JsonObject, part, parts

_SOURCES = {"secret": "Secret", "configMap": "ConfigMap"}


@dataclass(frozen=True, slots=True)
class Template:
    """The next pod of a workload. workload: as findings name it. replicas: 1 for a CronJob, 0 for a DaemonSet."""

    workload: str
    replicas: int
    item: JsonObject = field(repr=False, compare=False)
    pod: JsonObject = field(repr=False, compare=False)

    @property
    def kind(self) -> str:
        """The kind of the workload."""
        return str(self.item["kind"])

    @property
    def namespace(self) -> str:
        """The namespace of the workload."""
        return namespace_of(self.item)

    @property
    def spec(self) -> JsonObject:
        """The specification of the pod."""
        return part(self.pod, "spec")

    def owns(self, pod: JsonObject) -> bool:
        """Whether a pod is one of the workload's; those of a CronJob are not recognised."""
        owners = {each.get("kind") for each in parts(pod, "metadata", "ownerReferences")}
        return (
            namespace_of(pod) == self.namespace
            and {"Deployment": "ReplicaSet"}.get(self.kind, self.kind) in owners
            and selects(part(self.item, "spec").get("selector"), labels_of(pod))
        )

    def claims(self, replica: int) -> list[str]:
        """Return the names of the PersistentVolumeClaims of one replica."""
        first = part(self.item, "spec", "ordinals").get("start", 0)
        own = parts(self.item, "spec", "volumeClaimTemplates")
        named = [f"{name_of(each)}-{name_of(self.item)}-{first + replica}" for each in own]
        return [*claims_of(self.spec), *named]

    def __str__(self) -> str:
        return self.workload


@dataclass(frozen=True, slots=True)
class Reading:
    """A container's use of a Secret or ConfigMap.

    key: "" for all keys. how: as a variable, as a file that never changes (subPath), or in a folder that follows
    its source. target: the variable, the prefix of the variables, the file, or the folder.
    """

    container: str
    kind: str
    name: str
    key: str
    optional: bool
    how: Literal["variable", "file", "folder"]
    target: str


def templates(listing: Listing) -> tuple[Template, ...]:
    """Return the templates of all workloads that will start a pod again: not those at 0 replicas, or suspended."""
    found: list[Template] = []
    for kind in ("Deployment", "StatefulSet", "DaemonSet", "CronJob"):
        for item in listing.all(kind):
            spec = part(item, "spec")
            if spec.get("replicas") != 0 and not spec.get("suspend"):
                pod = part(part(spec, "jobTemplate", "spec") or spec, "template")
                found.append(
                    Template(called(item), spec.get("replicas", int(kind != "DaemonSet")), item, pod)
                )
    return tuple(found)


def containers_of(spec: JsonObject) -> list[JsonObject]:
    """Return the init containers and the containers of a pod's specification."""
    return [*parts(spec, "initContainers"), *parts(spec, "containers")]


def claims_of(spec: JsonObject) -> list[str]:
    """Return the PersistentVolumeClaims that a pod's specification names."""
    claims = (part(each, "persistentVolumeClaim") for each in parts(spec, "volumes"))
    return [each["claimName"] for each in claims if each]


def readings(spec: JsonObject) -> Iterator[Reading]:
    """Yield every use of a Secret or ConfigMap by the containers of a pod's specification."""
    volumes = {each["name"]: each for each in parts(spec, "volumes")}
    for container in containers_of(spec):
        yield from _variables(container)
        for mount in parts(container, "volumeMounts"):
            volume = volumes.get(mount["name"], {})
            for source in (volume, *parts(volume, "projected", "sources")):
                yield from _files(container["name"], mount, source)


def _variables(container: JsonObject) -> Iterator[Reading]:
    for word, kind in _SOURCES.items():
        for each in parts(container, "env"):
            if one := part(each, "valueFrom", f"{word}KeyRef"):
                source = (kind, one.get("name", ""), one["key"], bool(one.get("optional")))
                yield Reading(container["name"], *source, "variable", each["name"])
        for each in parts(container, "envFrom"):
            if one := part(each, f"{word}Ref"):
                source = (kind, one.get("name", ""), "", bool(one.get("optional")))
                yield Reading(container["name"], *source, "variable", each.get("prefix", ""))


def _files(container: str, mount: JsonObject, source: JsonObject) -> Iterator[Reading]:
    for word, kind in _SOURCES.items():
        if one := part(source, word):
            name, optional = one.get("secretName") or one.get("name", ""), bool(one.get("optional"))
            keys = {each["path"]: each["key"] for each in parts(one, "items")}
            # A projection's other sources may have the file.
            if (inner := mount.get("subPath")) and (inner in keys or (not keys and "name" in source)):
                yield Reading(
                    container, kind, name, keys.get(inner, inner), optional, "file", mount["mountPath"]
                )
                continue
            for key in keys.values() or ("",):
                yield Reading(container, kind, name, key, optional, "folder", mount["mountPath"])
