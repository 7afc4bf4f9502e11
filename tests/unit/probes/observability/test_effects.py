"""Expressions, relabelling, time intervals and the history of flows; the alerts of an unknown cluster."""

import json
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest

from clusterspec.probes.observability import collection, firing, flows, promql, relabelling
from clusterspec.probes.observability.history import Flow, HistoryCache
from clusterspec.probes.observability.intervals import Week
from clusterspec.probes.observability.retention import DAY, HOUR
from clusterspec.probes.observability.shipping import Labels, Pipeline
from clusterspec.probes.outcomes import CannotObserve

NOW = 1_800_000_000


@pytest.mark.parametrize(
    ("expression", "read"),
    [
        ('sum by (node) (rate(a_total{job="x", path=~"}b>"}[5m] offset 1h)) > 1e3', [("a_total", "x")]),
        ("a * on (b, c) group_left (d) e:f unless ignoring (g) h", [("a", ""), ("e:f", ""), ("h", "")]),
        (
            "a / on (b) group_right c and max_over_time(d[1h:5m]) > bool Inf",
            [("a", ""), ("c", ""), ("d", "")],
        ),
        ('label_replace(a{job!="x",cronjob="y"}, "b", "$1", "c", "(.*)") # d', [("a", "")]),
        ('{__name__=~"a|b"} or vector(1)', []),
    ],
)
def test_metric_selectors_are_extracted_from_a_promql_expression(expression, read):
    assert [(selector.metric, selector.job) for selector in promql.extract_selectors(expression)] == read


def test_threshold_comparisons_are_rewritten_with_the_bool_modifier():
    found = promql.without_thresholds('a{b!="<"} >= 3 and c != bool 0 and d<on (e) f')
    assert found.split() == 'a{b!="<"} >= bool 3 and c != bool 0 and d< bool on (e) f'.split()  # noqa: SIM905


@pytest.mark.parametrize(
    ("step", "result"),
    [
        ({"action": "labelmap", "regex": "a(.)", "replacement": "x$1"}, {"ab": "Up", "c": "d", "xb": "Up"}),
        ({"action": "labelkeep", "regex": "a."}, {"ab": "Up"}),
        ({"action": "lowercase", "source_labels": ["ab"], "target_label": "c"}, {"ab": "Up", "c": "up"}),
        ({"action": "replace", "target_label": "c"}, {"ab": "Up"}),
        ({"source_labels": ["ab"], "target_label": "c", "replacement": "$1x"}, {"ab": "Up"}),
        ({"action": "drop", "source_labels": ["ab"], "regex": None}, {"ab": "Up", "c": "d"}),
        ({"action": "drop", "source_labels": ["absent"], "regex": None}, None),
        ({"action": "keepequal", "source_labels": ["ab"], "target_label": "c"}, None),
    ],
)
def test_each_relabel_action_rewrites_or_drops_the_labels(step, result):
    found = relabelling.relabel({"ab": "Up", "c": "d"}, [step])
    assert (None if isinstance(found, relabelling.Dropped) else found) == result


@pytest.mark.parametrize(
    ("period", "hours", "first"),
    [
        ({"times": [{"start_time": "22:00", "end_time": "24:00"}], "location": "Europe/Berlin"}, 14, 21),
        ({"weekdays": ["sunday", "friday:saturday"]}, 72, 96),
        ({"days_of_month": ["-1"]}, 24, 144),
        ({}, 168, 0),
    ],
)
def test_a_mute_time_interval_expands_to_its_minutes_of_the_week(period, hours, first):
    monday = Week(datetime(2027, 1, 25, tzinfo=UTC).timestamp())
    minutes = monday.named({"mute_time_intervals": [{"name": "it", "time_intervals": [period]}]})["it"]
    assert (len(minutes) / 60, min(minutes) / 60) == (hours, first)


def every_four_hours(*amounts):
    return Flow(
        tuple((4 * HOUR * (len(amounts) - 1 - index), amount) for index, amount in enumerate(amounts))
    )


WORKING_DAY = (0, 0, 5, 9, 7, 1)


@pytest.mark.parametrize(
    ("amounts", "has_ceased"),
    [
        ((3,) * 48 + (0, 0), True),
        ((3,) * 48 + (0,), False),
        ((3,) * 30 + (0,) * 12, False),
        (WORKING_DAY * 8 + (0, 0), False),
        ((0,) * 50, False),
        ((3,) * 48 + (0,) * 20, False),
    ],
    ids=["stopped", "a moment", "first weekend", "quiet night", "never flowed", "the usual state by now"],
)
def test_a_flow_counts_as_stopped_only_if_its_pause_is_the_longest_of_the_week(amounts, has_ceased):
    assert bool(every_four_hours(*amounts).detect_stop()) is has_ceased


@pytest.mark.parametrize(
    ("amounts", "usual"),
    [
        ((1, 2, 1, 90, 80), 2),
        ((0, 0, 0, 60), 0),
        ((1, 70, 1, 90), None),
        ((1, 1, 1, 40), None),
        ((1, 900), None),
    ],
    ids=["flood", "new", "every night", "little", "no past"],
)
def test_a_flow_is_runaway_only_if_it_far_exceeds_its_history(amounts, usual):
    change = every_four_hours(*amounts).detect_surge(10, 50)
    assert (change and change.usual) == usual


def test_history_from_earlier_runs_reveals_a_namespace_that_stopped_logging():
    kept = {}

    def remember(update):
        new = update(dict(kept))
        kept.clear()
        kept.update(new)
        return new

    def counts(_labels, _start, end):
        return {("proxy",): 30, **({("worker",): 9, ("removed",): 9} if end < NOW - 3 * HOUR else {})}

    store, running = SimpleNamespace(counts=counts), [{"metadata": {"namespace": "worker"}}]
    nights = [
        list(flows.check_log_lines(store, "namespace", HistoryCache(remember), running, NOW - ago * DAY))
        for ago in range(12, -1, -1)
    ]
    assert not any(nights[:-1])
    assert [(finding.object, finding.reason) for finding in nights[-1]] == [
        ("Namespace worker", "FlowStopped")
    ]
    assert len(kept) < 80


def pod(name, image="a", node="one", args=(), **metadata):
    return {
        "metadata": {"namespace": "own", "name": name, **metadata},
        "spec": {"nodeName": node, "containers": [{"name": "main", "image": image, "args": list(args)}]},
        "status": {"conditions": [{"type": "Ready", "status": "True"}]},
    }


def answer(status, text):
    return SimpleNamespace(status=status, data=text.encode(), json=lambda: json.loads(text))


def test_a_pod_is_uncollected_only_if_the_kubelet_has_logs_that_the_store_lacks():
    def request(_method, path, **_):
        return answer(
            200, "" if "/mute/" in path else f"{datetime.fromtimestamp(NOW - 900, UTC).isoformat()} hello"
        )

    store = SimpleNamespace(
        server=SimpleNamespace(object="Service logs"),
        counts=lambda *_: {("own", "busy"): 3},
        lines=lambda question: (
            [1] if question.labels["pod"] == "quiet" and question.start < NOW - 900 else []
        ),
    )
    pods = [
        *map(pod, ("busy", "quiet", "mute", "filtered")),
        pod("far", node="two"),
        pod("opted-out", labels={"vector.dev/exclude": "true"}),
    ]
    found = collection.find_uncollected(
        Pipeline(SimpleNamespace(request=request), store, Labels("namespace", "pod", "node")), pods, NOW
    )
    assert [(finding.object, finding.message.split()[-1]) for finding in found] == [
        ("Namespace own", "own/filtered"),
        ("Node two", "own/far"),
    ]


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
