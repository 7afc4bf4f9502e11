"""Steps that check that the bootstrap is idempotent: running it a second time changes nothing."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.bootstrap import SECOND_BOOTSTRAP_CHANGES, UNIT_NOT_READY
from clusterspec.journeys.rules.shared import TEST_OBJECTS_REMAIN
from clusterspec.journeys.shared.bootstraps import get_failed_unit, list_unit_problems
from clusterspec.journeys.shared.persistent_auth import Layer00
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.subjects import CLUSTER, first_mismatch_ref, first_object_ref
from clusterspec.journeys.wiring import Bootstrap, ListNodeServices, ListTerminating, Provider, Wait
from clusterspec.probes import refusals
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.kubeapi import RUN_ID_LABEL
from clusterspec.probes.cluster.objects import Changes, Object
from clusterspec.probes.describe import describe
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nodes.supervised import NodeService
from clusterspec.probes.pki.certificates import Pair
from clusterspec.probes.waiting import SYSTEM_CLOCK
from clusterspec.target.inventory import Inventory

scenarios("bootstrap/second_run.feature")

CLOCK_TOLERANCE = 5.0
"""Tolerance, in seconds, between two readings of a start time. The init system reports whole seconds."""


@dataclass(frozen=True, slots=True)
class Platform:
    """A snapshot of the platform, excluding test objects.

    `services` is keyed by node name, and `seconds` is the time that it took to query the services of all nodes.
    """

    objects: Mapping[str, Object]
    services: Mapping[str, tuple[NodeService, ...]]
    sealing_pair: Pair | None
    seconds: float = field(default=0.0, repr=False)

    def __str__(self) -> str:
        return f"{len(self.objects)} objects; {describe(self.services)}; {self.sealing_pair or 'no key pair'}"


@given("the state of the platform", target_fixture="before")
def state_of_the_platform(
    api: Api,
    inventory: Inventory,
    services_on: ListNodeServices,
    layer_00_before: Layer00,
    being_removed: ListTerminating,
    eventually: Wait,
    record: Recorder,
) -> Platform:
    with blaming(TEST_OBJECTS_REMAIN, CLUSTER):
        eventually(
            being_removed,
            lambda remaining: not remaining,
            expected="the objects created by earlier scenarios are deleted",
            timeouts="pod_ready",
        )
    return record("the platform", _snapshot_platform(api, inventory, services_on, layer_00_before.pair))


def _snapshot_platform(
    api: Api, inventory: Inventory, services_on: ListNodeServices, pair: Pair | None
) -> Platform:
    start_time = SYSTEM_CLOCK.now()
    services = {node.name: services_on(node.name) for node in inventory.nodes}
    seconds = SYSTEM_CLOCK.now() - start_time
    return Platform(_list_platform_objects(api), services, pair, seconds)


def _list_platform_objects(api: Api) -> Mapping[str, Object]:
    """List all objects except test objects, which can outlive their scenario's namespace for a while."""
    return {
        key: item for key, item in objects.snapshot_objects(api).items() if RUN_ID_LABEL not in item.labels
    }


@when("the platform is bootstrapped again")
def bootstrap_again(provider: Provider) -> None:
    with refusals.suspend_and_reset():
        provider.build()


@then("every bootstrap unit is ready")
def every_unit_is_ready(bootstrap_runs: Sequence[Bootstrap], record: Recorder) -> None:
    second = bootstrap_runs[-1]
    record("the units", sorted((phase.unit, str(phase.outcome)) for phase in second.phases))
    with blaming(UNIT_NOT_READY, get_failed_unit(second)):
        assert (second.from_nothing, list_unit_problems(second)) == (False, []), (
            f"the second bootstrap {'started from scratch' if second.from_nothing else 'failed'}; unit "
            f"problems: {format_value(list_unit_problems(second))}"
        )


@then("no object was created, changed, replaced or deleted")
def no_object_has_changed(before: Platform, api: Api, record: Recorder) -> None:
    after = _list_platform_objects(api)
    changes = record("the objects of the cluster", objects.diff_objects(before.objects, after))
    with blaming(SECOND_BOOTSTRAP_CHANGES, _get_first_changed(changes, {**before.objects, **after})):
        assert changes == Changes(), f"the second bootstrap modified the cluster: {format_value(changes)}"


def _get_first_changed(changes: Changes, objects_by_key: Mapping[str, Object]) -> Ref:
    keys = (*changes.changed, *changes.replaced, *changes.created, *changes.deleted)
    return first_object_ref("Object", (objects_by_key[key] for key in keys if key in objects_by_key))


@then("no system service on a node was restarted")
def no_service_was_restarted(before: Platform, services_on: ListNodeServices, record: Recorder) -> None:
    after = record("the nodes' services", {name: services_on(name) for name in before.services})
    with blaming(SECOND_BOOTSTRAP_CHANGES, first_mismatch_ref("Node", after, before.services)):
        assert after == before.services, describe_mismatch(
            "node services changed during the second bootstrap", after, before.services
        )
    _require_no_restarts(before, after)


def _require_no_restarts(before: Platform, after: Mapping[str, tuple[NodeService, ...]]) -> None:
    restarted = {name: _find_restarted_services(before, name, services) for name, services in after.items()}
    expected: dict[str, list[str]] = {name: [] for name in after}
    with blaming(SECOND_BOOTSTRAP_CHANGES, first_mismatch_ref("Node", restarted, expected)):
        assert restarted == expected, describe_mismatch(
            "the second bootstrap restarted node services", restarted, expected
        )


def _find_restarted_services(before: Platform, node: str, after: tuple[NodeService, ...]) -> list[str]:
    """Return the services of a node with a later start time than before.

    The init system reports a service's age, which is subtracted from the time of the request. A slow response makes
    the start seem earlier, so the duration of the first query is added to the tolerance.
    """
    pairs = zip(before.services[node], after, strict=True)
    return [
        new.name
        for old, new in pairs
        if old.since
        and new.since
        and (new.since - old.since).total_seconds() > CLOCK_TOLERANCE + before.seconds
    ]
