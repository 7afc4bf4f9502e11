"""Whose log a file is, and which of the logs in a file are read."""

import pytest

from clusterspec.check import health
from clusterspec.check.health.logs import selection
from clusterspec.check.health.logs.paths import LogPathMatcher
from clusterspec.check.health.logs.sources import Why
from clusterspec.check.health.snapshots.omissions import Omitted
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago, ended
from tests.unit.check.health.rawlogs import GOES_ON
from tests.unit.check.health.recordings import CAUSE, CRASH, as_json, left_out, listed, loaded, stored

PODS = {
    "shop/web": ("app", "app-proxy", "shop", "logs"),
    "shop/web-app": ("main",),
    "shop/db-0": ("db",),
    "blog/db-0": ("db",),
    "shop/etcd-nuc.example.org": ("etcd", "metrics"),
    "shop/cache": ("cache", "kube-cache"),
    "shop/agent-x2k4q": ("agent", "init"),
}
PATHS = LogPathMatcher(
    {
        "kind": "Pod",
        "metadata": dict(zip(("namespace", "name"), place.split("/"), strict=True)),
        "spec": {"containers": [{"name": name} for name in names]},
    }
    for place, names in PODS.items()
)


@pytest.mark.parametrize(
    ("path", "run"),
    [
        ("web/app.log", "shop/web app"),
        ("web/app-previous.log", "shop/web app previous"),
        ("logs-web-app-proxy-20300101-120000-prev.log", "shop/web app-proxy previous"),
        ("logs-web-app-main-20300101-120000.log", "shop/web-app main"),
        ("web/app/app/logs/current.log", "shop/web app"),
        ("web/logs/app.txt", "shop/web app"),
        ("web/logs/logs.txt", "shop/web logs"),
        ("web_app_2030-01-01T12-00-00Z.out", "shop/web app"),
        (f"containers/web_shop_app-{'0a' * 32}.log", "shop/web app"),
        (f"containers/web_shop_shop-{'0a' * 32}.log", "shop/web shop"),
        ("pods/web/containers/app/logs/last-100-lines.log", "shop/web app"),
        ("podlogs/web/kubectl_--namespace_shop_logs_web_-c_app_-p", "shop/web app previous"),
        (
            "podlogs/etcd-nuc.example.org/kubectl_logs_etcd-nuc.example.org_-c_metrics",
            "shop/etcd-nuc.example.org metrics",
        ),
        ("logs/cache/cache.log", "shop/cache cache"),
        ("logs/cache/kube-cache.log", "shop/cache kube-cache"),
        ("any-collector-agent-x2k4q-init.log", "shop/agent-x2k4q init"),
        ("blog/db-0/db.log", "blog/db-0 db"),
        ("podlogs/shop-db-0", "shop/db-0 db"),
        ("podlogs/blog-db-0-previous", "blog/db-0 db previous"),
        ("db-0_blog_db.log", "blog/db-0 db"),
    ],
)
def test_a_log_path_is_matched_to_its_pod_and_container(path, run):
    pod, container, previous = PATHS.match(path).run
    assert f"{pod.namespace}/{pod.name} {container}{' previous' * previous}" == run


@pytest.mark.parametrize(
    "path",
    [
        "db-0/db.log",
        "web-app.log",
        "web.log",
        "web-2/app.log",
        "my-web/app.log",
        "webapp/main.log",
        "web/app-old.log",
        "web/app-logs-errors.log",
        "web/app/env.txt",
        "blog/web/app.log",
        "cluster-resources/pods/logs/wiki/web/app.log",
        "namespaces/wiki/pods/web/app/app/logs/current.log",
        "shop/db-0.txt",
        "logs/shop/describe_db-0.txt",
        "logs/gops-agent-x2k4q-agent-20300101-120000-stack.txt",
    ],
)
def test_an_ambiguous_or_unrelated_path_matches_no_log(path):
    assert PATHS.match(path) is None


def test_among_failing_replicas_one_whose_log_is_in_the_bundle_is_read(tmp_path):
    site = Site("shop")
    site.workload("web", ended(), ended(), ended())
    files = {"all": as_json(listed(stored(site))), "web-1/app.log": CRASH, "web-2/app.log": CRASH}
    snapshot = loaded(tmp_path, files)
    assert any(CAUSE in quote.text for quote in health.list_confirmed_findings(snapshot)[0].evidence)
    assert (snapshot.unread_logs, left_out(snapshot)) == ((), {Omitted.OTHER_LOG.value: 1})


def test_logs_missing_from_the_bundle_are_not_counted_as_over_the_limit(tmp_path, monkeypatch):
    monkeypatch.setattr(selection, "MAX_HEALTHY_CONTAINERS", 1)
    site = Site("shop")
    for name in "abcd":
        site.workload(name, READY)
    snapshot = loaded(tmp_path, {"all": as_json(listed(stored(site))), "c-0/app.log": "served\n"})
    assert {log.pod.name: log.why for log in snapshot.unread_logs} == dict.fromkeys(
        ("a-0", "b-0", "d-0"), Why.NOT_IN_FILE
    )


@pytest.mark.parametrize(("level", "reasons"), [("E", ["ErrorLogged"]), ("I", [])])
def test_the_log_of_a_ready_static_pod_is_read(tmp_path, level, reasons):
    site = Site("kube-system")
    site.add("Pod", "manager-nuc", READY, site.owned("Node", "nuc"), spec={"containers": [{"name": "app"}]})
    items = stored(site)
    items[0]["metadata"]["creationTimestamp"] = ago(0)
    log = "".join(
        f'{ago(age)} {level}0101 00:00:00.000000 1 sync.go:7] "the queue is gone"\n' for age in GOES_ON
    )
    snapshot = loaded(tmp_path, {"all": as_json(listed(items)), "manager-nuc/app.log": log})
    assert [(finding.reason, finding.level) for finding in health.list_confirmed_findings(snapshot)] == [
        (one, "warning") for one in reasons
    ]
    assert (snapshot.unread_logs, snapshot.left_out) == ((), ())
