"""Excludes offline optional nodes from scenarios about every node, and records them as not checked."""

from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime

import pytest

from clusterspec.core.kube.objects import ALL_NAMESPACES
from clusterspec.core.text import pluralize
from clusterspec.journeys.wiring import OfflineNodes
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.reports.pages.phrases import NODE_NEEDS_TAGS, SKIPPED_NODE_REASON
from clusterspec.reports.record.model import NotJudged
from clusterspec.runner import expectations, options
from clusterspec.runner.collection import needs
from clusterspec.runner.evidence.log import LOG
from clusterspec.runner.target import USES_TARGET
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.views import to_plain_inventory
lazy from clusterspec.check.health import Snapshot
lazy from clusterspec.check.health.nodes.optional_nodes import is_offline_optional_node


@pytest.hookimpl(tryfirst=True)
def pytest_collection(session: pytest.Session) -> None:
    """Override the ``inventory`` fixture if the cluster has optional nodes.

    The override is function-scoped. It is not registered otherwise, because users' fixtures may rely on the
    session scope of the original fixture.
    """
    # An invalid inventory is reported later, by the code that needs it.
    with suppress(pytest.UsageError):
        if options.get_inventory(session.config).cluster.optional_nodes:
            session.config.pluginmanager.register(_WithoutAbsentNodes())


@pytest.fixture
def away(request: pytest.FixtureRequest) -> OfflineNodes:
    """The names of the optional nodes that are not Ready, or not in the cluster."""
    config, item = request.config, request.node
    run_expectations = expectations.get_expectations(config)
    if not (run_expectations.optional_nodes and LOG in item.stash and item.stash.get(USES_TARGET, True)):
        return frozenset()
    api: Api = request.getfixturevalue("api")
    try:
        # Call the base class's method, because `api` may be a subclass that lists only one namespace.
        node_objects = Api.list(api.unrecorded(), "the nodes", "/api/v1/nodes")
    except CannotObserve:
        return frozenset()  # without the list, no node is known to be offline
    items = ({**node, "kind": "Node"} for node in node_objects)
    node_snapshot = Snapshot(items, datetime.now(UTC), {"Node": (ALL_NAMESPACES,)}).with_expectations(
        run_expectations
    )
    node_names = {node.name for node in (*node_snapshot.of("Node"), *options.get_inventory(config).nodes)}
    absent = sorted(name for name in node_names if is_offline_optional_node(node_snapshot, name))
    if absent and any(need.partition("=")[0] in NODE_NEEDS_TAGS for need in needs.list_needs(item)):
        item.stash[LOG].leave_out(
            NotJudged(len(absent), pluralize(len(absent), "node"), SKIPPED_NODE_REASON, tuple(absent))
        )
    return frozenset(absent)


class _WithoutAbsentNodes:
    @pytest.fixture
    def inventory(self, inventory: Inventory, away: OfflineNodes) -> Inventory:
        """The inventory without the optional nodes that are offline."""
        declared = to_plain_inventory(inventory)
        return Inventory.of(
            replace(declared, nodes=tuple(node for node in declared.nodes if node.name not in away))
        )
