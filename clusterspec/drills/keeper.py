"""The Job that limits the lifetime of an operator-managed copy, whose pods would otherwise be recreated.

The Job runs the disk watchdog and owns the copy. Kubernetes deletes both when the Job reaches its deadline or the
watchdog stops it.
"""

from __future__ import annotations

from collections.abc import Sequence

from clusterspec.drills import exclusions, pods, watch
from clusterspec.drills.model import Files, Place, Watched
from clusterspec.drills.site import Site, is_running
from clusterspec.findings.ref import Ref
from clusterspec.jsonobjects import JsonObject
from clusterspec.probes.outcomes import CannotObserve

_VERSION, _CONTAINER = "batch/v1", "watch"


def create(site: Site, trial: Files, claims: Sequence[str], user: int) -> JsonObject:
    """Create the Job and return it as stored by the API server. Raises CannotObserve.

    trial: a PVC of the same StorageClass on the copy's node. claims: the PVCs that the operator will create.
    user: the UID that owns their files.
    """
    name = site.new_name("keeper")
    context = {"runAsUser": user, "allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}
    container = {**trial.tools["containers"][0], "name": _CONTAINER, "securityContext": context}
    # A dedicated volume cannot fill a shared disk, and some drivers attach it to one pod only.
    volumes = [
        {"name": f"copy-{number}", "persistentVolumeClaim": {"claimName": claim}}
        for number, claim in enumerate(() if trial.is_dedicated else claims)
    ]
    pod = {**trial.tools, **trial.placement, "containers": [container], "volumes": volumes}
    watch.add(pod, container, armed=True)
    metadata = exclusions.exclude_from_backups({"labels": pods.build_labels(name, "keeper")})
    spec = {
        "activeDeadlineSeconds": pods.deadline_seconds(site),
        "backoffLimit": 0,
        "ttlSecondsAfterFinished": 0,
        "template": {"metadata": metadata, "spec": pods.make_transient(site, pod)},
    }
    site.create({"apiVersion": _VERSION, "kind": "Job", "metadata": {"name": name}, "spec": spec})
    if job := site.get(Ref("Job", site.namespace, name), _VERSION):
        return job
    raise CannotObserve(f"the Job {name}", "the restore test's namespace", "it has just been deleted")


def wait_for(site: Site, job: JsonObject, trial: Files) -> None:
    """Wait until the watchdog runs. Like the copy's first pod, it needs the PVCs. Raises CannotObserve."""
    path, selector = f"/api/v1/namespaces/{site.namespace}/pods", f"clusterspec/pod={job['metadata']['name']}"

    def list_running_pods() -> list[str]:
        job_pods = site.api.list("the disk watchdog", path, labelSelector=selector)
        return [pod["metadata"]["name"] for pod in job_pods if is_running(_CONTAINER)(pod)]

    if not (names := site.wait(list_running_pods, bool, "the disk watchdog runs", "volume_mounted")):
        reason = f"its pod does not start\n{site.warnings()}"
        raise CannotObserve("the disk watchdog", "the restore test's namespace", reason.strip())
    site.scratch.discard_volumes()
    site.watches.append(Watched(Place(names[0], _CONTAINER), Ref("StorageClass", "", trial.class_name)))
