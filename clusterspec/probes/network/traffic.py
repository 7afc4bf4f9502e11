"""Test traffic that originates in test pods: full-size packets between nodes, and egress from the cluster."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from typing import TYPE_CHECKING

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.probes import deadlines
from clusterspec.probes.nameservers.search_list import Lookup
from clusterspec.probes.network.greeting import PORT
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.together import at_once

if TYPE_CHECKING:
    from clusterspec.probes.vantage import Vantage

POD_UNREACHABLE = Rule(
    "PodUnreachable",
    summary="A test pod gets no response from the test pod on the next node.",
    remediation="Check the pod network on both nodes.",
    failing="A firewall between the nodes drops the tunnel's packets.",
    harmless="Small responses arrive, but large ones do not.",
)
LARGE_PACKETS_LOST = Rule(
    "LargePacketsLost",
    summary="A test pod receives small responses from another node, but not large ones.",
    remediation="Compare the pod network's MTU with the path MTU between the two nodes.",
    failing="The pod network's MTU exceeds the path MTU between the nodes.",
    harmless="The large response is slow but complete.",
)
NO_EGRESS = Rule(
    "NoEgress",
    summary="A test pod cannot connect to a server outside the cluster.",
    remediation="Check that the node masquerades pod traffic and that its firewall forwards it.",
    failing="A node does not masquerade the addresses of its pods.",
    harmless="The pod cannot resolve the server's hostname.",
)
POD_CANNOT_RESOLVE = Rule(
    "PodCannotResolve",
    summary="A test pod cannot resolve a hostname.",
    remediation="Check that the pod can reach cluster DNS, and check the cluster DNS logs.",
    failing="Cluster DNS has no upstream that answers.",
    harmless="The name resolves, and its server refuses the connection.",
    shallow=True,
    former_reasons=("NameNotResolved",),
)


_SILENT_SECONDS, _MOST_SECONDS = 10, 60.0
_WRITES = 'head -c "$1" /dev/zero > /tmp/www/large'
_DOWNLOADS = 'for file in index.html large; do timeout {seconds:.0f} wget -q -O - "$1/$file" | wc -c; done'
_WITHOUT_ADDRESS = "bad address"
"""BusyBox's error message for a hostname that does not resolve."""
_ALL_NODES = Ref("PodNetwork", "", "of all nodes")
_OF_ALL_NODES = (
    "Connect to the server from a node. If that fails too, check the server and the route to it; "
    "if it works, check pod masquerading and the egress policies."
)

Lookups = Mapping[str, Lookup | NetworkFailure]
"""DNS lookup results by node."""


def offer(pods: Mapping[str, Vantage], size: int) -> None:
    """Make each test pod serve a file of `size` bytes. pods: by node. Raises CannotObserve."""
    written = at_once(lambda node: pods[node].run(["sh", "-c", _WRITES, "sh", str(size)]), pods)
    for node, done in written.items():
        if done.returncode:
            raise CannotObserve("a large response", pods[node].name, done.stderr.strip())


def stalled(pods: Mapping[str, Vantage], addresses: Mapping[str, str], size: int) -> Iterator[Finding]:
    """Yield each node whose pod cannot download the large file from the next node's pod within ten seconds.

    `pods` and `addresses` are keyed by node.
    """
    nodes = sorted(pods)
    following = dict(zip(nodes, (*nodes[1:], nodes[0]), strict=True))

    def sizes(node: str) -> list[str]:
        address = addresses[following[node]]
        origin = f"http://{f'[{address}]' if ':' in address else address}:{PORT}"
        script = _DOWNLOADS.format(seconds=deadlines.scale_timeout(_SILENT_SECONDS))
        return pods[node].run(["sh", "-c", script, "sh", origin], timeout=_MOST_SECONDS).stdout.split()

    found: dict[str, Finding] = {}
    for node, received in at_once(sizes, nodes).items():
        if len(received) != 2:  # noqa: PLR2004 - the small file and the large one
            raise CannotObserve("a download", pods[node].name, "its shell printed no sizes")
        small, large = map(int, received)
        if not small:
            said = f"its pod gets no response from the pod on {following[node]}"
            found[node] = Finding.of(POD_UNREACHABLE, Ref("Node", "", node), said)
        elif large != size:
            said = f"its pod gets a small response from {following[node]}, but only {large} of {size} bytes"
            found[node] = Finding.of(LARGE_PACKETS_LOST, Ref("Node", "", node), said)
    yield from _folded(found, pods)


def shut_in(
    pods: Mapping[str, Vantage], host: str, port: int, lookups: Lookups | None = None
) -> Iterator[Finding]:
    """Yield each node whose pod cannot connect to a server. lookups: each pod's DNS result for the host."""
    seconds = deadlines.scale_timeout(_SILENT_SECONDS)
    connects = ["sh", "-c", f'nc -w {seconds:.0f} "$1" "$2" </dev/null', "sh", host, str(port)]
    nameless, found = _nameless(lookups or {}, host), dict[str, Finding]()
    for node, done in at_once(lambda node: pods[node].run(connects, timeout=_MOST_SECONDS), pods).items():
        if done.returncode:
            said = f"its pod cannot connect to {host}:{port}: {done.stderr.strip() or 'no answer'}"
            # The lookups go by TCP, and may fail where the pod's own program gets its address by UDP.
            unnamed = nameless.get(node) if _WITHOUT_ADDRESS in done.stderr else None
            found[node] = unnamed or Finding.of(NO_EGRESS, Ref("Node", "", node), said)
    for finding in _folded(found, pods):
        is_common = finding.object == _ALL_NODES and finding.rule is NO_EGRESS
        yield replace(finding, remediation=_OF_ALL_NODES) if is_common else finding


def unresolved(lookups: Lookups, host: str) -> Iterator[Finding]:
    """Yield each node whose pod could not resolve a hostname."""
    yield from _folded(_nameless(lookups, host), lookups)


def _nameless(lookups: Lookups, host: str) -> dict[str, Finding]:
    return {
        node: Finding.of(
            POD_CANNOT_RESOLVE, Ref("Node", "", node), f"its pod cannot resolve {host} ({found})"
        )
        for node, found in lookups.items()
        if not isinstance(found, Lookup) or not found.addresses
    }


def _folded(found: Mapping[str, Finding], nodes: Collection[str]) -> Iterable[Finding]:
    """Return the findings per node, or one finding for the pod network if all nodes fail in the same way."""
    if len(found) < max(len(nodes), 2) or len({finding.rule for finding in found.values()}) > 1:
        return found.values()
    node, first = min(found.items())
    said = f"all {len(found)} nodes fail in the same way as {node}: {first.message}"
    return [replace(first, object=_ALL_NODES, message=said)]
