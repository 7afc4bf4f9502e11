"""Workload pod templates and their references to Secrets and ConfigMaps."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Literal

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, get_list, get_mapping, mapping_or_empty
from clusterspec.core.kube.fields import labels_of, name_of, namespace_of
from clusterspec.core.kube.objects import Objects, ref_of
from clusterspec.core.kube.pods import list_pvc_names
from clusterspec.core.kube.selectors import selector_matches

WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "CronJob")
"""The kinds that have a template."""
_SOURCES = {"secret": "Secret", "configMap": "ConfigMap"}


@dataclass(frozen=True, slots=True)
class Template:
    """The pod template from which a workload would create its next pod.

    `replicas` is 1 for a CronJob and 0 for a DaemonSet. `item` is the workload's manifest, and `pod` its pod
    template.
    """

    workload: Ref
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
        return get_mapping(self.pod, "spec")

    def owns(self, pod: JsonObject) -> bool:
        """Return whether a pod belongs to the workload. CronJob pods are not recognised."""
        owners = {owner.get("kind") for owner in get_list(pod, "metadata", "ownerReferences")}
        return (
            namespace_of(pod) == self.namespace
            and {"Deployment": "ReplicaSet"}.get(self.kind, self.kind) in owners
            and selector_matches(get_mapping(self.item, "spec").get("selector"), labels_of(pod))
        )

    def claims(self, replica: int) -> list[str]:
        """Return the names of the PersistentVolumeClaims of one replica."""
        first = get_mapping(self.item, "spec", "ordinals").get("start", 0)
        claim_templates = get_list(self.item, "spec", "volumeClaimTemplates")
        claim_names = [
            f"{name_of(template)}-{name_of(self.item)}-{first + replica}" for template in claim_templates
        ]
        return [*list_pvc_names(self.spec), *claim_names]

    def __str__(self) -> str:
        return str(self.workload)


@dataclass(frozen=True, slots=True)
class Reading:
    """One reference from a container to a Secret or ConfigMap.

    Attributes:
        container: The container's name, or "" if this entry describes a volume independently of any mount.
        kind: "Secret" or "ConfigMap".
        name: The name of the Secret or ConfigMap.
        key: The key that is used, or "" for all keys.
        optional: Whether the reference is marked `optional`.
        how: "variable" for an environment variable, "file" for a subPath mount, which is never updated, or "folder"
            for a mounted directory, which the kubelet keeps up to date.
        target: The variable's name, the `envFrom` prefix or the mount path. It is "" when `container` is "".
        volume: The volume's name, for a file or a directory.

    """

    container: str
    kind: str
    name: str
    key: str
    optional: bool
    how: Literal["variable", "file", "folder"]
    target: str
    volume: str = ""


def list_pod_templates(objects: Objects) -> tuple[Template, ...]:
    """Return the pod templates of all workloads that are neither scaled to zero nor suspended."""
    pod_templates: list[Template] = []
    for kind in WORKLOAD_KINDS:
        for item in objects.all(kind):
            spec = get_mapping(item, "spec")
            if spec.get("replicas") != 0 and not spec.get("suspend"):
                pod = get_mapping(get_mapping(spec, "jobTemplate", "spec") or spec, "template")
                pod_templates.append(
                    Template(ref_of(item), spec.get("replicas", int(kind != "DaemonSet")), item, pod)
                )
    return tuple(pod_templates)


def containers_of(spec: JsonObject) -> list[JsonObject]:
    """Return the init containers and the containers of a pod's specification."""
    return [*filter_mappings(spec.get("initContainers")), *filter_mappings(spec.get("containers"))]


def find_config_uses(spec: JsonObject, *, whole_volumes: bool = False) -> Iterator[Reading]:
    """Yield every use of a Secret or ConfigMap by the containers of a pod's specification.

    With `whole_volumes`, also yield everything that each volume references, even if no container mounts it.
    """
    volumes = {volume.get("name"): volume for volume in filter_mappings(spec.get("volumes"))}
    for container in containers_of(spec):
        yield from _list_env_readings(container)
        for mount in filter_mappings(container.get("volumeMounts")):
            yield from _list_mount_readings(
                container.get("name", ""), mount, volumes.get(mount.get("name"), {})
            )
    for volume in filter_mappings(spec.get("volumes")) if whole_volumes else ():
        yield from _list_mount_readings("", {}, volume)


def list_secret_names(spec: JsonObject, *, optional: bool) -> set[str]:
    """Return the Secrets that a pod spec's variables and volumes use. `optional` includes optional references."""
    return {
        reading.name
        for reading in find_config_uses(spec, whole_volumes=True)
        if reading.kind == "Secret" and reading.name and (optional or not reading.optional)
    }


def _list_env_readings(container: JsonObject) -> Iterator[Reading]:
    name = container.get("name", "")
    for source_field, kind in _SOURCES.items():
        for variable in filter_mappings(container.get("env")):
            if source := mapping_or_empty(variable, "valueFrom", f"{source_field}KeyRef"):
                source_name, key = source.get("name", ""), source.get("key", "")
                optional = bool(source.get("optional"))
                yield Reading(name, kind, source_name, key, optional, "variable", variable.get("name", ""))
        for variables in filter_mappings(container.get("envFrom")):
            if source := mapping_or_empty(variables, f"{source_field}Ref"):
                source_name, optional = source.get("name", ""), bool(source.get("optional"))
                yield Reading(name, kind, source_name, "", optional, "variable", variables.get("prefix", ""))


def _list_mount_readings(container: str, mount: JsonObject, volume: JsonObject) -> Iterator[Reading]:
    path_and_volume = (mount.get("mountPath", ""), volume.get("name", ""))
    sub_path = mount.get("subPath")
    for volume_source in (volume, *filter_mappings(mapping_or_empty(volume, "projected").get("sources"))):
        for source_field, kind in _SOURCES.items():
            if not (source := mapping_or_empty(volume_source, source_field)):
                continue
            name, optional = source.get("secretName") or source.get("name", ""), bool(source.get("optional"))
            keys = {
                item.get("path"): str(item.get("key", "")) for item in filter_mappings(source.get("items"))
            }
            # In a projected volume without `items`, the subPath file may come from any of the sources.
            if sub_path and (sub_path in keys or (not keys and volume_source is volume)):
                key = keys.get(sub_path) or str(sub_path)
                yield Reading(container, kind, name, key, optional, "file", *path_and_volume)
            else:
                for key in keys.values() or ("",):
                    yield Reading(container, kind, name, key, optional, "folder", *path_and_volume)
