"""Finds the inline volumes that a CronJob or Velero's node agent has backed up."""

from collections.abc import Iterable, Sequence
from fnmatch import fnmatchcase

from clusterspec.check.health.backups import inline_volumes
from clusterspec.check.health.backups.inline_volumes import contains, identify_volume
from clusterspec.check.health.backups.model import INLINE_VOLUME
from clusterspec.check.health.backups.objects import text_at
from clusterspec.check.health.fields import PodIndex, get_pod_template
from clusterspec.check.health.scheduling.node_fit import find_selected_nodes
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.text import join_with_and


def resolve_declared(snapshot: Snapshot, cron_job: Ref, pattern: str) -> list[Ref]:
    """Return the volumes that a "[NAMESPACE/]TYPE:SOURCE" pattern in a CronJob's annotation matches.

    If nothing matches, return a reference with that name so that the caller can report the missing volume.
    """
    prefix, _, source = pattern.partition(":")
    namespace, _, source_type = prefix.rpartition("/")
    declared = Ref(INLINE_VOLUME, namespace or cron_job.namespace, f"{source_type}:{source}")
    return [ref for ref in inline_volumes.find_all(snapshot) if fnmatchcase(ref, declared)] or [declared]


def find_mounted(snapshot: Snapshot, cron_job: Ref, volumes: Sequence[JsonObject]) -> list[Ref]:
    """Return the applications' inline volumes that lie within the CronJob's `volumes`."""
    return [
        ref
        for ref, usage in inline_volumes.find_all(snapshot).items()
        if any(writer.kind != "CronJob" for writer in usage.writers)
        and any(exposes_data(cron_job, volume, [ref]) for volume in volumes)
    ]


def exposes_data(cron_job: Ref, volume: JsonObject, data: Iterable[Ref]) -> bool:
    """Whether a CronJob's volume contains any of this data."""
    source = identify_volume(cron_job, volume)
    return any(contains(source, ref) for ref in data)


def list_visible_parts(cron_job: Ref, job: JsonObject, data: Ref) -> list[Ref]:
    """Return a Job's mounts that overlap an inline volume."""
    pod = get_pod_template(job)
    mounted = (
        inline_volumes.append_sub_path(source, mount)
        for volume in filter_mappings(mapping_or_empty(pod, "spec").get("volumes"))
        if (source := identify_volume(cron_job, volume))
        for mount in inline_volumes.list_mounts(pod, volume)
    )
    return [ref for ref in mounted if contains(ref, data) or contains(data, ref)]


def describe_coverage(snapshot: Snapshot, cron_job: Ref, job: Ref, data: Ref) -> tuple[str, str]:
    """Describe how completely a Job, or the CronJob itself, backs up the inline volume `data`.

    The first string names the part that is covered ("" for all of it). The second string says why the backup is
    uncertain ("" if it is certain).
    """
    visible = list_visible_parts(cron_job, snapshot.get(job), data)
    part = ""
    if not any(contains(ref, data) for ref in visible):
        folders = {ref.name.removeprefix(f"{data.name}/") for ref in visible}
        part = f"the folder {join_with_and(sorted(folders))}"
    data_nodes = inline_volumes.find_all(snapshot).get(data, inline_volumes.Usage()).nodes
    if data_nodes and not _list_possible_nodes(snapshot, job) <= data_nodes:
        nodes = join_with_and(sorted(data_nodes))
        return part, f"the data is on {nodes}, but {job} may have read that path on another node"
    if not part and len(data_nodes) > 1:
        part = f"the files from 1 of {len(data_nodes)} nodes"
    return part, ""


def _list_possible_nodes(snapshot: Snapshot, job: Ref) -> set[str]:
    """Return the nodes that a Job or its pods are bound to, or else all nodes that it selects."""
    refs = (job, *snapshot.derived(PodIndex).owned.get(job, ()))
    bound = {inline_volumes.read_node_name(get_pod_template(snapshot.get(ref))) for ref in refs} - {""}
    spec = mapping_or_empty(get_pod_template(snapshot.get(job)), "spec")
    return bound or {node.name for node in find_selected_nodes(snapshot, spec)}


def find_uploaded(snapshot: Snapshot, upload: JsonObject) -> list[Ref]:
    """Return the inline volumes in a PodVolumeBackup. Velero never backs up a hostPath."""
    namespace, name = text_at(upload, "spec.pod.namespace"), text_at(upload, "spec.pod.name")
    # If the pod was replaced, its controller still shows the volumes.
    controllers = (
        Ref(kind, namespace, name.rpartition("-")[0]) for kind in ("ReplicaSet", "StatefulSet", "DaemonSet")
    )
    candidates = (
        Ref("Pod", namespace, name),
        *controllers,
        Ref("Deployment", namespace, name.rsplit("-", 2)[0]),
    )
    pod_or_controller = next((ref for ref in candidates if ref in snapshot.objects), None)
    if pod_or_controller is None:
        return []
    # Older snapshots lack spec.volume. The kubelet's directory has the volume's name too.
    directory = text_at(upload, "status.path").removesuffix("/mount").rpartition("/")[2]
    spec = mapping_or_empty(get_pod_template(snapshot.get(pod_or_controller)), "spec")
    uploaded: list[Ref] = []
    for volume in filter_mappings(spec.get("volumes")):
        if volume.get("name") in {text_at(upload, "spec.volume"), directory} and "hostPath" not in volume:
            source = identify_volume(snapshot.derived(PodIndex).top(pod_or_controller), volume)
            uploaded += (ref for ref in inline_volumes.find_all(snapshot) if contains(source, ref))
    return uploaded
