"""Scrape targets, alerting rules and their metrics must remain unless their source was removed."""

import json
from dataclasses import dataclass
from types import SimpleNamespace

import pytest

from clusterspec.core.findings.ref import Ref
from clusterspec.verify.regressions.metrics import PrometheusSignals
from tests.unit.verify.regressions.runs import Runs, workload

LOST = "Deployment shop/wiki: SignalLost"


@dataclass
class Prometheus:
    health: str = "up"
    scraped: str = "2999-01-01T00:00:00Z"
    sample_count: int = 9
    has_pool: bool = True
    has_rule: bool = True
    has_series: bool = True
    has_metadata: bool = False
    rule_file: str = "- alert: QueueFull"
    object = Ref("Pod", "shop", "prometheus-1")

    def json(self, path, query="", **_options):
        if "scrape_samples" in query:
            return {"data": {"result": [{"metric": {"job": "pods"}, "value": [0, self.sample_count]}]}}
        target = {
            "scrapePool": "pods",
            "labels": {"job": "pods"},
            "discoveredLabels": {
                "__meta_kubernetes_namespace": "shop",
                "__meta_kubernetes_pod_name": "wiki-1",
            },
            "health": self.health,
            "lastScrape": self.scraped,
            "lastError": 'Get "http://wiki/metrics?token=secret": EOF',
        }
        rule = {"type": "alerting", "name": "QueueFull", "query": "queue_length > 9"}
        series = {"metric": {"__name__": "queue_length", "job": "pods"}, "value": [0, "1"]}
        data = {
            "targets": {"activeTargets": [target] * bool(self.health)},
            "targets/metadata": [{"target": {"job": "pods"}}] * self.has_metadata,
            "status/config": {"yaml": json.dumps({"scrape_configs": [{"job_name": "pods"}] * self.has_pool})},
            "rules": {"groups": [{"rules": [rule] * self.has_rule}]},
            "query": {"result": [series] * self.has_series},
        }
        return {"data": data[path.removeprefix("/api/v1/")]}


@pytest.mark.parametrize(
    ("after", "image", "findings"),
    [
        (Prometheus(), "wiki:2", []),
        (Prometheus("down"), "wiki:2", [LOST]),
        (Prometheus("down"), "wiki:1", [f"{LOST} (warning)"]),
        (Prometheus("down", "2000-01-01T00:00:00Z"), "wiki:2", []),
        (Prometheus("unknown", "0001-01-01T00:00:00Z"), "wiki:2", []),
        (Prometheus(sample_count=0), "wiki:2", [LOST]),
        (Prometheus(sample_count=0), "wiki:1", []),
        (Prometheus(""), "wiki:2", [LOST]),
        (Prometheus("", has_pool=False, has_series=False), "wiki:2", []),
        (Prometheus("", has_series=False), None, []),
        (Prometheus(has_series=False), "wiki:2", [LOST]),
        (Prometheus(has_series=False, has_metadata=True), "wiki:2", []),
        (Prometheus(has_rule=False), "wiki:1", ["ConfigMap shop/rules: SignalLost (warning)"]),
        (Prometheus(has_rule=False, rule_file="# - alert: QueueFull"), "wiki:1", []),
    ],
)
def test_missing_metric_is_reported_only_if_its_source_still_exists(world, after, image, findings):
    servers = iter([Prometheus(), after])
    run = Runs(world, lambda context, before: PrometheusSignals(context, next(servers), before).observe())
    prometheus = workload("prometheus")
    prometheus[2]["spec"]["volumes"] = [{"name": "rules", "configMap": {"name": "rules"}}]
    api = SimpleNamespace(
        list=lambda *_: [{"metadata": {"name": "rules"}, "data": {"rules.yaml": after.rule_file}}]
    )
    assert run(*prometheus, *workload(image="wiki:1")) == []
    assert run(*prometheus, *(workload(image=image) if image else ()), api=api) == findings
    assert "secret" not in str(run.result)
