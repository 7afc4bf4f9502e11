"""Check that test pods can resolve and connect to servers outside the cluster.

The checks also detect a common DNS mistake: a wildcard record in one of a pod's search domains captures external
hostnames, so they resolve to the wrong address.
"""

from collections.abc import Mapping
from dataclasses import dataclass

import pytest

from clusterspec.core.findings.finding import Finding
from clusterspec.journeys.shared.pods import EchoPods
from clusterspec.journeys.wiring import GetNodeVantage, GetPodVantage
from clusterspec.probes.nameservers import resolvers, search_list
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.search_list import Lookup
from clusterspec.probes.network import traffic
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage


@dataclass(frozen=True, slots=True)
class EgressClients:
    """Test pods, keyed by node name, that connect to external hosts. `at_node` serves to compare DNS results."""

    pods: Mapping[str, Vantage]
    at_node: GetNodeVantage

    def check_resolution(self, host: str) -> tuple[Finding, ...]:
        """Return findings for the pods that cannot resolve a host correctly."""
        lookups = self._resolve_from_pods(host)
        return self._find_wildcard_answers(host, lookups) or tuple(traffic.find_dns_failures(lookups, host))

    def check_connections(self, host: str, port: int) -> tuple[Finding, ...]:
        """Return findings for the pods that cannot connect to a server.

        DNS is checked first, because a server at a wrongly resolved address may also accept the connection.
        """
        lookups = self._resolve_from_pods(host)
        return self._find_wildcard_answers(host, lookups) or tuple(
            traffic.find_egress_failures(self.pods, host, port, lookups)
        )

    def _resolve_from_pods(self, host: str) -> Mapping[str, Lookup | NetworkFailure]:
        return map_concurrently(lambda node: search_list.look_up(self.pods[node], host), self.pods)

    def _find_wildcard_answers(
        self, host: str, lookups: Mapping[str, Lookup | NetworkFailure]
    ) -> tuple[Finding, ...]:
        completed = {node: lookup for node, lookup in lookups.items() if isinstance(lookup, Lookup)}
        nodes = {node: self.at_node(node) for node, lookup in completed.items() if lookup.by_wildcard}
        return tuple(
            search_list.find_search_wildcards(
                completed, map_concurrently(lambda node: _resolve_on_node(nodes[node], host), nodes)
            )
        )


def _resolve_on_node(node: Vantage, host: str) -> tuple[str, ...]:
    answers = (resolver.answer for resolver in resolvers.resolvers(node, host))
    return tuple(
        sorted({address for answer in answers if isinstance(answer, Answer) for address in answer.data("A")})
    )


@pytest.fixture
def outside_clients(greeters: EchoPods, in_pod: GetPodVantage, at_node: GetNodeVantage) -> EgressClients:
    """The scenario's test pods (`greeters`), wrapped as clients of external servers."""
    return EgressClients(
        {node: in_pod(pod.namespace, pod.name) for node, pod in greeters.pods.items()}, at_node
    )
