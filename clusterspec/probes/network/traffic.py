"""Traffic of test pods that a probe does not cause: full packets between nodes, and connections out of the cluster."""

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
    summary="A test pod gets no answer from the test pod on the next node.",
    remediation="Check the pod network on both nodes.",
    failing="A firewall between the nodes drops the tunnel's packets.",
    harmless="Small answers arrive, and large ones do not.",
)
LARGE_PACKETS_LOST = Rule(
    "LargePacketsLost",
    summary="A test pod gets small answers from another node, but not large ones.",
    remediation="Compare the MTU of the pod network with that of the way between both nodes.",
    failing="The pod network has a larger MTU than the way between the nodes.",
    harmless="The large answer arrives slowly, but whole.",
)
NO_EGRESS = Rule(
    "NoEgress",
    summary="A test pod gets no connection to a server outside the cluster.",
    remediation="Check that the node masquerades the addresses of its pods, and what its firewall forwards.",
    failing="A node does not masquerade the addresses of its pods.",
    harmless="The pod gets no address for the server's name.",
)
POD_CANNOT_RESOLVE = Rule(
    "PodCannotResolve",
    summary="A test pod gets no address for a name.",
    remediation="Check that the pod reaches cluster DNS, and read the log of cluster DNS.",
    failing="Cluster DNS has no upstream that answers.",
    harmless="The name resolves, and its server refuses the connection.",
    shallow=True,
    former_reasons=("NameNotResolved",),
)


_SILENT_SECONDS, _MOST_SECONDS = 10, 60.0
_WRITES = 'head -c "$1" /dev/zero > /tmp/www/large'
_DOWNLOADS = 'for file in index.html large; do timeout {seconds:.0f} wget -q -O - "$1/$file" | wc -c; done'
_WITHOUT_ADDRESS = "bad address"
"""What BusyBox says of a name that does not resolve."""
_ALL_NODES = Ref("PodNetwork", "", "of all nodes")
_OF_ALL_NODES = (
    "Connect to the server from a node. If that fails too, check the server and the way to it; "
    "if it works, the masquerading of the pods' addresses and the policies for egress."
)

Lookups = Mapping[str, Lookup | NetworkFailure]
"""By node."""


def offer(pods: Mapping[str, Vantage], size: int) -> None:
    """Let each test pod serve a file of so many bytes. pods: by node. Raises CannotObserve."""
    written = at_once(lambda node: pods[node].run(["sh", "-c", _WRITES, "sh", str(size)]), pods)
    for node, done in written.items():
        if done.returncode:
            raise CannotObserve("a large answer", pods[node].name, done.stderr.strip())


def stalled(pods: Mapping[str, Vantage], addresses: Mapping[str, str], size: int) -> Iterator[Finding]:
    """Yield each node whose pod does not get the offered file from the next one's in ten seconds. Both by node."""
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
            said = f"its pod gets no answer from the pod on {following[node]}"
            found[node] = Finding.of(POD_UNREACHABLE, Ref("Node", "", node), said)
        elif large != size:
            said = f"its pod gets a small answer from {following[node]}, but only {large} of {size} bytes"
            found[node] = Finding.of(LARGE_PACKETS_LOST, Ref("Node", "", node), said)
    yield from _folded(found, pods)


def shut_in(
    pods: Mapping[str, Vantage], host: str, port: int, lookups: Lookups | None = None
) -> Iterator[Finding]:
    """Yield each node whose pod gets no connection to a server. lookups: what each pod has got for its name."""
    seconds = deadlines.scale_timeout(_SILENT_SECONDS)
    connects = ["sh", "-c", f'nc -w {seconds:.0f} "$1" "$2" </dev/null', "sh", host, str(port)]
    nameless, found = _nameless(lookups or {}, host), dict[str, Finding]()
    for node, done in at_once(lambda node: pods[node].run(connects, timeout=_MOST_SECONDS), pods).items():
        if done.returncode:
            said = f"its pod gets no connection to {host}:{port}: {done.stderr.strip() or 'no answer'}"
            # The lookups go by TCP, and may fail where the pod's own program gets its address by UDP.
            unnamed = nameless.get(node) if _WITHOUT_ADDRESS in done.stderr else None
            found[node] = unnamed or Finding.of(NO_EGRESS, Ref("Node", "", node), said)
    for finding in _folded(found, pods):
        is_common = finding.object == _ALL_NODES and finding.rule is NO_EGRESS
        yield replace(finding, remediation=_OF_ALL_NODES) if is_common else finding


def unresolved(lookups: Lookups, host: str) -> Iterator[Finding]:
    """Yield each node whose pod has got no address for a name."""
    yield from _folded(_nameless(lookups, host), lookups)


def _nameless(lookups: Lookups, host: str) -> dict[str, Finding]:
    return {
        node: Finding.of(
            POD_CANNOT_RESOLVE, Ref("Node", "", node), f"its pod gets no address for {host} ({found})"
        )
        for node, found in lookups.items()
        if not isinstance(found, Lookup) or not found.addresses
    }


def _folded(found: Mapping[str, Finding], nodes: Collection[str]) -> Iterable[Finding]:
    """Return the findings of nodes; the same failure on all of them is one, and the fault of none."""
    if len(found) < max(len(nodes), 2) or len({finding.rule for finding in found.values()}) > 1:
        return found.values()
    node, first = min(found.items())
    said = f"all {len(found)} nodes fail as {node} does: {first.message}"
    return [replace(first, object=_ALL_NODES, message=said)]
