"""Scrape targets that fail alike are one finding."""

from clusterspec.probes.observability import prometheus

NODES = {"a": "10.0.0.1", "b": "10.0.0.2", "c": "10.0.0.3", "d": "10.0.0.4"}


def build_target(node, error):
    url = f"http://{NODES[node]}:9100/metrics"
    return prometheus.Target(
        "nodes", "nodes", url, "down" if error else "up", f"Get {url}: {error}", node, "", 15
    )


def test_targets_with_the_same_error_share_a_finding(monkeypatch):
    errors = {"b": "connection refused", "a": "connection refused", "c": "i/o timeout", "d": ""}
    monkeypatch.setattr(
        prometheus, "list_targets", lambda _: [build_target(*item) for item in errors.items()]
    )
    for findings in (
        prometheus.find_down_targets(None),
        prometheus.check_node_targets(None, NODES, ["nodes"]),
    ):
        assert [(str(finding.object), finding.message.rpartition(": ")[2]) for finding in findings] == [
            ("Target nodes/a", "connection refused; the same error occurs for b"),
            ("Target nodes/c", "i/o timeout"),
        ]
