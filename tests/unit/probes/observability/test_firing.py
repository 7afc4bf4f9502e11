"""Reads the firing alerts of a cluster without an inventory."""

import json
from types import SimpleNamespace

import pytest

from clusterspec.probes.observability import firing
from clusterspec.probes.outcomes import CannotObserve
from tests.unit.probes.observability.samples import answer, pod


class WithoutPortForwarding:
    """An API server that only proxies."""

    vantage = SimpleNamespace(name="here")

    def __init__(self, pods, answers):
        self.list = lambda *_, **__: pods
        self.request = lambda _method, path, **_: answers[path]

    def connect(self, what):
        raise CannotObserve(what, "here", "forbidden")


def alert(name, severity, state="active", **more):
    return {
        "labels": {"alertname": name, "severity": severity, "node": "one"},
        "status": {"state": state},
        **more,
    }


def test_firing_alerts_are_found_without_an_inventory():
    flags = (
        "--config.file=/a",
        "--web.listen-address=:9000",
        "--web.external-url",
        "https://example.org/alerts/",
    )
    replicas = [
        pod(
            f"am-{number}",
            "quay.io/prometheus/alertmanager:v0.28.1",
            args=flags,
            ownerReferences=[{"name": "am"}],
        )
        for number in (0, 1)
    ]
    path = "/api/v1/namespaces/own/pods/am-0:9000/proxy/alerts/api/v2/alerts"
    alerts = [
        alert("DiskFull", "critical"),
        alert("DiskSlow", "warning"),
        alert("Silenced", "critical", "suppressed"),
        alert("Throttled", "info"),
        alert("Watchdog", "critical"),
        alert("Pulse", "critical", generatorURL="http://prometheus/graph?g0.expr=vector%281%29&g0.tab=1"),
    ]
    found = firing.read_firing_alerts(
        WithoutPortForwarding(replicas, {path: answer(200, json.dumps(alerts))})
    )
    assert [(finding.object, finding.reason, finding.warning) for finding in found.findings] == [
        ("Node one", "DiskFull", False),
        ("Node one", "DiskSlow", True),
    ]
    with pytest.raises(firing.Refused):
        firing.read_firing_alerts(WithoutPortForwarding(replicas, {path: answer(403, "")}))
    with pytest.raises(CannotObserve, match="not a list of alerts"):
        firing.read_firing_alerts(WithoutPortForwarding(replicas, {path: answer(200, "{}")}))


def test_pods_with_names_similar_to_alertmanager_or_prometheus_are_not_queried():
    pods = [
        pod("exporter", "kube-prometheus", args=["--port=1"]),
        pod("bridge", "ntfy-alertmanager"),
        pod("operator", "prometheus-operator"),
        pod("agent", "prometheus:v3.5.0", args=["--config.file=/a", "--agent"]),
    ]
    assert firing.read_firing_alerts(WithoutPortForwarding(pods, {})) is None
