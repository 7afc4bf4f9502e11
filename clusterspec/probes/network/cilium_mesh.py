"""Test whether each node can reach Cilium's health responders on every other node.

Each node has one responder in the host network and one in the pod network. The agents poll them only every few
minutes, so this probe queries them directly.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.network.cilium import CILIUM_API_PATH
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage

NO_HEALTH_ENDPOINT = Rule(
    "NoHealthEndpoint",
    summary="A node has no Cilium health endpoint address in the pod network.",
    remediation="Run the node's Cilium agent with endpointHealthChecking enabled.",
    failing="The agent runs without `endpointHealthChecking`.",
    harmless="The address exists but does not respond.",
)
UNREACHABLE = Rule(
    "Unreachable",
    summary="A node's Cilium health endpoint is unreachable from all other nodes.",
    remediation="Compare `ip route` on both nodes with their CiliumNodes, and check that TCP port 4240 is open.",
    failing="A node's firewall drops the tunnel's packets.",
    harmless="Only one node cannot reach the endpoint.",
)
PEER_UNREACHABLE = Rule(
    "PeerUnreachable",
    summary="A node cannot reach the Cilium health endpoint of another node.",
    remediation="Compare `ip route` on both nodes with their CiliumNodes, and check that TCP port 4240 is open.",
    failing="One node lacks the route to the pods of another.",
    harmless="No node can reach the endpoint, so the target node is reported instead.",
)


PORT = 4240
_PROBE_SCRIPT = """port=$1; shift
for at; do
  { why=$(timeout 5 wget -qO /dev/null "http://$at:$port/hello" 2>&1) && why=ok; echo "$at" ${why:-no answer}; } &
done; wait"""


@dataclass(frozen=True, slots=True)
class Responder:
    """A Cilium health responder. `of_pods` is true if it is in the pod network rather than the host network."""

    node: str
    address: str
    of_pods: bool

    def __str__(self) -> str:
        return f"{'the pods of ' * self.of_pods}{self.node} at {self.address}"


def list_health_responders(api: Api) -> tuple[Responder, ...]:
    """Return the IPv4 health responders of all nodes. Raises CannotObserve if the API request fails."""
    all_responders: list[Responder] = []
    for item in api.list("the nodes of Cilium", f"{CILIUM_API_PATH}/ciliumnodes"):
        name, addresses = item["metadata"]["name"], get_list(item, "spec", "addresses")
        internal_ips = [
            entry["ip"] for entry in addresses if entry["type"] == "InternalIP" and "." in entry["ip"]
        ]
        all_responders += [Responder(name, address, of_pods=False) for address in internal_ips[:1]]
        if address := get_mapping(item, "spec", "health").get("ipv4"):
            all_responders.append(Responder(name, address, of_pods=True))
    return tuple(all_responders)


def find_unreachable_responders(
    vantage: Vantage, targets: Sequence[Responder], port: int = PORT
) -> dict[Responder, str]:
    """Return the error for each responder that a vantage point cannot reach.

    Needs BusyBox and takes at most 60 s. Raises CannotObserve.
    """
    process = vantage.run(
        ["sh", "-c", _PROBE_SCRIPT, "call", str(port), *(responder.address for responder in targets)],
        timeout=60.0,
    )
    replies = {
        address: reply for address, _, reply in (line.partition(" ") for line in process.stdout.splitlines())
    }
    if any(responder.address not in replies for responder in targets):
        raise CannotObserve("Cilium's responders", vantage.name, str(process))
    return {
        responder: replies[responder.address] for responder in targets if replies[responder.address] != "ok"
    }


def check_node_mesh(
    all_responders: Sequence[Responder], nodes: Iterable[str], get_node_vantage: Callable[[str], Vantage]
) -> Iterator[Finding]:
    """Yield findings for nodes without a pod network responder and for failed connections between nodes."""
    vantages = {node: get_node_vantage(node) for node in nodes}
    nodes_with_endpoint = {responder.node for responder in all_responders if responder.of_pods}
    for node in sorted(vantages.keys() - nodes_with_endpoint):
        yield Finding.of(
            NO_HEALTH_ENDPOINT, Ref("Node", "", node), "no CiliumNode has a health address for this node"
        )

    def probe_peers(node: str) -> dict[Responder, str]:
        peers = [peer for peer in all_responders if peer.node != node and peer.node in vantages]
        return find_unreachable_responders(vantages[node], peers)

    yield from attribute_failures(map_concurrently(probe_peers, vantages, most=8))


def attribute_failures(failures: Mapping[str, Mapping[Responder, str]]) -> Iterator[Finding]:
    """Report the target node if all of several peers fail to reach it, and otherwise each source node.

    `failures` maps each source node to the responders that it cannot reach, with their errors.
    """
    for responder in dict.fromkeys(target for errors in failures.values() for target in errors):
        errors_by_node = {node: errors[responder] for node, errors in failures.items() if responder in errors}
        peer_count = len(failures) - 1
        if peer_count > 1 and len(errors_by_node) == peer_count:
            evidence = tuple(f"{node}: {reason}" for node, reason in errors_by_node.items())
            yield Finding.of(
                UNREACHABLE, Ref("Node", "", responder.node), f"no node reaches {responder}", *evidence
            )
        else:
            for node, reason in errors_by_node.items():
                yield Finding.of(
                    PEER_UNREACHABLE, Ref("Node", "", node), f"the node cannot reach {responder}: {reason}"
                )
