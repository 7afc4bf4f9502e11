"""Reads the readiness, container statuses, ports and PVCs of pods."""

from datetime import datetime

from clusterspec.core.jsonobjects import JsonObject, filter_mappings, get_list, get_mapping, mapping_or_empty
from clusterspec.core.kube.status import is_condition_true


def is_pod_ready(pod: JsonObject) -> bool:
    """Whether a pod is Ready and is not being deleted. `health.fields.is_ready` also checks its phase."""
    return is_condition_true(pod, "Ready") and not get_mapping(pod, "metadata").get("deletionTimestamp")


def list_container_statuses(pod: JsonObject) -> list[JsonObject]:
    """Return the statuses of a pod's init containers, then those of its other containers."""
    return [*get_list(pod, "status", "initContainerStatuses"), *get_list(pod, "status", "containerStatuses")]


def list_start_times(pod: JsonObject) -> list[datetime]:
    """Return when each running container of a pod started. Init containers are not included."""
    states = (
        get_mapping(status, "state", "running") for status in get_list(pod, "status", "containerStatuses")
    )
    return [datetime.fromisoformat(state["startedAt"]) for state in states if state.get("startedAt")]


def list_pvc_names(spec: JsonObject) -> list[str]:
    """Return the names of the PVCs among the volumes of a pod spec."""
    sources = (get_mapping(volume, "persistentVolumeClaim") for volume in get_list(spec, "volumes"))
    return [name for source in sources if (name := source.get("claimName"))]


def list_pvc_mounts(pod: JsonObject, pvc_name: str, *container_fields: str) -> list[JsonObject]:
    """Return the volumeMounts of a PVC in these fields of a pod or a template, such as "initContainers"."""
    spec = mapping_or_empty(pod, "spec")
    names = [
        volume.get("name")
        for volume in filter_mappings(spec.get("volumes"))
        if mapping_or_empty(volume, "persistentVolumeClaim").get("claimName") == pvc_name
    ]
    return [
        mount
        for field in container_fields
        for container in filter_mappings(spec.get(field))
        for mount in filter_mappings(container.get("volumeMounts"))
        if mount.get("name") in names
    ]


def list_host_paths(pod: JsonObject) -> list[str]:
    """Return the paths of the hostPath volumes of a pod or a template."""
    volumes = get_list(pod, "spec", "volumes")
    return [path for volume in volumes if (path := get_mapping(volume, "hostPath").get("path"))]


def list_host_ports(spec: JsonObject) -> set[str]:
    """Return the ports that a pod spec occupies on its node, such as "53/UDP"."""
    key = "containerPort" if spec.get("hostNetwork") else "hostPort"
    return {f"{port[key]}/{port.get('protocol') or 'TCP'}" for port in _list_ports(spec) if port.get(key)}


def resolve_target_port(pod: JsonObject, target: int | str) -> int | None:
    """Return the number of a Service's targetPort; None if it is a name that the pod does not declare."""
    numbers = (
        port["containerPort"] for port in _list_ports(get_mapping(pod, "spec")) if port.get("name") == target
    )
    return target if isinstance(target, int) else next(numbers, None)


def _list_ports(spec: JsonObject) -> list[JsonObject]:
    return [port for container in get_list(spec, "containers") for port in get_list(container, "ports")]
