"""What the probes foresee of alerts and series is what the real programs do, on loopback."""

import json
import time
from contextlib import ExitStack, contextmanager
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from zoneinfo import ZoneInfo

import pytest

from clusterspec.core.findings.ref import Ref
from clusterspec.probes.observability import dispatch, firing, flows, notifications, prometheus, series
from clusterspec.probes.observability.history import HistoryCache
from clusterspec.probes.observability.servers import collect_findings
from clusterspec.probes.waiting import eventually
from clusterspec.probes.web import http
from tests.products.test_observability import SOON, a_prometheus, alert, an_alertmanager, becomes
from tests.unit.probes.servers import serving

DISKS = 'disk_free{namespace="shop"} 0\ndisk_free{namespace="wiki"} 0\n'
TOKYO = "Asia/Tokyo"


@contextmanager
def a_server(pages, received=None):
    """Serves `pages[path]`, and notes the alerts that are posted to any path but /gone."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(pages[self.path].encode())

        def do_POST(self):
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            if self.path != "/gone":
                received.update(item["labels"]["alertname"] for item in body["alerts"])
            self.send_response(404 if self.path == "/gone" else 200)
            self.end_headers()

        def log_message(self, *_):
            pass

    with serving(ThreadingHTTPServer(("127.0.0.1", 0), Handler)) as port:
        yield port


def reconfigured(folder, server, change):
    file = folder / "prometheus.yaml"
    configuration = json.loads(file.read_text())
    change(configuration)
    file.write_text(json.dumps(configuration))
    assert http.request(server.vantage, "POST", f"{server.url}/-/reload").status == 200


def silence(server, days=1, **labels):
    now = datetime.now(UTC)
    matchers = [{"name": name, "value": value, "isRegex": False} for name, value in labels.items()]
    ends = (now + timedelta(days=days)).isoformat()
    body = {
        "matchers": matchers,
        "startsAt": now.isoformat(),
        "endsAt": ends,
        "createdBy": "a",
        "comment": "b",
    }
    assert server.ask("/api/v2/silences", body).status == 200


def day(offset):
    return f"{datetime.now(ZoneInfo(TOKYO)) + timedelta(days=offset):%A}".lower()


def route(name, **settings):
    return {"matchers": [f"alertname={name}"], **settings}


def test_alerts_reported_as_muted_are_exactly_those_that_are_not_delivered(tmp_path):
    whole_day = {"times": [{"start_time": "00:00", "end_time": "24:00"}]}
    intervals = {
        "always": [whole_day],
        "dates": [{"days_of_month": ["1:-1"], "months": ["january:december"], "years": ["2020:2099"]}],
        "today": [{"weekdays": [day(0)], "location": TOKYO}],
        "later": [{"weekdays": [day(3)], "location": TOKYO}],
        "past": [{"years": ["2001"]}],
    }
    routes = [
        route("Muted", mute_time_intervals=["always"]),
        route("MutedByDates", mute_time_intervals=["dates"]),
        route("MutedToday", mute_time_intervals=["today"]),
        route("MutedLater", mute_time_intervals=["later"]),
        route("MutedOnce", mute_time_intervals=["past"]),
        route("Inactive", active_time_intervals=["past"]),
        route("NotInherited", mute_time_intervals=["always"], routes=[{"matchers": ["severity=critical"]}]),
        route("InShifts", mute_time_intervals=["today"], **{"continue": True}),
        route("InShifts", active_time_intervals=["today"]),
        route("Waits", group_wait="3h"),
        route("Warned", mute_time_intervals=["always"]),
        route("WarnedAtNight", mute_time_intervals=["today"]),
        route("Partly", routes=[{"matchers": ["namespace=shop"], "receiver": "null"}]),
        route("BySeries", routes=[{"matchers": ['namespace=~".+"'], "receiver": "null"}]),
        {"matchers": ["team=x-renamed"], "receiver": "null"},
    ]
    inhibitions = [
        {"source_matchers": ["alertname=Watchdog"], "target_matchers": ["alertname=Inhibited"]},
        {
            "source_matchers": ["alertname=Watchdog"],
            "target_matchers": ["alertname=Unequal"],
            "equal": ["namespace"],
        },
    ]
    relabelling = [
        {"action": "drop", "source_labels": ["alertname", "job"], "regex": "Dropped;disks"},
        {
            "source_labels": ["alertname"],
            "regex": "Re(?P<rest>named)",
            "target_label": "team",
            "replacement": "x-re${rest}",
        },
        {"action": "labeldrop", "regex": "cluster"},
    ]
    sent = {"Plain", "MutedLater", "MutedOnce", "NotInherited", "InShifts", "Partly", "Unequal"}
    held = {"Muted", "MutedByDates", "MutedToday", "Inactive", "Waits", "BySeries", "Inhibited", "Dropped"}
    held |= {"Renamed", "Silenced", "Named"}
    rules = [
        *(alert(name, "disk_free < 1", severity="critical", own=name) for name in sent | held),
        *(alert(name, "disk_free < 1", severity="warning") for name in ("Warned", "WarnedAtNight")),
        alert("Watchdog", severity="none"),
    ]
    received, pages = set(), {"/metrics": DISKS.replace(" 0", " 9")}
    with ExitStack() as stack:
        port = stack.enter_context(a_server(pages, received))
        configuration = {
            "route": {"receiver": "owner", "group_by": ["alertname"], "group_wait": "1s", "routes": routes},
            "receivers": [
                {"name": "null"},
                {"name": "owner", "webhook_configs": [{"url": f"http://127.0.0.1:{port}/"}]},
            ],
            "time_intervals": [
                {"name": name, "time_intervals": periods} for name, periods in intervals.items()
            ],
            "inhibit_rules": inhibitions,
        }
        alerts = stack.enter_context(an_alertmanager(tmp_path / "alerts", configuration))
        groups = [{"name": "all", "rules": rules}]
        metrics = stack.enter_context(
            a_prometheus(
                tmp_path,
                jobs={"disks": [port]},
                groups=groups,
                alerts_to=[alerts],
            )
        )
        reconfigured(
            tmp_path, metrics, lambda whole: whole["alerting"].update(alert_relabel_configs=relabelling)
        )
        silence(alerts, own="Silenced")
        silence(alerts, alertname="Named")
        eventually(
            lambda: received and prometheus.query(metrics, "disk_free"),
            bool,
            expected="a start",
            timeouts=SOON,
        )

        # No rule fires yet.
        found = list(dispatch.find_unsent_critical(metrics, alerts, time.time()))
        said = {
            name: finding for finding in found for name in finding.message.rpartition(": ")[2].split(", ")
        }
        assert {name: (finding.reason, finding.warning) for name, finding in said.items()} == {
            **dict.fromkeys(
                ("Muted", "MutedByDates", "MutedToday", "MutedLater", "Inactive"), ("Muted", False)
            ),
            **dict.fromkeys(("BySeries", "Renamed"), ("AlertNotRouted", False)),
            "Waits": ("Delayed", False),
            "Inhibited": ("Inhibited", False),
            "Dropped": ("AlertDropped", False),
            "Silenced": ("Silenced", False),
            "Named": ("Silenced", True),
            "Partly": ("AlertNotRouted", True),
        }
        assert "for 24 hours of the next week, first from" in said["MutedLater"].message
        assert "at every hour of the week" in said["Muted"].message
        assert [
            finding.message[-8:] for finding in dispatch.find_muted_warnings(metrics, alerts, time.time())
        ] == [": Warned"]

        pages["/metrics"] = DISKS
        eventually(lambda: received >= sent, bool, expected="all that are sent", timeouts=SOON)
        time.sleep(2)
        assert received == {*sent, "Watchdog"}
        listed = {
            finding.reason: finding.warning
            for finding in firing.alerts_to_findings(alerts.json("/api/v2/alerts?silenced=false"))
        }
        assert (listed["Plain"], listed["Warned"], "Watchdog" in listed) == (False, True, False)


def exposed(*names):
    return "".join(f"# HELP {name} it\n# TYPE {name} gauge\n{name} 1\n" for name in names)


def test_dropped_or_renamed_series_are_reported_but_never_exported_ones_are_not(tmp_path):
    machine = exposed("node_scrape_collector_success", *series.HOST_METRICS)
    pages = {
        "/metrics": machine + exposed("queue_depth", "unread", "backup_age") + "# TYPE job_failed gauge\n"
    }
    rules = [
        {"record": "queue:depth", "expr": "sum by (job) (queue_depth)"},
        alert("QueueLong", "queue:depth > 5"),
        alert("Rare", "job_failed > 0 or raid_degraded > 0"),
        alert("BackupOld", 'backup_age{job="backups"} > 5'),
    ]

    def relabel(*steps):
        reconfigured(
            tmp_path, server, lambda whole: whole["scrape_configs"][1].update(metric_relabel_configs=steps)
        )

    def step(action, regex):
        return {"action": action, "source_labels": ["__name__"], "regex": regex}

    def of_nodes():
        return series.check_node_series(server, {"one": "127.0.0.1"}, ["machines"])

    renamed, dropped = "ScrapeJob machines: JobRenamed", "ScrapeJob machines: SeriesDropped"
    with (
        a_server(pages) as port,
        a_prometheus(tmp_path, jobs={"machines": [port]}, groups=[{"name": "a", "rules": rules}]) as server,
    ):
        relabel(step("drop", "unread|raid_.*"))
        becomes(of_nodes)
        assert series.jobs_for_nodes(server, {"one": "127.0.0.1"}, ["kubelet"]) == ("machines",)
        assert series.jobs_for_nodes(server, {"other": "127.0.0.2"}, ["kubelet"]) == ()
        becomes(lambda: series.find_unreadable_series(server), renamed)
        relabel(step("drop", "queue_.*|node_load1"))
        becomes(lambda: series.find_unreadable_series(server), renamed, dropped)
        assert (
            "drops queue_depth of 127.0.0.1"
            in collect_findings(lambda: series.find_unreadable_series(server))[0].message
        )
        becomes(of_nodes, dropped)
        relabel(step("keep", "node_cpu.*"), step("keep", "node_memory.*"))
        eventually(
            lambda: collect_findings(of_nodes),
            lambda found: "no sample" in str(found),
            expected="none",
            timeouts=SOON,
        )
        relabel()
        pages["/metrics"] = exposed("node_scrape_collector_success", "node_load1")
        becomes(of_nodes, "ScrapeJob machines: SeriesMissing")


@pytest.mark.parametrize(
    ("page", "reasons"),
    [
        (exposed("queue_depth", *(f"other_{number}" for number in range(9))), []),
        (exposed("queue_length", *(f"other_{number}" for number in range(20))), ["FlowStopped"]),
        (exposed("queue_depth"), ["FlowStopped"]),
        (
            exposed("queue_depth") + "".join(f'hits{{path="{number}"}} 1\n' for number in range(6000)),
            ["FlowRunsAway"],
        ),
    ],
    ids=["fewer", "renamed", "collapsed", "multiplied"],
)
def test_series_are_compared_with_those_of_earlier_runs(tmp_path, page, reasons):
    earlier = {"job shop": 21.0, "metric queue_depth shop": 1.0, "pod shop/gone": 1.0}
    kept = {str(int(time.time()) - days * 86400): earlier for days in (1, 2, 3)}
    groups = [{"name": "a", "rules": [alert("QueueLong", "queue_depth > 5")]}]
    with (
        a_server({"/metrics": page}) as port,
        a_prometheus(tmp_path, jobs={"shop": [port]}, groups=groups) as server,
    ):
        eventually(
            lambda: prometheus.query(server, 'up{job="shop"} == 1'), bool, expected="a scrape", timeouts=SOON
        )
        found = flows.check_series(server, HistoryCache(lambda update: update(kept)), [], time.time())
        assert [finding.reason for finding in found] == reasons


def test_a_failing_receiver_is_reported_while_another_receiver_works(tmp_path):
    def failing():
        return notifications.find_failing_integrations(metrics, Ref("Service", "", "alerts"), time.time())

    with ExitStack() as stack:
        port = stack.enter_context(a_server({}, received := set()))
        often = {"group_wait": "0s", "group_interval": "1s", "repeat_interval": "1s"}
        configuration = {
            "route": {"receiver": "here", **often, "routes": [route("Full", receiver="gone")]},
            "receivers": [
                {"name": name, "webhook_configs": [{"url": f"http://127.0.0.1:{port}/{name}"}]}
                for name in ("here", "gone")
            ],
        }
        alerts = stack.enter_context(an_alertmanager(tmp_path / "alerts", configuration))
        metrics = stack.enter_context(
            a_prometheus(tmp_path, jobs={"alerts": [alerts.url.rpartition(":")[2]]})
        )
        alerts.ask("/api/v2/alerts", [{"labels": {"alertname": "Watchdog"}}])
        eventually(
            lambda: received and notifications.is_counted(metrics), bool, expected="a delivery", timeouts=SOON
        )
        assert collect_findings(failing) == ()
        alerts.ask("/api/v2/alerts", [{"labels": {"alertname": "Full"}}])
        becomes(failing, "Service alerts: NotDelivered")
