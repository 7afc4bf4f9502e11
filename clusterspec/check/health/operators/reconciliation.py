"""Finds objects that are not reconciled: unobserved changes, late renewals and unaccepted routes."""

import re
from collections.abc import Iterator

from clusterspec.check.health.fields import WORKLOAD_KINDS, PodIndex, get_creation_time
from clusterspec.check.health.references import messages
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.conditions import list_conditions
from clusterspec.core.text import join_with_and

NOT_RECONCILED = Rule(
    "NotReconciled",
    summary="No controller has reconciled an object or its latest change.",
    remediation="Check that its controller runs, and read its log.",
    failing="A Kustomization of generation 2 has had `observedGeneration: 1` for an hour.",
    harmless="The object was changed five seconds ago.",
    check="conditions",
    grace=90,
    former_reasons=("NeverReconciled",),
)
RENEWAL_OVERDUE = Rule(
    "RenewalOverdue",
    summary="A certificate is past its renewal time.",
    remediation="Check that its controller runs, and read its log.",
    failing="The `renewalTime` of a Certificate was a day ago.",
    harmless="Its `renewalTime` is tomorrow.",
    check="conditions",
    grace=90,
)
ROUTE_NOT_ACCEPTED = Rule(
    "RouteNotAccepted",
    summary="A route has no status for one of its parent Gateways.",
    remediation="Check that a controller is running for the Gateway's GatewayClass.",
    failing="An HTTPRoute created an hour ago has no status.",
    harmless="The file has only manifests, so nothing in it has a status.",
    check="conditions",
    grace=90,
)

_GATEWAY_API = "gateway.networking.k8s.io"


def find_unreconciled(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    """Yield a finding if an object's controller is late in reconciling it."""
    return iter(
        [*_check_observed_generation(snapshot, ref)]
        or [*_check_renewal(snapshot, ref)]
        or [*_check_route_status(snapshot, ref)]
        or [*_check_snapshot_status(snapshot, ref)]
    )


def _list_managed_fields(item: JsonObject, *, of_subresource: bool) -> list[JsonObject]:
    managed_fields = filter_mappings(item["metadata"].get("managedFields"))
    return [write for write in managed_fields if bool(write.get("subresource")) == of_subresource]


def _find_latest_time(writes: list[JsonObject]) -> str:
    return max((str(write.get("time") or "") for write in writes), default="")


def get_spec_write_time(item: JsonObject) -> str:
    """Return when the spec of an object was last written; "" if the snapshot does not say."""
    writes = _list_managed_fields(item, of_subresource=False)
    return _find_latest_time(
        [write for write in writes if any(name.startswith("spec.") for name in write.get("fields", ()))]
    )


def get_status_write_time(item: JsonObject) -> str:
    """Return when the status of an object last changed; "" if the snapshot does not say."""
    return _find_latest_time(_list_managed_fields(item, of_subresource=True))


def _get_status_writer(item: JsonObject) -> str:
    writes = [
        write for write in _list_managed_fields(item, of_subresource=True) if write["subresource"] == "status"
    ]
    return str(max(writes, key=lambda write: str(write.get("time") or "")).get("manager")) if writes else ""


def controllers_of(snapshot: Snapshot, ref: Ref) -> list[Ref]:
    """Return the workloads whose RBAC permissions suggest that they control an object."""
    if ref.kind in WORKLOAD_KINDS:
        # Operators may write the status of workloads too, but none of them is its controller.
        return [*snapshot.derived(PodIndex).labelled("kube-system", {"component": "kube-controller-manager"})]
    item = snapshot.get(ref)
    group, kind = str(item.get("apiVersion")).rpartition("/")[0], item["kind"].lower()
    plural = f"{kind}es" if kind.endswith("s") else re.sub(r"(?<![aeiou])ys$", "ies", f"{kind}s")
    authorized_workloads = [
        *dict.fromkeys(messages.find_controllers_by_permission(snapshot, group, f"{plural}/status", "update"))
    ]
    # All controllers of Flux share one role.
    writer = _get_status_writer(item)
    return [workload for workload in authorized_workloads if workload.name == writer] or authorized_workloads


def describe_controller(snapshot: Snapshot, ref: Ref) -> str:
    """Return a message suffix that names an object's controller; "" if it is unknown."""
    item = snapshot.get(ref)
    if name := mapping_or_empty(item, "spec").get("controllerName"):
        return f"; it names the controller {name}"
    workloads = controllers_of(snapshot, ref)
    name = str(workloads[0]) if len(workloads) == 1 else _get_status_writer(item)
    return f"; its controller is {name}" if name else ""


def advise_on_controller(snapshot: Snapshot, ref: Ref) -> str:
    """Return the advice for an object that waits for its controller."""
    workloads = controllers_of(snapshot, ref)
    if len(workloads) == 1:
        return f"`{workloads[0].kubectl('logs')}`"
    return "Check that its controller runs: `kubectl get pods --all-namespaces`"


def _check_observed_generation(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    item = snapshot.get(ref)
    observed = mapping_or_empty(item, "status").get("observedGeneration")
    generation = item["metadata"].get("generation", 0)
    changed = _find_latest_time(_list_managed_fields(item, of_subresource=False)) or (
        get_creation_time(item) if generation == 1 else ""
    )
    if not (isinstance(observed, int) and observed < generation and changed):
        return
    # Scaling records no timestamp, so report a workload only if its controller has written no status since the last
    # recorded change.
    if ref.kind in WORKLOAD_KINDS and get_status_write_time(item) > changed:
        return
    # Flux's CRDs default observedGeneration to -1. An OCI HelmRepository keeps that value permanently.
    awaits_first_status = observed == -1 and mapping_or_empty(item, "spec").get("type") != "oci"
    if list_conditions(item) or ref.kind in WORKLOAD_KINDS or awaits_first_status:
        yield Finding.of(
            NOT_RECONCILED,
            ref,
            f"no controller has reconciled generation {generation}, written at {changed}",
            remediation=advise_on_controller(snapshot, ref),
            because=controllers_of(snapshot, ref),
            # A workload's existing pods keep serving.
            latent=ref.kind in WORKLOAD_KINDS,
            young=snapshot.age(changed) < NOT_RECONCILED.grace,
            since=changed,
        )


def _check_renewal(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    status = mapping_or_empty(snapshot.get(ref), "status")
    due = str(status.get("renewalTime") or "")
    if due and snapshot.age(due) > 0:
        yield Finding.of(
            RENEWAL_OVERDUE,
            ref,
            f"it was due for renewal at {due}, and is valid until {status.get('notAfter')}",
            remediation=advise_on_controller(snapshot, ref),
            because=(*snapshot.derived(PodIndex).owned.get(ref, ()), *controllers_of(snapshot, ref)),
            young=snapshot.age(due) < RENEWAL_OVERDUE.grace,
            since=due,
        )


def _has_statuses(snapshot: Snapshot) -> bool:
    return any(mapping_or_empty(item, "status") for item in snapshot.objects.values())


def _check_snapshot_status(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    """Report a VolumeSnapshot without a status. Many clusters have its CRD, but no snapshot controller."""
    item = snapshot.get(ref)
    if ref.kind != "VolumeSnapshot" or mapping_or_empty(item, "status"):
        return
    if (since := get_creation_time(item)) and snapshot.derived(_has_statuses):
        yield Finding.of(
            NOT_RECONCILED,
            ref,
            f"it has had no status since its creation at {since}, so no snapshot was taken",
            remediation="Check that the snapshot controller is installed and runs: `kubectl get pods --all-namespaces`",
            because=controllers_of(snapshot, ref),
            young=snapshot.age(since) < NOT_RECONCILED.grace,
            since=since,
        )


def _check_route_status(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    """Report a route that has no status entry for one of its parent Gateways."""
    item = snapshot.get(ref)
    is_route = str(item.get("apiVersion")).startswith(f"{_GATEWAY_API}/") and ref.kind.endswith("Route")
    # A manifest that was never applied has neither a creation time nor a status.
    if not (is_route and get_creation_time(item) and snapshot.derived(_has_statuses)):
        return
    reported_gateways = {
        _resolve_parent_gateway(ref, mapping_or_empty(parent, "parentRef"))
        for parent in filter_mappings(mapping_or_empty(item, "status").get("parents"))
    }
    parent_gateways = (
        _resolve_parent_gateway(ref, parent)
        for parent in filter_mappings(mapping_or_empty(item, "spec").get("parentRefs"))
    )
    if missing_gateways := [
        gateway for gateway in dict.fromkeys(parent_gateways) if gateway and gateway not in reported_gateways
    ]:
        since = get_spec_write_time(item) or get_creation_time(item)
        yield Finding.of(
            ROUTE_NOT_ACCEPTED,
            ref,
            f"no controller has accepted or rejected this route for {join_with_and([*map(str, missing_gateways)])}",
            remediation="Check that a controller is running for the Gateway's GatewayClass: "
            f"`{missing_gateways[0].kubectl('describe')}`",
            because=missing_gateways,
            young=snapshot.age(since) < ROUTE_NOT_ACCEPTED.grace,
            since=since,
        )


def _resolve_parent_gateway(route: Ref, parent: JsonObject) -> Ref | None:
    """Return the Gateway that a parentRef names; None for other parents, such as a Service in a mesh."""
    if parent.get("kind", "Gateway") != "Gateway" or parent.get("group", _GATEWAY_API) != _GATEWAY_API:
        return None
    return Ref("Gateway", str(parent.get("namespace") or route.namespace), str(parent.get("name")))
