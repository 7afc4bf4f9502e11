"""Test traffic that originates in test pods: full-size packets between nodes, and egress from the cluster.

There is one test pod on each node. The `pods` arguments map each node name to a `Vantage`, which runs commands in
that node's test pod. The "next node" is the next in alphabetical order, wrapping around.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.probes import deadlines
from clusterspec.probes.nameservers.search_list import Lookup
from clusterspec.probes.network.greeting import TEST_POD_PORT
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage

POD_UNREACHABLE = Rule(
    "PodUnreachable",
    summary="A test pod gets no response from the test pod on another node.",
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


_RESPONSE_TIMEOUT_SECONDS, _COMMAND_SECONDS = 10, 60.0
_WRITE_FILE_SCRIPT = 'head -c "$1" /dev/zero > /tmp/www/large'
_DOWNLOAD_SCRIPT = (
    'for file in index.html large; do timeout {seconds:.0f} wget -q -O - "$1/$file" | wc -c; done'
)
_RESOLVE_ERROR = "bad address"
"""BusyBox's error message for a hostname that does not resolve."""
_ALL_NODES = Ref("PodNetwork", "", "of all nodes")
_ALL_NODES_ADVICE = (
    "Connect to the server from a node. If that fails too, check the server and the route to it; "
    "if it works, check pod masquerading and the egress policies."
)

Lookups = Mapping[str, Lookup | NetworkFailure]
"""DNS lookup results by node."""


def serve_large_file(pods: Mapping[str, Vantage], size: int) -> None:
    """Make each test pod serve a file of `size` bytes. Raises CannotObserve."""
    written = map_concurrently(
        lambda node: pods[node].run(["sh", "-c", _WRITE_FILE_SCRIPT, "sh", str(size)]), pods
    )
    for node, process in written.items():
        if process.returncode:
            raise CannotObserve("a large response", pods[node].name, process.stderr.strip())


def find_stalled_downloads(
    pods: Mapping[str, Vantage], addresses: Mapping[str, str], size: int
) -> Iterator[Finding]:
    """Yield each node whose pod cannot download the large file from the next node's pod within ten seconds.

    `addresses` is keyed by node.
    """
    nodes = sorted(pods)
    next_node = dict(zip(nodes, (*nodes[1:], nodes[0]), strict=True))

    def sizes(node: str) -> list[str]:
        address = addresses[next_node[node]]
        origin = f"http://{f'[{address}]' if ':' in address else address}:{TEST_POD_PORT}"
        script = _DOWNLOAD_SCRIPT.format(seconds=deadlines.scale_timeout(_RESPONSE_TIMEOUT_SECONDS))
        return pods[node].run(["sh", "-c", script, "sh", origin], timeout=_COMMAND_SECONDS).stdout.split()

    findings: dict[str, Finding] = {}
    for node, received in map_concurrently(sizes, nodes).items():
        if len(received) != 2:  # noqa: PLR2004 - the small file and the large one
            raise CannotObserve(
                "a download", pods[node].name, "the test pod did not report the downloaded sizes"
            )
        small, large = map(int, received)
        if not small:
            message = f"the node's test pod gets no response from the pod on {next_node[node]}"
            findings[node] = Finding.of(POD_UNREACHABLE, Ref("Node", "", node), message)
        elif large != size:
            message = (
                f"the node's test pod gets a small response from {next_node[node]}, but only {large} of "
                f"{size} bytes"
            )
            findings[node] = Finding.of(LARGE_PACKETS_LOST, Ref("Node", "", node), message)
    yield from _merge_common_failure(findings, pods)


def find_egress_failures(
    pods: Mapping[str, Vantage], host: str, port: int, lookups: Lookups | None = None
) -> Iterator[Finding]:
    """Yield each node whose pod cannot connect to a server. `lookups` has each pod's DNS result for the host."""
    seconds = deadlines.scale_timeout(_RESPONSE_TIMEOUT_SECONDS)
    connect_command = ["sh", "-c", f'nc -w {seconds:.0f} "$1" "$2" </dev/null', "sh", host, str(port)]
    dns_failures, findings = _collect_dns_failures(lookups or {}, host), dict[str, Finding]()
    for node, process in map_concurrently(
        lambda node: pods[node].run(connect_command, timeout=_COMMAND_SECONDS), pods
    ).items():
        if process.returncode:
            message = f"the node's test pod cannot connect to {host}:{port}: {process.stderr.strip() or 'no answer'}"
            # The lookups use TCP, so they may fail although `nc` resolves the host over UDP.
            dns_failure = dns_failures.get(node) if _RESOLVE_ERROR in process.stderr else None
            findings[node] = dns_failure or Finding.of(NO_EGRESS, Ref("Node", "", node), message)
    for finding in _merge_common_failure(findings, pods):
        is_common = finding.object == _ALL_NODES and finding.rule is NO_EGRESS
        yield replace(finding, remediation=_ALL_NODES_ADVICE) if is_common else finding


def find_dns_failures(lookups: Lookups, host: str) -> Iterator[Finding]:
    """Yield each node whose pod could not resolve a hostname."""
    yield from _merge_common_failure(_collect_dns_failures(lookups, host), lookups)


def _collect_dns_failures(lookups: Lookups, host: str) -> dict[str, Finding]:
    return {
        node: Finding.of(
            POD_CANNOT_RESOLVE, Ref("Node", "", node), f"the node's test pod cannot resolve {host} ({lookup})"
        )
        for node, lookup in lookups.items()
        if not isinstance(lookup, Lookup) or not lookup.addresses
    }


def _merge_common_failure(findings: Mapping[str, Finding], nodes: Collection[str]) -> Iterable[Finding]:
    """Return the findings per node, or one finding for the pod network if all nodes fail in the same way."""
    if len(findings) < max(len(nodes), 2) or len({finding.rule for finding in findings.values()}) > 1:
        return findings.values()
    node, first = min(findings.items())
    message = f"all {len(findings)} nodes fail in the same way as {node}: {first.message}"
    return [replace(first, object=_ALL_NODES, message=message)]
