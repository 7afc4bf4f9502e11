"""Estimates the disk space that a restore test needs when the backup does not record its size.

The estimate comes from the source PVC, which is the live volume that was backed up. An `Origin` describes that
PVC and its backup, a `Site` gives access to the cluster, and a `Place` identifies a container in a pod.
"""

from __future__ import annotations

from clusterspec.drills.model import Origin, Place
from clusterspec.drills.site import Site
from clusterspec.health.backups.objects import Users
from clusterspec.jsonobjects import part, parts
from clusterspec.kube.quantities import quantity
from clusterspec.probes.outcomes import CannotObserve

_KIB = 2**10
_DISK_USAGE_SCRIPT = 'limit=; command -v timeout >/dev/null && limit="timeout 60"; $limit du -skx "$1"'


def get_pvc_capacity(origin: Origin) -> int:
    """Return the capacity of the source PVC in bytes."""
    pvc = origin.snapshot.get(origin.data.claims[0])
    size = part(pvc, "spec", "resources", "requests") or part(pvc, "status", "capacity")
    return int(quantity(size.get("storage")))


def measure_source_files(site: Site, origin: Origin) -> int | None:
    """Return the source's disk usage in bytes, measured in a pod that mounts the whole PVC; None if unavailable."""
    pvc = origin.data.claims[0]
    for pod in origin.snapshot.derived(Users).pods.get(pvc, ())[:1]:
        spec = part(origin.snapshot.get(pod), "spec")
        volumes = {
            volume["name"]
            for volume in parts(spec, "volumes")
            if part(volume, "persistentVolumeClaim").get("claimName") == pvc.name
        }
        for container in parts(spec, "containers"):
            for mount in parts(container, "volumeMounts"):
                if mount["name"] in volumes and not (mount.get("subPath") or mount.get("subPathExpr")):
                    place = Place(pod.name, container["name"])
                    return measure_disk_usage(
                        site.for_namespace(pod.namespace), place, _DISK_USAGE_SCRIPT, mount["mountPath"]
                    )
    return None


def measure_disk_usage(site: Site, place: Place, script: str, *arguments: str) -> int | None:
    """Run a `du -k` script in a container and return the size in bytes; None on failure."""
    try:
        return int(site.shell(place)(script, *arguments).stdout.partition("\t")[0]) * _KIB
    except (CannotObserve, ValueError):
        return None
