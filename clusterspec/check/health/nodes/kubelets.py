"""Find nodes from which the API server cannot fetch logs. `kubectl exec` and `port-forward` fail too."""

from collections.abc import Iterator

from clusterspec.check.health.fields import to_single_line
from clusterspec.check.health.logs.sources import Why
from clusterspec.check.health.nodes.optional_nodes import is_optional_node
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import CONTAINER_LOGS, Rule
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.kube.status import is_condition_true

KUBELET_REFUSES = Rule(
    "KubeletRefuses",
    summary="The API server cannot fetch logs from a node: the kubelet returns 401 or 403, or a certificate is "
    "rejected.",
    remediation="Check the kubelet's serving certificate, and the API server's client certificate and its permissions.",
    failing="Every log request to a node fails with `x509: certificate has expired`.",
    harmless="The API server itself denies the user access to `pods/log`.",
    check="conditions",
    needs=("Node", CONTAINER_LOGS),
)
KUBELET_UNREACHABLE = Rule(
    "KubeletUnreachable",
    summary="A node is Ready, but the API server cannot reach its kubelet to fetch logs.",
    remediation="Check the network path from the API server to the node's address and the kubelet's port.",
    failing="Every log request to a node fails with `dial tcp 192.0.2.10:10250: i/o timeout`.",
    harmless="One request fails, and the node serves the other logs.",
    check="conditions",
    level="warning",
    needs=("Node", CONTAINER_LOGS),
)


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report Ready nodes whose kubelet served none of the requested logs."""
    for log in snapshot.unread_logs:
        node = Ref("Node", "", mapping_or_empty(snapshot.get(log.pod), "spec").get("nodeName") or "")
        if not is_condition_true(snapshot.get(node), "Ready"):
            continue
        response = Evidence(f"request for the log of {log.pod}", to_single_line(log.detail))
        if log.why == Why.KUBELET_REFUSES:
            message = f"authentication or authorization between the API server and its kubelet fails: {response.text}"
            yield Finding.of(KUBELET_REFUSES, node, message, response, aside=True)
        # Skip nodes that are allowed to be offline: a node stays Ready for a while after it disconnects.
        elif log.why == Why.KUBELET_UNREACHABLE and not is_optional_node(snapshot, node):
            message = f"it is Ready, but the API server cannot reach its kubelet: {response.text}"
            yield Finding.of(KUBELET_UNREACHABLE, node, message, response, aside=True)
