"""Steps that check that Grafana's data sources work and its node dashboards show data."""

import time

from pytest_bdd import scenarios, then

from clusterspec.journeys.shared.monitoring import (
    CONFIG_CHECK_TIMEOUTS,
    AwaitNoFindings,
    Monitoring,
    RequirePrerequisite,
)
from clusterspec.probes.observability import grafana
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.observability import NODE_DASHBOARDS

scenarios("observability/grafana.feature")


@then("Grafana reaches every one of its data sources")
def data_sources_are_healthy(settles: AwaitNoFindings, monitoring: Monitoring) -> None:
    settles(
        lambda: grafana.check_data_sources(monitoring.dashboards()),
        "no data source fails",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )


@then("every panel of the node dashboards has data for every node of the inventory")
def dashboards_have_data(
    settles: AwaitNoFindings, monitoring: Monitoring, inventory: Inventory, requires: RequirePrerequisite
) -> None:
    titles = inventory.dashboards.of_nodes
    requires(
        lambda: grafana.find_dashboards(monitoring.dashboards(), titles[0]),
        f"Grafana has no dashboard {NODE_DASHBOARDS[0]}; list your node dashboards in dashboards.of_nodes",
        promised=titles != NODE_DASHBOARDS,
    )
    settles(
        lambda: grafana.check_dashboards(monitoring.dashboards(), titles, monitoring.nodes, time.time()),
        f"no panel of {', '.join(titles)} is empty",
    )
