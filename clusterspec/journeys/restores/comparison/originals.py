"""Reads production data through a running container, because a restore test never mounts the production PVC."""

import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import PurePosixPath
from typing import NamedTuple

from clusterspec.check.health.fields import is_alive, is_ready
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.journeys.restores.comparison import starts
from clusterspec.journeys.restores.comparison.starts import BackupStart
from clusterspec.journeys.restores.drill import RestoreTest
from clusterspec.journeys.restores.model import CannotDrill, ContainerRef, RestoredBackup
from clusterspec.journeys.restores.site import EXIT_PROGRAM_MISSING, RestoreNamespace, Shell, is_running
from clusterspec.probes.outcomes import CannotObserve

_NO_SHELL = "executable file not found"


@dataclass(frozen=True, slots=True)
class Mount:
    """A PVC's mount at `path` in a container.

    Attributes:
        folder: The mounted directory of the PVC (the subPath), starting with "/".
        hidden: Other mount points below `path`, which hide the PVC's files there.

    """

    path: str
    folder: str = "/"
    hidden: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class ProductionContainer:
    """A container with the production data. `start` is the backup's start time on this container's clock."""

    namespace: str
    pod: str
    mounts: tuple[Mount, ...]
    start: BackupStart
    shell: Shell = field(repr=False)

    def __str__(self) -> str:
        return f"the pod {self.namespace}/{self.pod}"


def compare_with_production[T](
    drill: RestoreTest, compare: Callable[[ProductionContainer], T], container: str = ""
) -> T:
    """Find the production container for the last restored backup, and call `compare` with it.

    The call is retried once, in case the pod was replaced. If several containers mount the data, the one named
    `container` is preferred.

    Raises:
        CannotDrill: no running container with a shell has the data.
        CannotObserve: the data cannot be read.

    """
    with drill.watched():
        deadline = time.monotonic() + drill.site.inventory.timeouts["restored"].within
        try:
            return compare(_find_original(drill.site, drill.copy, container))
        except CannotObserve:
            # After a timeout, a second attempt would only repeat the load on production.
            if time.monotonic() >= deadline:
                raise
        return compare(_find_original(drill.site, drill.copy, container))


class _Candidate(NamedTuple):
    container: ContainerRef
    mounts: tuple[Mount, ...]
    is_ready: bool


def _find_original(site: RestoreNamespace, copy: RestoredBackup, preferred: str) -> ProductionContainer:
    data, start = copy.origin.data, starts.find_backup_start(copy)
    namespace = data.ref.namespace

    def list_candidates() -> list[_Candidate]:
        pods = site.api.list(f"the pods that mount {data.ref}", f"/api/v1/namespaces/{namespace}/pods")
        return [candidate for pod in pods for candidate in _find_mounting_containers(pod, copy)]

    def is_any_ready(candidates: list[_Candidate]) -> bool:
        return any(candidate.is_ready for candidate in candidates)

    def rank(candidate: _Candidate) -> tuple[bool, bool]:
        mounts_whole_pvc = any(mount.folder == "/" for mount in candidate.mounts)
        return candidate.container.container != preferred, not mounts_whole_pvc

    # During a rollout, a workload may briefly have no pod.
    candidates = list_candidates()
    if not is_any_ready(candidates) and (candidates or _has_desired_replicas(copy)):
        candidates = site.wait(list_candidates, is_any_ready, "the original is ready", "pod_ready")
        if not is_any_ready(candidates):
            raise CannotObserve(f"the original of {data.ref}", "its pod", "none is ready")
    for container, mounts, ready in sorted(candidates, key=rank):
        shell, now = site.for_namespace(namespace).shell(container), int(time.time())
        if ready and (container_time := _read_clock(shell)):
            local_start = start.earlier(now - container_time)
            return ProductionContainer(namespace, container.pod, mounts, local_start, shell)
    reason = "no container that mounts the PVC has a shell and `date`" if candidates else "no pod mounts it"
    raise CannotDrill(f"{data.ref} cannot be compared with its copy: {reason}")


def _has_desired_replicas(copy: RestoredBackup) -> bool:
    workload_specs = (
        get_mapping(copy.origin.snapshot.get(workload), "spec") for workload in copy.origin.applications
    )
    return any(spec.get("replicas", 1) for spec in workload_specs)


def _read_clock(shell: Shell) -> int:
    try:
        process = shell("date +%s")
    except CannotObserve as error:
        if _NO_SHELL in error.because:
            return 0
        raise
    if process.returncode == EXIT_PROGRAM_MISSING or not process.stdout.strip().isdigit():
        return 0
    return int(process.stdout)


def _is_application_pod(pod: JsonObject) -> bool:
    """Return whether a pod is a live application pod.

    Job pods do not count, because a backup Job may mount a temporary copy of a file over the real file.
    """
    owners = get_list(pod, "metadata", "ownerReferences")
    return is_alive(pod) and all(owner.get("kind") != "Job" for owner in owners)


def _find_mounting_containers(pod: JsonObject, copy: RestoredBackup) -> Iterator[_Candidate]:
    if not _is_application_pod(pod):
        return
    data = copy.origin.data
    primary = get_mapping(copy.origin.snapshot.get(data.ref), "status").get("currentPrimary")
    if primary not in {None, pod["metadata"]["name"]}:
        return
    pvc_names = {pvc.name for pvc in data.claims}
    volumes = {
        volume["name"]
        for volume in get_list(pod, "spec", "volumes")
        if get_mapping(volume, "persistentVolumeClaim").get("claimName") in pvc_names
    }
    for container in get_list(pod, "spec", "containers"):
        volume_mounts = get_list(container, "volumeMounts")
        paths = [PurePosixPath(mount["mountPath"]) for mount in volume_mounts]
        pvc_mounts = [
            Mount(
                str(path),
                str(PurePosixPath("/", mount.get("subPath", ""))),
                tuple(str(other) for other in paths if path in other.parents),
            )
            for mount, path in zip(volume_mounts, paths, strict=True)
            if mount["name"] in volumes and not mount.get("subPathExpr")
        ]
        if pvc_mounts:
            root_mounts = [mount for mount in pvc_mounts if mount.folder == "/"]
            ref = ContainerRef(pod["metadata"]["name"], container["name"])
            ready = is_ready(pod) and is_running(ref.container)(pod)
            yield _Candidate(ref, tuple(root_mounts[:1] or pvc_mounts), ready)
