"""Record the baseline of published hosts: routes, access controls per path, and internal hosts."""

from __future__ import annotations

from collections import defaultdict

from clusterspec.findings.ref import Ref
from clusterspec.health.ingress import hosts
from clusterspec.jsonobjects import parts
from clusterspec.kube.fields import place
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.settings import holdings
from clusterspec.probes.settings.recorded import Settings, flat
from clusterspec.probes.web import routes

_BACKUPS = {
    "volsync.backube": {"ReplicationSource": "replicationsources"},
    "postgresql.cnpg.io": {"ScheduledBackup": "scheduledbackups"},
    "velero.io": {"Schedule": "schedules"},
    "k8up.io": {"Schedule": "schedules"},
}
"""Backup schedules. As with CronJobs, nothing fails when one is deleted, so the baseline tracks them."""


def held(api: Api) -> Settings:
    """Return the cluster's baseline, extended with routes and backup schedules. Raises CannotObserve."""
    found = routes.routing(api, {**routes.PLURALS, **_BACKUPS})
    kept = {name: dict(values) for name, values in holdings.held(api).items()}
    watched = {*hosts.ROUTE_KINDS, *(kind for kinds in _BACKUPS.values() for kind in kinds)} - {"Ingress"}
    for item in found.items:
        if item["kind"] in watched and not parts(item, "metadata", "ownerReferences"):
            kept[str(Ref(item["kind"], *place(item)))] = {}
    by_route = defaultdict[str, defaultdict[str, set[str]]](lambda: defaultdict(set))
    for host in hosts.of_objects(found.items).values():
        for path in host.served:
            own, where = by_route[str(path.route)], f"{host.name}{path.value.rstrip('/') or '/'}"
            if path.route.kind != "Ingress":
                own["routes"].add(where)
            own[holdings.GUARDED].update(f"{guard.demands} at {where}" for guard in path.guards)
            own[holdings.GUARDED].update([f"private network at {where}"] if host.internal else [])
            own[holdings.GUARDED_BY].update(map(str, path.guards))
    for route in by_route.keys() & kept.keys():
        kept[route] |= flat({key: list(values) for key, values in by_route[route].items()})
    return {**kept, holdings.NOT_LISTED: flat({"kinds": list(found.forbidden)})} if found.forbidden else kept
