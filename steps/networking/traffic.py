"""Steps that check that large responses and egress traffic work on every node."""

from urllib.parse import urlsplit

import pytest
from pytest_bdd import parsers, scenarios, then

from clusterspec.journeys.shared.egress_clients import EgressClients
from clusterspec.journeys.shared.pods import EchoPods
from clusterspec.journeys.shared.record import nothing_found
from clusterspec.journeys.wiring import GetPodVantage, Wait
from clusterspec.probes.network import traffic
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Acme

scenarios("networking/traffic.feature")

HTTPS_PORT = 443


@pytest.fixture
def senders(greeters: EchoPods, in_pod: GetPodVantage) -> dict[str, Vantage]:
    """A handle for running commands in each test pod, keyed by node name."""
    return {node: in_pod(pod.namespace, pod.name) for node, pod in greeters.pods.items()}


@then(parsers.parse("each pod downloads {megabytes:d} MB from the pod on the next node"))
def pods_download(eventually: Wait, greeters: EchoPods, senders: dict[str, Vantage], megabytes: int) -> None:
    size, addresses = megabytes * 1_000_000, {node: pod.ip for node, pod in greeters.pods.items()}
    traffic.serve_large_file(senders, size)
    eventually(
        lambda: tuple(traffic.find_stalled_downloads(senders, addresses, size)),
        nothing_found,
        expected=f"every test pod receives {size} bytes",
        timeouts="service_answers",
    )


@then("each pod connects to the ACME server")
def pods_connect(eventually: Wait, outside_clients: EgressClients, acme: Acme) -> None:
    server = urlsplit(acme.chosen.directory)
    eventually(
        lambda: outside_clients.check_connections(server.hostname or "", server.port or HTTPS_PORT),
        nothing_found,
        expected=f"every pod connects to {server.netloc}",
        timeouts="service_answers",
    )
