"""Adds routes, their access controls and backup schedules to the cluster's baseline.

The baseline lists the objects and settings that a cluster has, so that a later run can report what has disappeared.
`probes.settings.holdings` provides the general part.
"""

from collections import defaultdict

from clusterspec.check.health.ingress import hosts
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_list
from clusterspec.core.kube.fields import namespace_and_name
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.settings import holdings
from clusterspec.probes.settings.recorded import Settings, flatten_json
from clusterspec.probes.web import routes

_BACKUPS = {
    "volsync.backube": {"ReplicationSource": "replicationsources"},
    "postgresql.cnpg.io": {"ScheduledBackup": "scheduledbackups"},
    "velero.io": {"Schedule": "schedules"},
    "k8up.io": {"Schedule": "schedules"},
}
"""Backup schedules. As with CronJobs, nothing fails when one is deleted, so the baseline tracks them."""


def read_current_settings(api: Api) -> Settings:
    """Return the cluster's baseline, extended with routes and backup schedules. Raises CannotObserve."""
    routing = routes.read_routing(api, {**routes.PLURALS, **_BACKUPS})
    baseline = {name: dict(values) for name, values in holdings.read_tracked_objects(api).items()}
    backup_kinds = {kind for kinds in _BACKUPS.values() for kind in kinds}
    tracked_kinds = {*hosts.ROUTE_KINDS, *backup_kinds} - {"Ingress"}
    for item in routing.items:
        if item["kind"] in tracked_kinds and not get_list(item, "metadata", "ownerReferences"):
            baseline[str(Ref(item["kind"], *namespace_and_name(item)))] = {}
    by_route = defaultdict[str, defaultdict[str, set[str]]](lambda: defaultdict(set))
    for host in hosts.find_hosts_in_objects(routing.items).values():
        for path in host.served:
            route_settings = by_route[str(path.route)]
            location = f"{host.name}{path.value.rstrip('/') or '/'}"
            if path.route.kind != "Ingress":
                route_settings["routes"].add(location)
            route_settings[holdings.GUARDED].update(f"{guard.demands} at {location}" for guard in path.guards)
            if host.internal:
                route_settings[holdings.GUARDED].add(f"private network at {location}")
            route_settings[holdings.GUARDED_BY].update(map(str, path.guards))
    for route in by_route.keys() & baseline.keys():
        baseline[route] |= flatten_json({key: list(values) for key, values in by_route[route].items()})
    if routing.forbidden:
        return {**baseline, holdings.NOT_LISTED: flatten_json({"kinds": list(routing.forbidden)})}
    return baseline
