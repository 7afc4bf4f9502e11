"""Whether each node reaches the responders that Cilium runs on every node: one in its network, one as a pod has it.

The agents ask them too, but only every few minutes; this asks now.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.jsonobjects import part, parts
from clusterspec.probes.network.cilium import API
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import at_once

if TYPE_CHECKING:
    from clusterspec.probes.kubernetes import Api
    from clusterspec.probes.vantage import Vantage

NO_HEALTH_ENDPOINT = Rule(
    "NoHealthEndpoint",
    summary="Cilium has no health address in the pod network for a node.",
    remediation="Start its agent, with endpointHealthChecking.",
    failing="The agent runs without `endpointHealthChecking`.",
    harmless="The address exists, and does not answer.",
)
UNREACHABLE = Rule(
    "Unreachable",
    summary="No other node reaches Cilium's responder on a node.",
    remediation="Compare `ip route` on both nodes with their CiliumNodes, and check that TCP port 4240 passes.",
    failing="A node's firewall drops the tunnel's packets.",
    harmless="One node does not reach it, and the others do.",
)
PEER_UNREACHABLE = Rule(
    "PeerUnreachable",
    summary="A node does not reach Cilium's responder on another.",
    remediation="Compare `ip route` on both nodes with their CiliumNodes, and check that TCP port 4240 passes.",
    failing="One node lacks the route to the pods of another.",
    harmless="No node reaches the other, which is then blamed itself.",
)


PORT = 4240
_CALL_ALL = """port=$1; shift
for at; do
  { why=$(timeout 5 wget -qO /dev/null "http://$at:$port/hello" 2>&1) && why=ok; echo "$at" ${why:-no answer}; } &
done; wait"""


@dataclass(frozen=True, slots=True)
class Responder:
    """One responder. of_pods: it is in the pod network."""

    node: str
    address: str
    of_pods: bool

    def __str__(self) -> str:
        return f"{'the pods of ' * self.of_pods}{self.node} at {self.address}"


def responders(api: Api) -> tuple[Responder, ...]:
    """Return those of IPv4. Raises CannotObserve as `Api.get`."""
    found: list[Responder] = []
    for item in api.list("the nodes of Cilium", f"{API}/ciliumnodes"):
        name, addresses = item["metadata"]["name"], parts(item, "spec", "addresses")
        own = [one["ip"] for one in addresses if one["type"] == "InternalIP" and "." in one["ip"]]
        found += [Responder(name, address, of_pods=False) for address in own[:1]]
        if address := part(item, "spec", "health").get("ipv4"):
            found.append(Responder(name, address, of_pods=True))
    return tuple(found)


def silent(vantage: Vantage, asked: Sequence[Responder], port: int = PORT) -> dict[Responder, str]:
    """Return those that do not answer a place with BusyBox, and why; within 60 s. Raises CannotObserve."""
    done = vantage.run(
        ["sh", "-c", _CALL_ALL, "call", str(port), *(one.address for one in asked)], timeout=60.0
    )
    said = {at: why for at, _, why in (line.partition(" ") for line in done.stdout.splitlines())}
    if any(one.address not in said for one in asked):
        raise CannotObserve("Cilium's responders", vantage.name, str(done))
    return {one: said[one.address] for one in asked if said[one.address] != "ok"}


def unreached(
    every: Sequence[Responder], nodes: Iterable[str], at: Callable[[str], Vantage]
) -> Iterator[Finding]:
    """Yield those of these nodes that have no responder for their pods, and then as `blamed`."""
    places = {node: at(node) for node in nodes}
    for node in sorted(places.keys() - {one.node for one in every if one.of_pods}):
        yield Finding.of(
            NO_HEALTH_ENDPOINT, Ref("Node", "", node), "no CiliumNode has a health address for it"
        )
    asked = {node: [one for one in every if one.node != node and one.node in places] for node in places}
    yield from blamed(at_once(lambda node: silent(places[node], asked[node]), places, most=8))


def blamed(failures: Mapping[str, Mapping[Responder, str]]) -> Iterator[Finding]:
    """Yield a node that none of several others reaches, or else the node that does not reach it.

    failures: for every node, what `silent` has returned.
    """
    for responder in dict.fromkeys(one for found in failures.values() for one in found):
        why = {node: found[responder] for node, found in failures.items() if responder in found}
        if len(why) == len(failures) - 1 > 1:
            told = tuple(f"{node}: {reason}" for node, reason in why.items())
            yield Finding.of(
                UNREACHABLE, Ref("Node", "", responder.node), f"no node reaches {responder}", *told
            )
        else:
            for node, reason in why.items():
                yield Finding.of(
                    PEER_UNREACHABLE, Ref("Node", "", node), f"it does not reach {responder}: {reason}"
                )
