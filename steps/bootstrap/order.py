"""The bootstrap starts everything after its dependencies."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import UTC, datetime
from itertools import pairwise

from pytest_bdd import parsers, scenarios, then

from clusterspec.inventory import Planned
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.workloads import restarts
from clusterspec.steps.vocabulary.record import Recorder, existing
from clusterspec.steps.vocabulary.services import NamespacesOf
from clusterspec.steps.wiring import Bootstrap, Phase

scenarios("bootstrap/order.feature")

TICK = 0.05
"""Seconds of tolerance: the end of one unit and the start of the next are measured one after the other."""


@then("no unit started before the units that it needs were ready")
def needs_came_first(bootstrap: Bootstrap, record: Recorder) -> None:
    pairs = [(need, unit) for unit, needs in bootstrap.needs.items() for need in needs]
    assert pairs, "no unit of the plan needs another one"
    assert _too_early(bootstrap, pairs, record) == []


@then(parsers.parse("these units started in order: {units}"))
def started_in_order(bootstrap: Bootstrap, record: Recorder, units: str) -> None:
    assert _too_early(bootstrap, list(pairwise(units.split(", "))), record) == []


@then(parsers.parse("the unit of every application with single sign-on started after {first}"))
def applications_started_after(
    bootstrap: Bootstrap, inventory: Planned, record: Recorder, first: str
) -> None:
    units = record(
        "the units of applications", [unit for unit, needs in bootstrap.needs.items() if first in needs]
    )
    assert len(units) == len(inventory.relying_parties), f"{units} are not those of the relying parties"
    assert _too_early(bootstrap, [(first, unit) for unit in units], record) == []


def _too_early(bootstrap: Bootstrap, pairs: list[tuple[str, str]], record: Recorder) -> list[tuple[str, str]]:
    """Return the pairs of which the second unit started before the first was ready, or did not start at all."""
    phases = {phase.unit: phase for phase in bootstrap.phases}
    waited: Mapping[tuple[str, str], float] = {
        pair: _later(phases.get(pair[0]), phases.get(pair[1])) for pair in pairs
    }
    return [pair for pair, seconds in record("seconds between", waited).items() if seconds < -TICK]


def _later(first: Phase | None, then: Phase | None) -> float:
    if first is None or then is None:
        return float("-inf")
    return round(then.started - first.started - first.seconds, 2)


@then("no pod of Vault, the identity provider or an application lacked a Secret or ConfigMap")
def nothing_was_missing(api: Api, inventory: Planned, namespaces_of: NamespacesOf, record: Recorder) -> None:
    namespaces = _with_pods(api, set(namespaces_of("identity", "vault", *inventory.relying_parties).values()))
    waited = record("what pods lacked", {one: restarts.waited_for(api, one) for one in namespaces})
    assert waited == dict.fromkeys(namespaces, ())


def _with_pods(api: Api, namespaces: set[str]) -> list[str]:
    """The witness: a pod that was never created lacks nothing."""
    empty = namespaces - {pod.namespace for pod in kubernetes.pods(api)}
    assert not empty, f"no pod has started in {', '.join(sorted(empty))}"
    return sorted(namespaces)


@then("no container has restarted, init containers included")
def no_container_restarted(api: Api, record: Recorder) -> None:
    found = record("the containers' restarts", restarts.containers(api))
    assert found
    assert [str(one) for one in found if one.restarts] == []


@then("no pod has failed or had a BackOff event")
def no_pod_failed(api: Api, bootstrap: Bootstrap, record: Recorder) -> None:
    begun = datetime.fromtimestamp(min(phase.started for phase in bootstrap.phases), UTC)
    assert record("BackOff events since the bootstrap began", restarts.backed_off(api, begun)) == ()
    assert [
        str(pod) for pod in existing("pod", record("the pods", kubernetes.pods(api))) if pod.phase == "Failed"
    ] == []
