"""The Job that holds a copy whose pods an operator makes, and would make again when they end.

Its pod is the copy's watch. It owns the copy, and Kubernetes deletes both once it has ended: at its deadline, or
because the watch has stopped it.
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
    """Create it, and return it as the API has it. Raises CannotObserve.

    trial: a claim of the same class, on the copy's node. claims: which the operator will create. user: of their files.
    """
    name = site.new_name("keeper")
    context = {"runAsUser": user, "allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}
    container = {**trial.tools["containers"][0], "name": _CONTAINER, "securityContext": context}
    # A dedicated volume fills nothing else, and some drivers attach it to one pod only.
    volumes = [
        {"name": f"copy-{number}", "persistentVolumeClaim": {"claimName": claim}}
        for number, claim in enumerate(() if trial.is_dedicated else claims)
    ]
    pod = {**trial.tools, **trial.placement, "containers": [container], "volumes": volumes}
    watch.add(pod, container, armed=True)
    metadata = exclusions.marked({"labels": pods.labels_of(name, "keeper")})
    spec = {
        "activeDeadlineSeconds": pods.deadline_seconds(site),
        "backoffLimit": 0,
        "ttlSecondsAfterFinished": 0,
        "template": {"metadata": metadata, "spec": pods.transient(site, pod)},
    }
    site.create({"apiVersion": _VERSION, "kind": "Job", "metadata": {"name": name}, "spec": spec})
    if job := site.get(Ref("Job", site.namespace, name), _VERSION):
        return job
    raise CannotObserve(f"the Job {name}", "the drill's namespace", "it has just been deleted")


def wait_for(site: Site, job: JsonObject, trial: Files) -> None:
    """Wait until the watch runs; it needs the claims, as the copy's first pod does. Raises CannotObserve."""
    path, selector = f"/api/v1/namespaces/{site.namespace}/pods", f"clusterspec/pod={job['metadata']['name']}"

    def running() -> list[str]:
        found = site.api.list("the watch of the copy", path, labelSelector=selector)
        return [pod["metadata"]["name"] for pod in found if is_running(_CONTAINER)(pod)]

    if not (names := site.wait(running, bool, "the watch of the copy runs", "volume_mounted")):
        why = f"its pod does not start\n{site.warnings()}"
        raise CannotObserve("the watch of the copy", "the drill's namespace", why.strip())
    site.scratch.discard_volumes()
    site.watches.append(Watched(Place(names[0], _CONTAINER), Ref("StorageClass", "", trial.class_name)))
