"""Extract the references of pods and workloads to Secrets, ConfigMaps, PVCs and other objects."""

from collections.abc import Iterator

from clusterspec.check.health.fields import PodIndex, get_containers, get_desired_replicas, get_pod_template
from clusterspec.check.health.network.service_names import find_service_references
from clusterspec.check.health.references.model import Reference
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, get_mapping, mapping_or_empty
from clusterspec.core.kube.status import is_condition_true
from clusterspec.probes.recovery.templates import Reading, find_config_uses

_KIND_BY_SPEC_FIELD = {
    "serviceAccountName": "ServiceAccount",
    "priorityClassName": "PriorityClass",
    "runtimeClassName": "RuntimeClass",
}


def list_workload_references(snapshot: Snapshot, ref: Ref, item: JsonObject) -> Iterator[Reference]:
    """Yield the references of a workload that has pods or will start some.

    References are attributed to the top-level owner, so nothing is yielded for its ReplicaSets and pods.
    """
    if snapshot.derived(PodIndex).top(ref) != ref or not _is_active(ref, item):
        return
    selects_no_node = (
        ref.kind == "DaemonSet"
        and not get_desired_replicas(ref, item)
        and get_mapping(item, "status").get("observedGeneration")
    )
    if not selects_no_node:
        yield from list_pod_references(snapshot, ref.namespace, get_pod_template(item))
    yield from list_live_pod_references(snapshot, ref)
    if ref.kind == "StatefulSet" and (name := get_mapping(item, "spec").get("serviceName")):
        # Only peers need the per-pod DNS names that the Service provides.
        need = "start" if get_desired_replicas(ref, item) > 1 else "perhaps"
        yield Reference(Ref("Service", ref.namespace, name), "its serviceName", need, role="peers")


def _is_active(ref: Ref, item: JsonObject) -> bool:
    job_ended = any(is_condition_true(item, name) for name in ("Complete", "Failed"))
    pod_ended = get_mapping(item, "status").get("phase") in {"Succeeded", "Failed"}
    at_zero = ref.kind != "DaemonSet" and not get_desired_replicas(ref, item)
    deleted = "deletionTimestamp" in item["metadata"]
    return not (job_ended or pod_ended or at_zero or deleted or get_mapping(item, "spec").get("suspend"))


def list_live_pod_references(snapshot: Snapshot, workload: Ref) -> Iterator[Reference]:
    """Yield the references of a workload's existing pods that its pod template may not show.

    These are the PVCs of StatefulSet pods, and all references of pods that may differ from the template.
    """
    item = snapshot.get(workload)
    spec = mapping_or_empty(item, "spec")
    keeps_old_pods = (
        spec.get("paused") is True or mapping_or_empty(spec, "updateStrategy").get("type") == "OnDelete"
    )
    for _, pod in snapshot.derived(PodIndex).alive(workload):
        if (
            keeps_old_pods
            or get_mapping(pod, "status").get("phase") == "Pending"
            or not get_pod_template(item)
        ):
            yield from list_pod_references(snapshot, workload.namespace, pod)
        elif workload.kind == "StatefulSet":
            yield from _list_pvc_references(workload.namespace, mapping_or_empty(pod, "spec"))


def list_pod_references(snapshot: Snapshot, namespace: str, pod: JsonObject) -> Iterator[Reference]:
    """Yield the references of a pod or a template."""
    spec = mapping_or_empty(pod, "spec")
    for config_use in find_config_uses(spec, whole_volumes=True):
        yield from _list_config_references(snapshot, namespace, config_use)
    for container in get_containers(pod):
        yield from _list_service_references(snapshot, namespace, container)
    yield from _list_pvc_references(namespace, spec)
    for secret in filter_mappings(spec.get("imagePullSecrets")):
        if secret.get("name"):
            pull_secret = Ref("Secret", namespace, secret["name"])
            yield Reference(pull_secret, "its imagePullSecrets", "start", role="pull-secret")
    for field, kind in _KIND_BY_SPEC_FIELD.items():
        if (name := spec.get(field)) and name != "default":
            yield Reference(
                Ref(kind, namespace if kind == "ServiceAccount" else "", name), f"its {field}", "start"
            )


def _list_pvc_references(namespace: str, spec: JsonObject) -> Iterator[Reference]:
    for volume in filter_mappings(spec.get("volumes")):
        if pvc_name := mapping_or_empty(volume, "persistentVolumeClaim").get("claimName"):
            target, name = Ref("PersistentVolumeClaim", namespace, pvc_name), str(volume.get("name"))
            yield Reference(target, f"the volume {name}", "start", volume=name)


def _list_config_references(snapshot: Snapshot, namespace: str, config_use: Reading) -> Iterator[Reference]:
    """Yield a Secret or ConfigMap that a pod reads, and the Services that such a ConfigMap names."""
    # Kubernetes creates this ConfigMap itself for the ServiceAccount token volume.
    if config_use.name == "kube-root-ca.crt":
        return
    volume = "" if config_use.how == "variable" else config_use.volume
    if config_use.how != "variable":
        where = f"the volume {volume}"
    elif config_use.key:
        where = f"the variable {config_use.target} of container {config_use.container}"
    else:
        where = f"envFrom of container {config_use.container}"
    source = Ref(config_use.kind, namespace, config_use.name)
    yield Reference(
        source, where, "perhaps" if config_use.optional else "start", config_use.key, volume=volume
    )
    if config_use.container and source.kind == "ConfigMap":
        for key, value in get_mapping(snapshot.get(source), "data").items():
            if config_use.key in {"", key}:
                yield from find_service_references(snapshot, namespace, value, f"the key {key} of {source}")


def _list_service_references(
    snapshot: Snapshot, namespace: str, container: JsonObject
) -> Iterator[Reference]:
    name = container.get("name")
    for variable in filter_mappings(container.get("env")):
        where = f"the variable {variable.get('name')} of container {name}"
        yield from find_service_references(snapshot, namespace, variable.get("value"), where)
    for word in (*(container.get("command") or ()), *(container.get("args") or ())):
        yield from find_service_references(snapshot, namespace, word, f"the command of container {name}")
