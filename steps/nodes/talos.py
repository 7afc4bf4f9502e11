"""Steps that check that Talos is healthy, matches the inventory and rejects anonymous clients."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import cast

import pytest
from pytest_bdd import scenarios, then, when

from clusterspec.check.health.operators.status_conditions import NODE_UNHEALTHY
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.nodes import (
    API_OPEN,
    EXTENSION_MISSING,
    EXTENSION_UNPLANNED,
    NO_NEW_BOOT,
    NODE_ADDRESS_CHANGED,
    OTHER_VERSION,
    UNMET_CONDITION,
)
from clusterspec.journeys.shared.record import Recorder, no_findings, nothing_found
from clusterspec.journeys.wiring import Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import stale_status
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nodes import boots, talos_api, talos_health
from clusterspec.probes.nodes.talos_api import Diagnostic, Machine, Stranger, Unanswered
from clusterspec.probes.nodes.talos_health import API_UNREACHABLE, DIAGNOSTIC, NOT_BOOTED
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory, Node
from clusterspec.target.inventory.talos import Talos

scenarios("nodes/talos.feature")


@dataclass(frozen=True, slots=True)
class TalosNodes:
    """Runs talosctl queries from the workstation against every node in the inventory."""

    nodes: tuple[Node, ...]
    workstation: Vantage
    talosconfig: Path | None
    record: Recorder

    def check_nodes[T](
        self,
        what: str,
        probe: Callable[[Vantage, str, Path | None], T],
        evaluate: Callable[[Node, T], Iterable[Finding]],
    ) -> list[Finding]:
        """Probe and evaluate every node, and return the findings. `what` labels the observations in the report.

        If there are no findings but a node could not be observed, raise its CannotObserve instead of passing.
        """

        def observe_node(node: Node) -> T | CannotObserve:
            try:
                return probe(self.workstation, str(node.address), self.talosconfig)
            except CannotObserve as error:
                return error

        observations = map_concurrently(observe_node, self.nodes)
        self.record(what, {node.name: result for node, result in observations.items()})
        findings = [
            finding
            for node, result in observations.items()
            if not isinstance(result, CannotObserve)
            for finding in evaluate(node, result)
        ]
        errors = [result for result in observations.values() if isinstance(result, CannotObserve)]
        if errors and not findings:
            raise errors[0]
        return findings


@pytest.fixture
def machines(
    inventory: Inventory, workstation: Vantage, talosconfig: Path | None, record: Recorder
) -> TalosNodes:
    return TalosNodes(inventory.nodes, workstation, talosconfig, record)


@pytest.fixture
def planned_image(inventory: Inventory) -> Talos:
    """The inventory's [talos] table, with the expected version and system extensions."""
    return cast("Talos", inventory.talos)  # these scenarios run only if [talos] is set


def _get_node_ref(node: Node) -> Ref:
    return Ref("Node", "", node.name)


@then("talosctl can read the version of every node")
def every_node_answers(machines: TalosNodes) -> None:
    no_findings(machines.check_nodes("the versions of Talos", talos_api.version, _check_reachable))


def _check_reachable(node: Node, version: str | Unanswered) -> Iterator[Finding]:
    if isinstance(version, Unanswered):
        yield Finding.of(
            API_UNREACHABLE,
            _get_node_ref(node),
            f"the Talos API does not respond at {node.address}: {version}",
        )


@then('"talosctl health" passes for the nodes of the inventory')
def own_checks_pass(
    workstation: Vantage, talosconfig: Path | None, inventory: Inventory, record: Recorder
) -> None:
    control_planes, workers = (
        [str(machine.address) for machine in role] for role in (inventory.controlplanes, inventory.workers)
    )
    health = talos_health.run_health_checks(
        workstation, control_planes, talosconfig, workers, inventory.timeouts["talos_healthy"].within
    )
    no_findings(
        record("talosctl health", health).findings(
            {machine.name: str(machine.address) for machine in inventory.nodes}
        )
    )


@then('every node is in Talos\' stage "running"')
def every_node_has_booted(machines: TalosNodes) -> None:
    no_findings(machines.check_nodes("the stages of Talos", talos_api.get_machine_status, _check_stage))


def _check_stage(node: Node, machine: Machine) -> Iterator[Finding]:
    if machine.stage != "running":
        pending = tuple(f"{name}: {reason}" for name, reason in machine.unmet)
        advice = f"Run `talosctl --nodes {node.address} services` to see what Talos is waiting for."
        yield Finding.of(
            NOT_BOOTED,
            _get_node_ref(node),
            f"Talos is in the stage {machine.stage}",
            *pending,
            remediation=advice,
        )


@then("no node is waiting for time synchronization, its network, a service, a static pod or Node readiness")
def conditions_are_met(machines: TalosNodes) -> None:
    no_findings(
        machines.check_nodes("the conditions of Talos", talos_api.get_machine_status, _check_conditions)
    )


def _check_conditions(node: Node, machine: Machine) -> Iterator[Finding]:
    if machine.unmet:
        message = "; ".join(f"{name}: {reason}" for name, reason in machine.unmet)
        advice = f"Read `talosctl --nodes {node.address} dmesg`."
        yield Finding.of(UNMET_CONDITION, _get_node_ref(node), message, remediation=advice)


@then("Talos lists no diagnostic on any node")
def no_diagnostics(machines: TalosNodes) -> None:
    no_findings(machines.check_nodes("the diagnostics of Talos", talos_api.diagnostics, _report_diagnostics))


def _report_diagnostics(node: Node, diagnostics: tuple[Diagnostic, ...]) -> Iterator[Finding]:
    for diagnostic in diagnostics:
        message = f"{diagnostic.id}: {diagnostic.message}"
        advice = f"See https://talos.dev/diagnostic/{diagnostic.id}."
        yield Finding.of(DIAGNOSTIC, _get_node_ref(node), message, *diagnostic.details, remediation=advice)


@then("every node runs the Talos version in the inventory")
def planned_version(machines: TalosNodes, planned_image: Talos) -> None:
    def check_version(node: Node, version: str) -> Iterator[Finding]:
        if version != planned_image.version:
            yield Finding.of(
                OTHER_VERSION, _get_node_ref(node), f"it runs Talos {version}, not {planned_image.version}"
            )

    no_findings(machines.check_nodes("the versions of Talos", _read_version, check_version))


def _read_version(
    workstation: Vantage, address: str, talosconfig: Path | None, *, direct: bool = False
) -> str:
    version = talos_api.version(workstation, address, talosconfig, direct=direct)
    if isinstance(version, Unanswered):
        raise CannotObserve(f"Talos' API at {address}", workstation.name, str(version))
    return version


@then("every node has exactly the system extensions in the inventory for its role")
def planned_extensions(machines: TalosNodes, planned_image: Talos) -> None:
    no_findings(
        machines.check_nodes(
            "the extensions of Talos",
            talos_api.extensions,
            lambda node, installed: _compare_extensions(node, installed, planned_image.extensions_of(node)),
        )
    )


def _compare_extensions(node: Node, installed: frozenset[str], planned: frozenset[str]) -> Iterator[Finding]:
    if missing := sorted(planned - installed):
        yield Finding.of(EXTENSION_MISSING, _get_node_ref(node), f"its image lacks {', '.join(missing)}")
    if unexpected := sorted(installed - planned):
        yield Finding.of(
            EXTENSION_UNPLANNED, _get_node_ref(node), f"its image also has {', '.join(unexpected)}"
        )


@then("the Talos API on every node requires a client certificate, and accepts the operator's certificate")
def strangers_are_refused(machines: TalosNodes) -> None:
    no_findings(
        machines.check_nodes(
            "the answers to a client without a certificate", _probe_anonymous_access, _check_anonymous_access
        )
    )


def _probe_anonymous_access(workstation: Vantage, address: str, talosconfig: Path | None) -> Stranger:
    """Connect without a client certificate.

    A rejection counts only if the operator gets a response, since a closed port or another server also rejects.
    """
    access = talos_api.connect_anonymously(workstation, address)
    if isinstance(access, NetworkFailure):
        raise CannotObserve(f"Talos' API at {address}", workstation.name, str(access))
    if not access.admitted:
        _read_version(workstation, address, talosconfig, direct=True)
    return access


def _check_anonymous_access(node: Node, access: Stranger) -> Iterator[Finding]:
    if access.admitted:
        message = (
            f"the Talos API at {node.address} accepts a client without a certificate, as in maintenance mode"
        )
        yield Finding.of(API_OPEN, _get_node_ref(node), message)


@dataclass(frozen=True, slots=True)
class Rebooted:
    """A reboot request: the node, its boot ID before the reboot, and the time of the request (`asked`)."""

    node: Node
    boot: str
    asked: datetime


@when("the last worker is rebooted through Talos' API", target_fixture="rebooted")
def reboot_worker(
    api: Api, reboot_by_talos: Callable[[str], None], inventory: Inventory, record: Recorder
) -> Rebooted:
    before = _read_boot_state(api, inventory.workers[-1])
    reboot_by_talos(str(before.node.address))
    return record("the reboot", before)


def _read_boot_state(api: Api, node: Node) -> Rebooted:
    return Rebooted(node, boots.boot_id(api, node.name), datetime.now(UTC))


@then(
    "the worker is Ready after a new boot, has its address in the inventory, and Talos reports no unmet condition"
)
def worker_returns(
    eventually: Wait, api: Api, workstation: Vantage, talosconfig: Path | None, rebooted: Rebooted
) -> None:
    eventually(
        lambda: (
            _check_node_recovered(api, rebooted)
            or _check_talos_running(workstation, rebooted.node, talosconfig)
        ),
        nothing_found,
        expected=f"{rebooted.node.name} has booted again, and is Ready at {rebooted.node.address}",
        timeouts="node_ready",
    )


def _check_node_recovered(api: Api, rebooted: Rebooted) -> list[Finding]:
    """Return why a node has not recovered yet. Uses the boot ID, since a quick reboot never shows as NotReady."""
    node = rebooted.node
    if boots.boot_id(api, node.name) == rebooted.boot:
        message = "the kubelet has not reported a new boot since the reboot was requested"
        return [Finding.of(NO_NEW_BOOT, _get_node_ref(node), message)]
    matching_nodes = [reported for reported in kubernetes.nodes(api) if reported.name == node.name]
    addresses = [address for reported in matching_nodes for address in reported.ipv4]
    if addresses != [str(node.address)]:
        message = (
            f"after the reboot, the node has {', '.join(addresses) or 'no address'}; expected {node.address}"
        )
        return [Finding.of(NODE_ADDRESS_CHANGED, _get_node_ref(node), message)]
    not_ready = [reported.reason for reported in matching_nodes if not reported.ready]
    # Also wait for fresh pod statuses. Otherwise the next scenario would see dead pods that still appear Ready.
    if pending := not_ready or stale_status.find_stale_status(api, node.name, rebooted.asked):
        return [Finding.of(NODE_UNHEALTHY, _get_node_ref(node), "; ".join(pending), reason="NotReady")]
    return []


def _check_talos_running(workstation: Vantage, node: Node, talosconfig: Path | None) -> list[Finding]:
    version = talos_api.version(workstation, str(node.address), talosconfig)
    if unreachable := list(_check_reachable(node, version)):
        return unreachable
    machine = talos_api.get_machine_status(workstation, str(node.address), talosconfig)
    return [*_check_stage(node, machine), *_check_conditions(node, machine)]
