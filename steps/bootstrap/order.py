"""Steps that check that the bootstrap started every component after its dependencies were ready."""

from collections.abc import Mapping
from datetime import UTC, datetime
from itertools import pairwise

from pytest_bdd import parsers, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.bootstrap import START_NOT_CLEAN, UNIT_OUT_OF_ORDER
from clusterspec.journeys.rules.shared import NONE_EXISTS, WORKLOAD_INCOMPLETE
from clusterspec.journeys.shared.bootstraps import BOOTSTRAP
from clusterspec.journeys.shared.record import Recorder, require_any
from clusterspec.journeys.shared.services import NamespacesOf
from clusterspec.journeys.subjects import first_name_ref, first_object_ref
from clusterspec.journeys.wiring import Bootstrap, Phase
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api, Pod
from clusterspec.probes.workloads import restarts
from clusterspec.target.inventory import Inventory

scenarios("bootstrap/order.feature")

TOLERANCE_SECONDS = 0.05
"""Seconds of tolerance: the end of one unit and the start of the next are measured one after the other."""


@then("no unit started before the units that it needs were ready")
def needs_came_first(bootstrap: Bootstrap, record: Recorder) -> None:
    pairs = [(need, unit) for unit, needs in bootstrap.needs.items() for need in needs]
    with blaming(UNIT_OUT_OF_ORDER, BOOTSTRAP):
        assert pairs, "the bootstrap plan has no dependencies between units"
    with blaming(UNIT_OUT_OF_ORDER, _get_first_unit(early := _find_early_starts(bootstrap, pairs, record))):
        assert early == [], _describe_early_starts(early)


@then(parsers.parse("these units started in order: {units}"))
def started_in_order(bootstrap: Bootstrap, record: Recorder, units: str) -> None:
    early = _find_early_starts(bootstrap, list(pairwise(units.split(", "))), record)
    with blaming(UNIT_OUT_OF_ORDER, _get_first_unit(early)):
        assert early == [], _describe_early_starts(early)


@then(parsers.parse("the unit of every application with single sign-on started after {earlier}"))
def applications_started_after(
    bootstrap: Bootstrap, inventory: Inventory, record: Recorder, earlier: str
) -> None:
    units = record(
        "the units of applications", [unit for unit, needs in bootstrap.needs.items() if earlier in needs]
    )
    with blaming(UNIT_OUT_OF_ORDER, Ref("Unit", "", earlier)):
        assert len(units) == len(inventory.relying_parties), (
            f"the units that depend on {earlier} are {format_value(units)}; expected one for each of "
            f"the {len(inventory.relying_parties)} relying parties"
        )
    with blaming(
        UNIT_OUT_OF_ORDER,
        _get_first_unit(early := _find_early_starts(bootstrap, [(earlier, unit) for unit in units], record)),
    ):
        assert early == [], _describe_early_starts(early)


def _find_early_starts(
    bootstrap: Bootstrap, pairs: list[tuple[str, str]], record: Recorder
) -> list[tuple[str, str]]:
    """Return the (dependency, unit) pairs in which the unit started too early, or one of the two never ran."""
    phases = {phase.unit: phase for phase in bootstrap.phases}
    gap_seconds: Mapping[tuple[str, str], float] = {
        pair: _measure_gap(phases.get(pair[0]), phases.get(pair[1])) for pair in pairs
    }
    return [
        pair
        for pair, seconds in record("seconds between", gap_seconds).items()
        if seconds < -TOLERANCE_SECONDS
    ]


def _describe_early_starts(early: list[tuple[str, str]]) -> str:
    return "; ".join(f"unit {unit} did not start after {dependency} was ready" for dependency, unit in early)


def _get_first_unit(early: list[tuple[str, str]]) -> Ref:
    return next((Ref("Unit", "", unit) for _, unit in early), BOOTSTRAP)


def _measure_gap(earlier: Phase | None, later: Phase | None) -> float:
    if earlier is None or later is None:
        return float("-inf")
    return round(later.started - earlier.started - earlier.seconds, 2)


@then("no pod of Vault, the identity provider or an application lacked a Secret or ConfigMap")
def nothing_was_missing(
    api: Api, inventory: Inventory, namespaces_of: NamespacesOf, record: Recorder
) -> None:
    namespaces = _require_pods(
        api, set(namespaces_of("identity", "vault", *inventory.relying_parties).values())
    )
    waits_by_namespace = record(
        "what pods lacked",
        {namespace: restarts.list_startup_waits(api, namespace) for namespace in namespaces},
    )
    with blaming(
        START_NOT_CLEAN,
        first_name_ref("Namespace", (name for name in waits_by_namespace if waits_by_namespace[name])),
    ):
        assert waits_by_namespace == dict.fromkeys(namespaces, ()), describe_mismatch(
            "pods waited for a Secret or ConfigMap, by namespace",
            waits_by_namespace,
            dict.fromkeys(namespaces, ()),
        )


def _require_pods(api: Api, namespaces: set[str]) -> list[str]:
    """Return the namespaces, and fail if one has no pods: an empty namespace would pass the check trivially."""
    empty = namespaces - {pod.namespace for pod in kubernetes.pods(api)}
    with blaming(WORKLOAD_INCOMPLETE, first_name_ref("Namespace", sorted(empty))):
        assert not empty, f"no pod has started in {', '.join(sorted(empty))}"
    return sorted(namespaces)


@then("no container has restarted, init containers included")
def no_container_restarted(api: Api, record: Recorder) -> None:
    containers = record("the containers' restarts", restarts.list_containers(api))
    with blaming(NONE_EXISTS, Ref("Pod", "", "")):
        assert containers, "there is no container"
    with blaming(
        START_NOT_CLEAN,
        first_name_ref(
            "Pod",
            (f"{container.namespace}/{container.pod}" for container in containers if container.restarts),
        ),
    ):
        assert (restarted := [str(container) for container in containers if container.restarts]) == [], (
            f"containers have restarted: {format_value(restarted)}"
        )


@then("no pod has failed or had a BackOff event")
def no_pod_failed(api: Api, bootstrap: Bootstrap, record: Recorder) -> None:
    start_time = datetime.fromtimestamp(min(phase.started for phase in bootstrap.phases), UTC)
    with blaming(START_NOT_CLEAN, BOOTSTRAP):
        assert (
            events := record(
                "BackOff events since the bootstrap began", restarts.list_backoff_events(api, start_time)
            )
        ) == (), f"pods had BackOff events during the bootstrap: {format_value(events)}"
    with blaming(START_NOT_CLEAN, first_object_ref("Pod", failed := _list_failed_pods(api, record))):
        assert [str(pod) for pod in failed] == [], f"pods have failed: {format_value(failed)}"


def _list_failed_pods(api: Api, record: Recorder) -> list[Pod]:
    return [
        pod for pod in require_any("pod", record("the pods", kubernetes.pods(api))) if pod.phase == "Failed"
    ]
