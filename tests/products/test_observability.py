"""The probes of metrics, alerts and logs against the real programs on loopback, in states that a lab cannot have."""

import json
import os
import subprocess
import time
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
import yaml

from clusterspec.core.findings.ref import Ref
from clusterspec.probes.observability import (
    alertmanager,
    deliveries,
    logs,
    prometheus,
    retention,
    routing,
    rules,
)
from clusterspec.probes.observability.logs import Question
from clusterspec.probes.observability.retention import DAY, HOUR
from clusterspec.probes.observability.servers import Server, collect_findings
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.probes.web import http
from tests.architecture.code import ROOT
from tests.ports import free_port
from tests.products import built
from tests.products.conftest import running
from tests.products.watching import PACKAGES, alertmanager_command
from tests.unit.probes.servers import serving

HERE = LocalVantage("this machine")
SOON = Timeouts(within=60.0, every=0.3)
WEEK = 7 * DAY
OWN = {"namespace": "clusterspec-0123abcd-x-gwx1"}


def becomes(look, *expected):
    """Wait until a look finds exactly these, as "OBJECT: REASON"."""
    eventually(
        lambda: collect_findings(look),
        lambda found: sorted(f"{one.object}: {one.reason}" for one in found) == sorted(expected),
        expected=f"only {expected}",
        timeouts=SOON,
    )


@contextmanager
def started(folder, name, port, ready, *argv):
    folder.mkdir(exist_ok=True)
    server = Server(Ref("Service", "", name), HERE, f"http://127.0.0.1:{port}", created=time.time())
    with running(folder, *argv, environment=os.environ):
        becomes(lambda: server.text(ready) and ())
        yield server


def a_prometheus(folder, *flags, jobs=None, groups=(), alerts_to=()):
    port = free_port()
    folder.mkdir(exist_ok=True)
    jobs = {"itself": [port], **(jobs or {})}
    configuration = {
        "global": {
            "scrape_interval": "1s",
            "evaluation_interval": "1s",
            "external_labels": {"cluster": "it"},
        },
        "rule_files": ["rules.yaml"],
        "alerting": {
            "alertmanagers": [{"static_configs": [{"targets": [one.url[7:] for one in alerts_to]}]}]
        },
        "scrape_configs": [
            {"job_name": job, "static_configs": [{"targets": [f"127.0.0.1:{one}" for one in ports]}]}
            for job, ports in jobs.items()
        ],
    }
    (folder / "prometheus.yaml").write_text(json.dumps(configuration))
    (folder / "rules.yaml").write_text(json.dumps({"groups": [*groups]}))
    given = ("--config.file=prometheus.yaml", "--storage.tsdb.path=data", "--web.enable-lifecycle", *flags)
    # What fires before Prometheus has discovered its Alertmanager is dropped, and by default sent again after a minute.
    given += ("--rules.alert.resend-delay=1s",)
    program = built.debian(*PACKAGES) / "prometheus"
    return started(
        folder, "prometheus", port, "/-/ready", program, f"--web.listen-address=127.0.0.1:{port}", *given
    )


def an_alertmanager(folder, configuration):
    port = free_port()
    folder.mkdir(exist_ok=True)
    (folder / "alertmanager.yaml").write_text(yaml.safe_dump(configuration))
    given = (
        "--config.file=alertmanager.yaml",
        "--storage.path=data",
        f"--web.listen-address=127.0.0.1:{port}",
    )
    return started(folder, "alertmanager", port, "/-/ready", *alertmanager_command(), *given)


def alert(name, expression="vector(1)", **labels):
    return {"alert": name, "expr": expression, "labels": labels}


def test_failing_targets_monitors_and_rules_are_reported(tmp_path):
    jobs = {"serviceMonitor/shop/wiki/0": [], "podMonitor/shop/db/0": [closed := free_port()]}
    broken = {"record": "joined", "expr": "up * on () up"}
    full = alert(
        "VolumeFull", severity="critical", namespace="shop", pod="kubelet", persistentvolumeclaim="data"
    )
    groups = [{"name": "shop", "rules": [broken, full, alert("OnPurpose", severity="critical", **OWN)]}]
    with a_prometheus(tmp_path, jobs=jobs, groups=groups) as server:
        becomes(
            lambda: prometheus.find_down_targets(server),
            f"Target podMonitor/shop/db/0/127.0.0.1:{closed}: TargetDown",
        )
        declared = [
            *map(Ref.parse, ("ServiceMonitor shop/wiki", "PodMonitor shop/db", "PodMonitor shop/new"))
        ]
        becomes(
            lambda: prometheus.find_idle_monitors(server, declared),
            "ServiceMonitor shop/wiki: SelectsNothing",
            "PodMonitor shop/new: NotLoaded",
        )
        becomes(
            lambda: prometheus.check_node_targets(server, {"a": "127.0.0.1", "b": "192.0.2.1"}, ["itself"]),
            "Node b: NoTarget",
        )
        becomes(lambda: prometheus.find_stale_jobs(server))
        unselected = {"metadata": {"namespace": "shop", "name": "new", "uid": "1"}}
        becomes(
            lambda: rules.find_failing_rules(server, [unselected]),
            "Rule shop/joined: RuleFailed",
            "PrometheusRule shop/new: NotLoaded",
        )
        becomes(lambda: rules.check_critical_alerts(server), "PersistentVolumeClaim shop/data: VolumeFull")
        becomes(lambda: prometheus.check_reload(server))
        (tmp_path / "rules.yaml").write_text("groups: 1")
        server.ask("/-/reload", {})
        becomes(lambda: prometheus.check_reload(server), "Service prometheus: ConfigurationRejected")
    becomes(lambda: prometheus.find_down_targets(server), "Service prometheus: NoAnswer")


@pytest.mark.parametrize(
    ("holds", "installed", "found"),
    [
        (WEEK, 30 * DAY, []),
        (2 * DAY, 2 * DAY + HOUR / 2, []),
        (2 * DAY, 30 * DAY, ["Service prometheus: HistoryLost"]),
        (2 * DAY, 3 * DAY, ["Service prometheus: HistoryLost"]),
    ],
    ids=["as promised", "young", "lost", "young and lost"],
)
def test_a_new_prometheus_is_distinguished_from_one_that_lost_its_samples(tmp_path, holds, installed, found):
    now = time.time()
    samples = "".join(f'up{{job="old"}} 1 {now - age:.0f}\n' for age in (holds, holds - 60))
    (tmp_path / "samples").write_text(f"{samples}# EOF\n")
    promtool = built.debian(*PACKAGES) / "promtool"
    argv = (promtool, "tsdb", "create-blocks-from", "openmetrics", "samples", "data")
    subprocess.run(argv, cwd=tmp_path, check=True, capture_output=True)
    with a_prometheus(
        tmp_path, "--storage.tsdb.retention.time=7d", "--storage.tsdb.retention.size=15GB"
    ) as server:
        old = replace(server, created=now - installed)
        becomes(lambda: retention.check_metrics_retention(old, WEEK, time.time()), *found)
        assert "RetentionShort" in {
            one.reason for one in retention.check_metrics_retention(old, WEEK + DAY, time.time())
        }
        usage = retention.measure_metrics_store(server, time.time())
        assert (usage.kept, usage.limit) == (WEEK, 15 * 1024**3)


ROUTES = {
    "receiver": "null",
    "routes": [
        {"matchers": ['{team="a, b", severity!=info}'], "receiver": "one", "continue": True},
        {
            "match": {"severity": "critical"},
            "receiver": "two",
            "routes": [{"match_re": {"job": "db|cache"}, "receiver": "one"}],
        },
        {
            "matchers": [r'path=~"c:\\\\[[:digit:]]+"', "job!~web.*"],
            "routes": [{"matchers": ["owner=''"], "receiver": "two"}],
        },
        {"matchers": ['said="a \\"quote\\""'], "receiver": "two"},
    ],
}


def test_alert_routes_resolve_to_the_same_receivers_as_in_amtool(tmp_path):
    receivers = [{"name": name} for name in ("null", "one", "two")]
    cases = [
        {"team": "a, b"},
        {"team": "a, b", "severity": "critical"},
        {"team": "a, b", "severity": "info"},
        {"severity": "critical", "job": "cache"},
        {"severity": "critical", "job": "cached"},
        {"path": "c:\\12", "said": 'a "quote"'},
        {"path": "c:\\12", "job": "website", "said": 'a "quote"'},
    ]
    with an_alertmanager(tmp_path, {"route": ROUTES, "receivers": receivers}) as server:
        configuration = alertmanager.get_config(server)
    for labels in cases:
        words = [f"{key}={json.dumps(value)}" for key, value in labels.items()]
        argv = (
            built.debian(*PACKAGES) / "amtool",
            "config",
            "routes",
            "test",
            "--config.file=alertmanager.yaml",
            *words,
        )
        said = subprocess.run(argv, cwd=tmp_path, check=True, capture_output=True, text=True).stdout.strip()
        assert ",".join(one.name for one in routing.resolve_receivers(configuration, labels)) == said, labels


@contextmanager
def receiver(status):
    """A webhook that answers with this status, and lists what it accepted."""
    got = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"])).decode()
            got.extend([json.dumps({"message": body})] if status == 200 else [])
            self.send_response(status)
            self.end_headers()

        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write("\n".join(got).encode())

        def log_message(self, *_):
            pass

    with serving(ThreadingHTTPServer(("127.0.0.1", 0), Handler)) as port:
        yield f"http://127.0.0.1:{port}/"


@contextmanager
def chain(folder, url):
    """The lab's rules, and one that fires for a scenario's namespace."""
    own = {
        "matchers": ['namespace=~"clusterspec-.*"'],
        "receiver": "test",
        "group_wait": "0s",
        "group_interval": "1s",
    }
    hooks = [{"name": "null"}, {"name": "test", "webhook_configs": [{"url": url}]}]
    (text,) = yaml.safe_load((ROOT / "provisioning/k8s/monitoring-stack/rules.yaml").read_text())[
        "data"
    ].values()
    groups = [
        *yaml.safe_load(text)["groups"],
        {"name": "pod", "rules": [alert("Failing", severity="warning", **OWN)]},
    ]
    with ExitStack() as stack:
        routes = {
            "route": {"receiver": "null", "group_by": ["alertname"], "routes": [own]},
            "receivers": hooks,
        }
        manager = stack.enter_context(an_alertmanager(folder / "a", routes))
        jobs = {"alertmanager": [manager.url.rpartition(":")[2]]}
        yield (
            stack.enter_context(a_prometheus(folder / "p", jobs=jobs, groups=groups, alerts_to=[manager])),
            manager,
        )


@pytest.mark.parametrize("listed", [True, False], ids=["by the inbox", "by the counters"])
def test_alert_delivery_is_checked_from_the_rule_to_the_receiver(tmp_path, listed):
    with receiver(200) as url, chain(tmp_path, url) as (server, manager):
        inbox = deliveries.inbox(HERE, url) if listed else None
        followed = deliveries.Followed(lambda: server, lambda: [manager], "Failing", OWN, "test", inbox)
        becomes(followed.not_firing)
        becomes(lambda: followed.undelivered("firing"))
        becomes(followed.still_firing, "Alert Failing: NotResolved")
        becomes(lambda: followed.undelivered("resolved"), "Receiver test: NotDelivered")
        becomes(lambda: followed.misrouted({}))
        becomes(
            lambda: replace(followed, receiver="another").misrouted({}), "Receiver another: AlertNotRouted"
        )
        becomes(lambda: alertmanager.find_unrouted(server, manager), "Receiver null: AlertNotRouted")
        becomes(lambda: alertmanager.check_alert_path(server, manager, "Watchdog"))
        becomes(lambda: alertmanager.check_alert_path(server, manager, "Unheard"), "Alert Unheard: NoRule")
        becomes(lambda: alertmanager.check_replicas([manager, manager]), "Service alertmanager: ClusterSplit")


def test_a_failing_receiver_raises_an_alert_and_is_reported_as_not_delivered(tmp_path):
    with receiver(503) as url, chain(tmp_path, url) as (server, manager):
        becomes(lambda: alertmanager.check_firing(server, "AlertmanagerFailedToSendAlerts", {}))
        followed = deliveries.Followed(lambda: server, lambda: [manager], "Failing", OWN, "test")
        (found,) = followed.undelivered("firing")
    assert (found.reason, found.message.rpartition("; ")[2]) == (
        "NotDelivered",
        "Alertmanager's requests fail",
    )


@pytest.mark.parametrize(
    ("matchers", "days", "why"),
    [
        (["alertname=Noisy"], 1, None),
        (["severity=critical", 'node=~"worker0|worker1"'], 7, None),
        (["alertname=Noisy"], 8, "the limit is 7 d"),
        (['alertname=~".+"'], 1, "that names no alert and no object"),
        (["severity=critical", "alertname!=Watchdog"], 1, "that names no alert and no object"),
    ],
)
def test_overlong_or_overbroad_silences_are_reported(tmp_path, matchers, days, why):
    with an_alertmanager(
        tmp_path, {"route": {"receiver": "null"}, "receivers": [{"name": "null"}]}
    ) as server:
        amtool = built.debian(*PACKAGES) / "amtool"
        given = (f"--alertmanager.url={server.url}", "--author=me", "--comment=why", f"--duration={days}d")
        subprocess.run([amtool, "silence", "add", *given, *matchers], check=True, capture_output=True)
        found = [one.message.rpartition("; ")[2] for one in alertmanager.check_silences(server, WEEK)]
    assert found == ([why] if why else [])


def test_victorialogs_queries_return_only_the_lines_of_their_tenant(tmp_path):
    port, now = free_port(), time.time()
    program = built.of_the_lab("victoria-logs") / "victoria-logs"
    flags = (
        f"-httpListenAddr=127.0.0.1:{port}",
        "-retentionPeriod=7d",
        "-retention.maxDiskSpaceUsageBytes=2GiB",
    )
    odd = 'a "b" \\ (c) ü\u2028 |'
    texts = {6 * DAY: "oldest", DAY: "last night", 20: f"in{odd}side", 10: "in side", 9 * DAY: "too old"}
    values = [[str(int((now - age) * 1e9)), text] for age, text in texts.items()]
    body = json.dumps({"streams": [{"stream": {"namespace": "shop"}, "values": values}]}).encode()
    with started(tmp_path, "logs", port, "/health", program, *flags) as server:
        tenant = logs.tenant_headers("victorialogs", "7:1")
        pushed = {"Content-Type": "application/json", **tenant}
        http.request(HERE, "POST", f"{server.url}/insert/loki/api/v1/push", headers=pushed, body=body)

        def store(age):
            return logs.make_log_store("victorialogs", replace(server, headers=tenant, created=now - age))

        becomes(lambda: retention.check_log_retention(store(6 * DAY), "namespace", WEEK, now))
        becomes(
            lambda: retention.check_log_retention(store(30 * DAY), "namespace", WEEK, now),
            "Service logs: HistoryLost",
        )
        asked = Question({"namespace": "shop"}, now - HOUR, now)
        assert [one.text for one in store(0).lines(asked)] == [f"in{odd}side", "in side"]
        assert [one.at for one in store(0).lines(replace(asked, text=odd))] == [int(values[2][0])]
        assert logs.make_log_store("victorialogs", server).lines(asked) == []
        assert store(0).values("namespace", now - HOUR, now) == {"shop"}
        assert store(0).dropped()["too_small_timestamp"] == 1
        usage = retention.measure_log_store(store(0), None, now)
    assert (usage.kept, usage.limit, usage.refusing) == (WEEK, 2 * 1024**3, False)
