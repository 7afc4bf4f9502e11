"""Steps that check how the control plane behaves when nodes are powered off.

The API must stay writable without one control-plane node, and must reject writes when etcd has lost quorum. The
steps test writes by updating a Lease.
"""

from collections.abc import Mapping
from dataclasses import dataclass

from pytest_bdd import given, parsers, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.nodes import API_NOT_READY, ETCD_STATE_DIFFERS, WRITE_WITHOUT_QUORUM
from clusterspec.journeys.rules.shared import NODE_STATE_DIFFERS
from clusterspec.journeys.shared import etcd, platform
from clusterspec.journeys.shared.names import TimeoutsByName
from clusterspec.journeys.shared.nodes import present_nodes
from clusterspec.journeys.shared.power import Outages
from clusterspec.journeys.subjects import blaming_last_poll, first_mismatch_ref
from clusterspec.journeys.wiring import Scratch, Target, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.etcd import Status
from clusterspec.probes.kubernetes import Api, WriteRefused, Written
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Inventory, Node

scenarios("nodes/high_availability.feature")

HOLD_SECONDS = 3.0
"""Seconds for which a recovered service must stay available."""
LEASE = "writes"
Outcome = Written | WriteRefused | NetworkFailure


@dataclass(frozen=True, slots=True)
class LeaseWriter:
    """Writes to one Lease, from the workstation."""

    workstation: Vantage
    target: Target
    namespace: str

    def write(self, address: str) -> Outcome:
        """Try to write through the API server at this address."""
        return kubernetes.can_write(
            self.workstation,
            self.target.kubeconfig,
            address,
            namespace=self.namespace,
            name=LEASE,
            timeout=5.0,
        )


@given("a Lease for test writes", target_fixture="writer")
def lease_for_writes(scratch: Scratch, workstation: Vantage, target: Target) -> LeaseWriter:
    scratch.apply("lease.yaml", name=LEASE)
    return LeaseWriter(workstation, target, scratch.namespace)


@then("the API VIP answers and accepts writes in time")
def vip_answers(
    eventually: Wait, writer: LeaseWriter, inventory: Inventory, timeouts: TimeoutsByName
) -> None:
    vip, kubeconfig = str(inventory.vips.api), writer.target.kubeconfig
    with blaming(API_NOT_READY, Ref("Host", "", vip)):
        eventually(
            lambda: kubernetes.api_health(writer.workstation, kubeconfig, vip, timeout=2.0),
            lambda health: health.answering,
            expected="the API is ready at its VIP",
            timeouts=Timeouts(within=timeouts["vip_moves"].within, every=0.25, hold=HOLD_SECONDS),
            vantage=writer.workstation.name,
        )
    vip_accepts_writes(eventually, writer, inventory, timeouts["vip_moves"].within)


@then("the API VIP accepts writes again in time")
def quorum_returns(
    eventually: Wait, writer: LeaseWriter, inventory: Inventory, timeouts: TimeoutsByName
) -> None:
    with blaming(API_NOT_READY, Ref("Host", "", str(inventory.vips.api))):
        assert vip_accepts_writes(eventually, writer, inventory, timeouts["quorum_returns"].within)


def vip_accepts_writes(eventually: Wait, writer: LeaseWriter, inventory: Inventory, seconds: float) -> object:
    with blaming(API_NOT_READY, Ref("Host", "", str(inventory.vips.api))):
        return eventually(
            lambda: writer.write(str(inventory.vips.api)),
            lambda outcome: isinstance(outcome, Written),
            expected="the API accepts a write at its VIP",
            timeouts=Timeouts(within=seconds, every=0.5, hold=HOLD_SECONDS),
            vantage=writer.workstation.name,
        )


@then("all nodes and etcd members are healthy again")
def control_plane_is_whole_again(
    eventually: Wait,
    api: Api,
    inventory: Inventory,
    power: Outages,
    workstation: Vantage,
    etcd_certificates: etcd.EtcdCredentials,
) -> None:
    platform.every_node_is_ready_again(eventually, api, inventory, power)
    with blaming(ETCD_STATE_DIFFERS, etcd.ETCD):
        eventually(
            lambda: etcd.read_states(workstation, inventory, etcd_certificates),
            etcd.is_healthy,
            expected="etcd has one leader, and a healthy voting member on every control-plane node",
            timeouts="etcd",
            vantage=workstation.name,
        )


@then(parsers.parse("{alive:d} of {all_:d} etcd members answers, without a leader"))
def quorum_is_lost(
    eventually: Wait,
    workstation: Vantage,
    inventory: Inventory,
    etcd_certificates: etcd.EtcdCredentials,
    alive: int,
    all_: int,
) -> None:
    with blaming(ETCD_STATE_DIFFERS, etcd.ETCD):
        eventually(
            lambda: etcd.read_states(workstation, inventory, etcd_certificates),
            lambda states: len(states) == all_ and _list_leaders(states) == [""] * alive,
            expected=f"{alive} of {all_} etcd members responds and reports no leader",
            timeouts="etcd",
            vantage=workstation.name,
        )


def _list_leaders(states: etcd.EtcdStates) -> list[str]:
    """Return the leader that each responding etcd member reports, or "" for a member without a leader."""
    return [status.leader for status in states.values() if isinstance(status, Status)]


@then("no API server accepts a write")
def no_write_is_accepted(
    holds: Wait, writer: LeaseWriter, inventory: Inventory, switched: tuple[Node, ...]
) -> None:
    address_by_node = {node.name: str(node.address) for node in inventory.controlplanes}
    alive = [node.name for node in inventory.controlplanes if node not in switched]
    with blaming(WRITE_WITHOUT_QUORUM, etcd.ETCD):
        holds(
            lambda: map_concurrently(lambda name: writer.write(address_by_node[name]), address_by_node),
            lambda outcomes: _list_refusing_servers(outcomes) == alive,
            expected=f"{', '.join(alive)} refuses writes, and the other API servers do not respond",
            timeouts="no_writes",
            vantage=writer.workstation.name,
        )


def _list_refusing_servers(outcomes: Mapping[str, Outcome]) -> list[str]:
    """Return the API servers that responded but rejected the write, or an empty list if any accepted it."""
    if any(isinstance(outcome, Written) for outcome in outcomes.values()):
        return []
    return [name for name, outcome in outcomes.items() if isinstance(outcome, WriteRefused)]


@then("only that worker becomes NotReady in time")
def only_this_one_is_not_ready(
    eventually: Wait, api: Api, inventory: Inventory, switched: tuple[Node, ...], timeouts: TimeoutsByName
) -> None:
    expected_readiness = {node.name: node not in switched for node in inventory.nodes}
    with blaming_last_poll(
        NODE_STATE_DIFFERS, lambda ready: first_mismatch_ref("Node", ready, expected_readiness)
    ):
        eventually(
            lambda: {node.name: node.ready for node in present_nodes(api, inventory)},
            lambda ready: ready == expected_readiness,
            expected=f"only {', '.join(node.name for node in switched)} is NotReady",
            timeouts=Timeouts(within=timeouts["node_missed"].within, every=1.0, hold=HOLD_SECONDS),
        )
