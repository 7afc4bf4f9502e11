"""Grafana shows data."""

from __future__ import annotations

import time

from pytest_bdd import scenarios, then

from clusterspec.inventory import Planned
from clusterspec.probes.observability import grafana
from clusterspec.steps.vocabulary.monitoring import SETTING, Monitoring, Settles

scenarios("observability/grafana.feature")


@then("Grafana reaches every one of its data sources")
def data_sources_are_healthy(settles: Settles, monitoring: Monitoring) -> None:
    settles(lambda: grafana.unhealthy(monitoring.dashboards()), "no data source fails", timeouts=SETTING)


@then("every panel of the node dashboards has data for every node of the inventory")
def dashboards_have_data(settles: Settles, monitoring: Monitoring, inventory: Planned) -> None:
    titles = inventory.dashboards.of_nodes
    settles(
        lambda: grafana.without_data(monitoring.dashboards(), titles, monitoring.nodes, time.time()),
        f"no panel of {', '.join(titles)} is empty",
    )
