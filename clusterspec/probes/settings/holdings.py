"""The objects whose loss no other object would show."""

from __future__ import annotations

from clusterspec.probes.cluster.listing import Listing, called
from clusterspec.probes.findings import Finding
from clusterspec.probes.jsonobjects import JsonObject, part, parts
from clusterspec.probes.settings.recorded import Settings, flat

HOLDINGS = "the objects"
"""Their name among the sources of accepted settings."""
_KINDS = ("PersistentVolumeClaim", "CronJob", "Ingress", "Deployment", "StatefulSet", "DaemonSet")


def held(listing: Listing) -> Settings:
    """Return the claims, CronJobs, Ingresses and workloads, without those that come and go with an owner."""
    cluster = part(listing.get("Namespace", "", "kube-system") or {}, "metadata").get("uid", "")
    items = (item for kind in _KINDS for item in listing.all(kind))
    return {
        called(item): _kept(item, cluster) for item in items if not parts(item, "metadata", "ownerReferences")
    }


def _kept(item: JsonObject, cluster: str) -> dict[str, str]:
    spec = part(item, "spec")
    if volume := spec.get("volumeName"):
        return {"volume": volume, "cluster": cluster}
    hosts = [rule["host"] for rule in parts(spec, "rules") if rule.get("host")]
    return flat({"hosts": hosts, "schedule": spec.get("schedule")})


def losses(accepted: Settings, present: Settings) -> list[Finding]:
    """Return the objects that are gone, and the claims that have another volume, unless the cluster was rebuilt."""
    found: list[Finding] = []
    for name, old in sorted(accepted.items()):
        advice = f"Restore it. If this is wanted: clusterspec drift --accept '{name}'"
        new = present.get(name)
        if new is None:
            had = tuple(f"its {key}: {value}" for key, value in old.items() if key != "cluster")
            found.append(Finding(name, "Deleted", "it no longer exists", advice, had))
        elif old.get("cluster") == new.get("cluster") and old.get("volume") != new.get("volume"):
            change = f"volume: {old.get('volume')} → {new.get('volume')}"
            message = "the claim was recreated with a new volume; its data were in the former one"
            found.append(Finding(name, "VolumeReplaced", message, advice, (change,)))
    return found
