"""Shared steps that wait until all nodes are Ready and all workloads have their pods."""

from pytest_bdd import given, then

from clusterspec.core.findings.blame import blaming
from clusterspec.journeys.rules.shared import NODE_STATE_DIFFERS, WORKLOAD_INCOMPLETE
from clusterspec.journeys.shared.nodes import present_nodes
from clusterspec.journeys.shared.power import Outages
from clusterspec.journeys.subjects import CLUSTER, blaming_last_poll, first_mismatch_ref
from clusterspec.journeys.wiring import Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api
from clusterspec.target.inventory import Inventory


@given("every node of the inventory is Ready")
@then("every node of the inventory is Ready")
def every_node_is_ready(eventually: Wait, api: Api, inventory: Inventory) -> None:
    expected_readiness = {node.name: True for node in inventory.nodes}
    with blaming_last_poll(
        NODE_STATE_DIFFERS, lambda ready: first_mismatch_ref("Node", ready, expected_readiness)
    ):
        eventually(
            lambda: {node.name: node.ready for node in present_nodes(api, inventory)},
            lambda ready: ready == expected_readiness,
            expected=f"the nodes are exactly {', '.join(expected_readiness)}, and all are Ready",
            timeouts="node_ready",
        )


@then("every node of the inventory is Ready again")
def every_node_is_ready_again(eventually: Wait, api: Api, inventory: Inventory, power: Outages) -> None:
    # After a short outage, the API may still show the Ready status from before the power cut. `power.outdated()`
    # lists such stale statuses, so wait until it is empty too.
    expected_readiness = {node.name: True for node in inventory.nodes}
    with blaming_last_poll(
        NODE_STATE_DIFFERS,
        lambda state: (
            CLUSTER
            if state[0] == expected_readiness
            else first_mismatch_ref("Node", state[0], expected_readiness)
        ),
    ):
        eventually(
            lambda: ({node.name: node.ready for node in present_nodes(api, inventory)}, power.outdated()),
            lambda state: state == (expected_readiness, ()),
            expected=f"the nodes are exactly {', '.join(expected_readiness)}, and all have reported Ready since "
            "the outage",
            timeouts="node_ready",
        )


@given("every workload of the platform has all its pods")
def every_workload_is_complete(eventually: Wait, api: Api) -> None:
    with blaming(WORKLOAD_INCOMPLETE, CLUSTER):
        eventually(
            lambda: [str(workload) for workload in kubernetes.workloads(api) if not workload.complete],
            lambda incomplete: not incomplete,
            expected="every Deployment, DaemonSet and StatefulSet has all its pods",
            timeouts="workload",
        )
