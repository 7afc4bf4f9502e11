"""Steps that check that the monitoring servers reject anonymous clients ("strangers").

`store` names the server's inventory table, such as "metrics" or "logs".
"""

from collections.abc import Iterator
from urllib.parse import urlsplit

from pytest_bdd import parsers, scenarios, then

from clusterspec.check.health.ingress import hosts as published
from clusterspec.core.findings.finding import Finding
from clusterspec.journeys.shared.monitoring import CONFIG_CHECK_TIMEOUTS, AwaitNoFindings, Monitoring
from clusterspec.journeys.wiring import Target
from clusterspec.probes.observability import strangers
from clusterspec.probes.observability.servers import Server
from clusterspec.probes.web import routes

scenarios("observability/strangers.feature")

_PRODUCTS = {"metrics": "prometheus", "alerts": "alertmanager", "dashboards": "grafana"}


@then(
    parsers.parse(
        "the server for {store} answers the operator, and no Ingress, route or Service exposes it anonymously"
    )
)
def strangers_get_nothing(
    settles: AwaitNoFindings, monitoring: Monitoring, target: Target, store: str
) -> None:
    settles(
        lambda: _find_anonymous_access(monitoring, target, store),
        "no monitoring endpoint allows anonymous access",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )


def _find_anonymous_access(monitoring: Monitoring, target: Target, store: str) -> Iterator[Finding]:
    server: Server = getattr(monitoring, store)()
    product: str = _PRODUCTS.get(store) or getattr(monitoring.inventory, store).kind
    exposed_addresses = strangers.list_exposed_addresses(
        monitoring.api, server.namespace, next(iter(monitoring.nodes.values()))
    )
    lan = target.vantages["workstation"]
    if "internet" not in target.vantages:
        # The workstation acts as the anonymous client here, but it is allowed to reach internal hosts.
        hosts = published.find_hosts_in_objects(routes.list_routing_objects(monitoring.api))
        internal_hosts = {name for name, host in hosts.items() if host.internal}
        exposed_addresses = tuple(
            address for address in exposed_addresses if urlsplit(address.url).hostname not in internal_hosts
        )
    return strangers.find_anonymous_access(
        product, server, exposed_addresses, internet=target.vantages.get("internet", lan), lan=lan
    )
