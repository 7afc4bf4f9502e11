"""Creates the "keeper" Job, which limits the lifetime of a database that an operator restores for a test.

A pod deadline is not enough, because the operator would recreate the pods. The Job therefore owns the restored
database. It also runs the disk watchdog. Kubernetes deletes the Job and the database when the Job reaches its deadline
or the watchdog stops.
"""

from collections.abc import Sequence

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.journeys.restores import exclusions, pods, watch
from clusterspec.journeys.restores.model import ContainerRef, DiskWatchdog, RestoredFiles
from clusterspec.journeys.restores.site import RestoreNamespace, is_running
from clusterspec.probes.outcomes import CannotObserve

_API_VERSION, _CONTAINER = "batch/v1", "watch"


def create_job(
    site: RestoreNamespace, preflight_pvc: RestoredFiles, pvc_names: Sequence[str], user: int
) -> JsonObject:
    """Create the Job and return it as stored by the API server. Raises CannotObserve.

    `preflight_pvc`, the temporary PVC from the free space check, supplies the image, the node placement, and whether
    volumes of its StorageClass have their own file system. `pvc_names` are the PVCs that the operator will create,
    and `user` is the UID that owns their files.
    """
    name = site.new_name("keeper")
    context = {"runAsUser": user, "allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}
    container = {**preflight_pvc.tools["containers"][0], "name": _CONTAINER, "securityContext": context}
    # Do not mount volumes that have their own file system: they cannot fill a shared disk, and some drivers attach
    # them to one pod only.
    volumes = [
        {"name": f"copy-{number}", "persistentVolumeClaim": {"claimName": pvc_name}}
        for number, pvc_name in enumerate(() if preflight_pvc.is_dedicated else pvc_names)
    ]
    pod = {**preflight_pvc.tools, **preflight_pvc.placement, "containers": [container], "volumes": volumes}
    watch.add_watchdog(pod, container, armed=True)
    metadata = exclusions.exclude_from_backups({"labels": pods.build_labels(name, "keeper")})
    spec = {
        "activeDeadlineSeconds": pods.deadline_seconds(site),
        "backoffLimit": 0,
        "ttlSecondsAfterFinished": 0,
        "template": {"metadata": metadata, "spec": pods.make_transient(site, pod)},
    }
    site.create({"apiVersion": _API_VERSION, "kind": "Job", "metadata": {"name": name}, "spec": spec})
    if job := site.get(Ref("Job", site.namespace, name), _API_VERSION):
        return job
    raise CannotObserve(
        f"the Job {name}", "the restore test's namespace", "the Job was deleted right after it was created"
    )


def wait_for_watchdog(site: RestoreNamespace, job: JsonObject, preflight_pvc: RestoredFiles) -> None:
    """Wait until the Job's watchdog container runs. Raises CannotObserve on timeout.

    The Job's pod cannot start before the operator has created the PVCs that the pod mounts.
    """
    path, selector = f"/api/v1/namespaces/{site.namespace}/pods", f"clusterspec/pod={job['metadata']['name']}"

    def list_running_pods() -> list[str]:
        job_pods = site.api.list("the disk watchdog", path, labelSelector=selector)
        return [pod["metadata"]["name"] for pod in job_pods if is_running(_CONTAINER)(pod)]

    if not (names := site.wait(list_running_pods, bool, "the disk watchdog runs", "volume_mounted")):
        reason = f"the watchdog pod did not start\n{site.warnings()}"
        raise CannotObserve("the disk watchdog", "the restore test's namespace", reason.strip())
    site.scratch.discard_volumes()
    site.watches.append(
        DiskWatchdog(ContainerRef(names[0], _CONTAINER), Ref("StorageClass", "", preflight_pvc.class_name))
    )
