"""Traffic of test pods that a probe does not cause: full packets between nodes, and connections out of the cluster."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING

from clusterspec.probes.findings import Finding
from clusterspec.probes.network.greeting import PORT
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import at_once

if TYPE_CHECKING:
    from clusterspec.probes.vantage import Vantage

_SILENT_SECONDS, _MOST_SECONDS = 10, 60.0
_WRITES = 'head -c "$1" /dev/zero > /tmp/www/large'
_DOWNLOADS = (
    f'for file in index.html large; do timeout {_SILENT_SECONDS} wget -q -O - "$1/$file" | wc -c; done'
)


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
        return pods[node].run(["sh", "-c", _DOWNLOADS, "sh", origin], timeout=_MOST_SECONDS).stdout.split()

    for node, received in at_once(sizes, nodes).items():
        if len(received) != 2:  # noqa: PLR2004 - the small file and the large one
            raise CannotObserve("a download", pods[node].name, "its shell printed no sizes")
        small, large = map(int, received)
        if not small:
            said = f"its pod gets no answer from the pod on {following[node]}"
            yield Finding(f"Node {node}", "PodUnreachable", said, "Check the pod network on both nodes.")
        elif large != size:
            said = f"its pod gets a small answer from {following[node]}, but only {large} of {size} bytes"
            advice = "Compare the MTU of the pod network with that of the way between both nodes."
            yield Finding(f"Node {node}", "LargePacketsLost", said, advice)


def shut_in(pods: Mapping[str, Vantage], host: str, port: int) -> Iterator[Finding]:
    """Yield each node whose pod gets no connection to a server. pods: by node."""
    connects = ["sh", "-c", f'nc -w {_SILENT_SECONDS} "$1" "$2" </dev/null', "sh", host, str(port)]
    for node, done in at_once(lambda node: pods[node].run(connects, timeout=_MOST_SECONDS), pods).items():
        if done.returncode:
            said = f"its pod gets no connection to {host}:{port}: {done.stderr.strip() or 'no answer'}"
            advice = (
                "Check that the node masquerades the addresses of its pods, and what its firewall forwards."
            )
            yield Finding(f"Node {node}", "NoEgress", said, advice)
