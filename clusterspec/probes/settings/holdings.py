"""Detect deleted objects and lost settings that no other object's status would reveal.

`clusterspec drift --accept` records a few fields of each object, and later runs report what has disappeared since
then. A record maps field names to comma-separated values. An Ingress with a login has, for example, "routes":
"wiki.example/", "guards": "auth-url" (its annotations) and "guarded": "login at wiki.example/" (their effect, which
any other route may take over). A source IP allowlist is recorded in the same way.
"""

from collections.abc import Iterator, Mapping

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.objects import ref_of
from clusterspec.core.kube.pods import list_pvc_names
from clusterspec.core.kube.routes import ingress_paths
from clusterspec.probes.cluster import snapshots
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.settings.recorded import Settings, flatten_json

DELETED = Rule(
    "Deleted",
    summary="A PVC, CronJob, route, Service or workload in the accepted drift baseline no longer exists.",
    remediation="Revert the change. If it is intended, accept it with `clusterspec drift --accept`.",
    failing="A CronJob was pruned after its folder was removed from Git.",
    harmless="An HTTPRoute publishes all the paths of a deleted Ingress.",
)
VOLUME_REPLACED = Rule(
    "VolumeReplaced",
    summary="A PVC is bound to a different volume than in the accepted drift baseline.",
    remediation="Find the previous PersistentVolume, which may still hold the data. Do not delete either volume.",
    failing="The PVC was deleted and recreated.",
    harmless="The whole cluster was rebuilt.",
)
ROUTE_LOST = Rule(
    "RouteLost",
    summary="A host and path are no longer published by any Ingress or route.",
    remediation="Revert the change. If it is intended, accept it with `clusterspec drift --accept`.",
    failing="An Ingress has lost its rule for `/api`.",
    harmless="Another Ingress has taken over the path.",
)
GUARD_LOST = Rule(
    "GuardLost",
    summary="A path is still published, but its authentication or source restriction was removed.",
    remediation="Revert the change. If it is intended, accept it with `clusterspec drift --accept`.",
    failing="An Ingress has lost its annotation `auth-url`.",
    harmless="The path has moved to a route that demands a login too.",
)
CLAIM_LEFT = Rule(
    "ClaimLeft",
    summary="A workload no longer mounts one of its PVCs.",
    remediation="Revert the change. If it is intended, accept it with `clusterspec drift --accept`.",
    failing="A chart upgrade disabled persistence.",
    harmless="The PVC is mounted at another path.",
)
TOLERATION_LOST = Rule(
    "TolerationLost",
    summary="A DaemonSet no longer tolerates a taint.",
    remediation="Revert the change. If it is intended, accept it with `clusterspec drift --accept`.",
    failing="The log collector has lost its toleration of control-plane nodes.",
    harmless="The DaemonSet tolerates every taint now.",
)
ADDRESS_CHANGED = Rule(
    "AddressChanged",
    summary="A LoadBalancer Service no longer has one of its previous addresses or ports.",
    remediation="Revert the change. If it is intended, accept it with `clusterspec drift --accept`.",
    failing="The Service was recreated and got the next address in the pool.",
    harmless="The Service has an additional port.",
)


TRACKED_OBJECTS_KEY = "the objects"
"""The name under which this module's data is stored in the file of accepted settings."""
GUARDED, GUARDED_BY = "guarded", "guarded by"
"""Keys that `websites.baseline` adds to a route: each restriction ("login at HOST/PATH"), and what enforces it."""
NOT_LISTED = "(not listed)"
"""A placeholder object whose "kinds" key lists the kinds that the user may not list."""
_KINDS = ("PersistentVolumeClaim", "CronJob", "Ingress", "Deployment", "StatefulSet", "DaemonSet", "Service")
_GUARD_ANNOTATIONS = {
    "auth-url",
    "auth-type",
    "auth-tls-secret",
    "whitelist-source-range",
    "allowlist-source-range",
}
"""Ingress annotations that restrict access."""
_ANY_TAINT = "(any)"  # a toleration without a key, which covers every taint
_RULE_AND_MESSAGE_BY_FIELD = {
    "volume": (
        VOLUME_REPLACED,
        "the PVC was recreated with a new volume; its data was on the previous volume",
    ),
    "routes": (ROUTE_LOST, "no Ingress or route has {} any longer"),
    "guards": (GUARD_LOST, "the annotation {}, which restricted access, was removed"),
    "claims": (CLAIM_LEFT, "the workload no longer mounts PVC {}, which holds its data"),
    "tolerated": (
        TOLERATION_LOST,
        "the DaemonSet no longer tolerates the taint {}, so it does not run on those nodes",
    ),
    "addresses": (ADDRESS_CHANGED, "clients no longer reach the Service at {}"),
}


def read_tracked_objects(api: Api) -> Settings:
    """Return the tracked fields of PVCs, CronJobs, Ingresses, Services and workloads without `ownerReferences`."""
    objects = snapshots.take_snapshot(api, "Namespace", *_KINDS)
    cluster_uid = get_mapping(objects.get(Ref("Namespace", "", "kube-system")), "metadata").get("uid", "")
    items = (item for kind in _KINDS for item in objects.all(kind))
    return {
        str(ref_of(item)): _extract_tracked_fields(item, cluster_uid)
        for item in items
        if not get_list(item, "metadata", "ownerReferences")
    }


def _extract_tracked_fields(item: JsonObject, cluster_uid: str) -> dict[str, str]:
    spec = get_mapping(item, "spec")
    if volume := spec.get("volumeName"):
        return {"volume": volume, "cluster": cluster_uid}
    if item["kind"] == "Service":
        addresses = [
            f"{ingress.get('ip') or ingress.get('hostname')}:{port['port']}/{port.get('protocol', 'TCP')}"
            for ingress in get_list(item, "status", "loadBalancer", "ingress")
            for port in get_list(spec, "ports")
        ]
        return {**flatten_json({"addresses": addresses}), "cluster": cluster_uid}
    routes = [
        (entry.host or "*") + (entry.path.rstrip("/") or "/")
        for entry in ingress_paths(item)
        if "/acme-challenge/" not in entry.path
    ]
    annotations = get_mapping(item, "metadata", "annotations")
    guards = [
        name
        for key in annotations
        if annotations[key] and (name := key.rpartition("/")[2]) in _GUARD_ANNOTATIONS
    ]
    pod = get_mapping(get_mapping(spec, "jobTemplate", "spec") or spec, "template", "spec")
    tracked_fields = {
        "routes": routes,
        "guards": guards,
        "claims": _list_mounted_pvcs(pod),
        "schedule": spec.get("schedule"),
    }
    if item["kind"] == "DaemonSet":
        tracked_fields["tolerated"] = [
            toleration.get("key") or _ANY_TAINT for toleration in get_list(pod, "tolerations")
        ]
    return flatten_json(tracked_fields)


def _list_mounted_pvcs(pod: JsonObject) -> list[str]:
    mounted = {
        mount["name"]
        for container in get_list(pod, "containers")
        for mount in get_list(container, "volumeMounts")
    }
    return list_pvc_names(
        {"volumes": [volume for volume in get_list(pod, "volumes") if volume["name"] in mounted]}
    )


def _split_values(tracked_fields: Mapping[str, str], key: str) -> list[str]:
    return [*filter(None, tracked_fields.get(key, "").split(", "))]


def _has_moved(old: Mapping[str, str], current_routes: set[str], current_guards: set[str]) -> bool:
    """Whether other objects publish all of a route's paths, as after a move from Ingress to HTTPRoute."""
    routes = _split_values(old, "routes")
    # Files written by earlier releases have only the annotation names ("guards"), and no `GUARDED` key.
    guarded_routes = {guard.partition(" at ")[2] for guard in current_guards}
    is_guarded = GUARDED in old or "guards" not in old or guarded_routes.issuperset(routes)
    return bool(routes) and current_routes.issuperset(routes) and is_guarded


def find_losses(accepted: Settings, present: Settings) -> list[Finding]:
    """Return findings for accepted objects that were deleted or have lost a tracked value.

    Changed volumes and addresses are ignored if the cluster was rebuilt. Raises CannotObserve if the kind of an
    accepted object could not be listed.
    """
    accepted_kinds = {name.partition(" ")[0] for name in accepted}
    if unlisted := accepted_kinds.intersection(_split_values(present.get(NOT_LISTED, {}), "kinds")):
        reason = "the user may not list this kind"
        raise CannotObserve(f"every {min(unlisted)}", "the operator's workstation", reason)
    guards = {guard for values in present.values() for guard in _split_values(values, GUARDED)}
    routes = {route for values in present.values() for route in _split_values(values, "routes")}
    findings: list[Finding] = []
    for name, old in sorted(accepted.items()):
        if name == NOT_LISTED:
            continue
        new = present.get(name)
        lost_guards = _find_lost_guards(old, routes, guards)
        # If a guard annotation was removed, `_find_lost_values` reports that cause instead.
        has_lost_annotation = new and {*_split_values(old, "guards")} - {*_split_values(new, "guards")}
        if lost_guards and not has_lost_annotation:
            evidence = (
                [f"access was previously restricted by: {old[GUARDED_BY]}"] if GUARDED_BY in old else []
            )
            message = f"the route no longer requires the {lost_guards}"
            findings.append(_report_loss(GUARD_LOST, name, message, *evidence))
        elif new is None and not _has_moved(old, routes, guards):
            evidence = [f"its {key}: {value}" for key, value in old.items() if key != "cluster"]
            findings.append(_report_loss(DELETED, name, "it no longer exists", *evidence))
        if new is not None and old.get("cluster") == new.get("cluster"):  # the UID changes with a rebuild
            findings += _find_lost_values(name, old, new, routes)
    return findings


def _find_lost_guards(old: Mapping[str, str], current_routes: set[str], current_guards: set[str]) -> str:
    """Return the access restrictions that were removed from paths that are still published."""
    lost = (guard for guard in _split_values(old, GUARDED) if guard not in current_guards)
    return ", ".join(guard for guard in lost if guard.partition(" at ")[2] in current_routes)


def _find_lost_values(
    name: str, old: Mapping[str, str], new: Mapping[str, str], current_routes: set[str]
) -> Iterator[Finding]:
    for key, (rule, template) in _RULE_AND_MESSAGE_BY_FIELD.items():
        # A route may move to another Ingress.
        remaining = current_routes if key == "routes" else _split_values(new, key)
        lost = ", ".join(value for value in _split_values(old, key) if value not in remaining)
        if not lost or _ANY_TAINT in remaining:
            continue
        fix = "Restore it."
        if key == "volume":  # the new volume may have data of its own by now
            fix = f"Find the previous volume {lost}, and do not delete either volume."
        change = f"{key}: {old[key]} → {new.get(key, '(none)')}"
        yield _report_loss(rule, name, template.format(lost), change, fix=fix)


def _report_loss(rule: Rule, name: str, message: str, *evidence: str, fix: str = "Restore it.") -> Finding:
    advice = f"{fix} If the change is intended, run: clusterspec drift --accept '{name}'"
    return Finding.of(rule, Ref.read(name), message, *evidence, remediation=advice)
