"""Estimates the disk space that a restore test needs when the backup does not record its size."""

from clusterspec.check.health.backups.objects import PvcUsers
from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.core.kube.pods import list_pvc_mounts
from clusterspec.core.kube.quantities import parse_quantity
from clusterspec.journeys.restores.model import ContainerRef, RestoreSource
from clusterspec.journeys.restores.site import RestoreNamespace
from clusterspec.probes.outcomes import CannotObserve

_KIB = 2**10
_DISK_USAGE_SCRIPT = 'limit=; command -v timeout >/dev/null && limit="timeout 60"; $limit du -skx "$1"'


def get_pvc_capacity(origin: RestoreSource) -> int:
    """Return the capacity of the source PVC in bytes."""
    pvc = origin.snapshot.get(origin.data.claims[0])
    size = get_mapping(pvc, "spec", "resources", "requests") or get_mapping(pvc, "status", "capacity")
    return int(parse_quantity(size.get("storage")))


def measure_source_files(site: RestoreNamespace, origin: RestoreSource) -> int | None:
    """Return the source's disk usage in bytes, measured in a pod that mounts the whole PVC; None if unavailable."""
    pvc = origin.data.claims[0]
    for pod in origin.snapshot.derived(PvcUsers).pods.get(pvc, ())[:1]:
        spec = get_mapping(origin.snapshot.get(pod), "spec")
        pvc_mounts = list_pvc_mounts({"spec": spec}, pvc.name, "containers")
        for container in get_list(spec, "containers"):
            for mount in get_list(container, "volumeMounts"):
                if mount in pvc_mounts and not (mount.get("subPath") or mount.get("subPathExpr")):
                    place = ContainerRef(pod.name, container["name"])
                    return measure_disk_usage(
                        site.for_namespace(pod.namespace), place, _DISK_USAGE_SCRIPT, mount["mountPath"]
                    )
    return None


def measure_disk_usage(
    site: RestoreNamespace, place: ContainerRef, script: str, *arguments: str
) -> int | None:
    """Run a `du -k` script in a container and return the size in bytes; None on failure."""
    try:
        return int(site.shell(place)(script, *arguments).stdout.partition("\t")[0]) * _KIB
    except CannotObserve, ValueError:
        return None
