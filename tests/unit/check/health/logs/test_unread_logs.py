"""Logs that the API does not give, and the end of those that it does."""

import json

import pytest

from clusterspec.check import health
from clusterspec.check.health.logs import crashes, excerpts, selection
from clusterspec.check.health.logs.requests import NoLogs
from clusterspec.check.health.logs.sources import Why
from clusterspec.probes.outcomes import TimedOut
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ended, said
from tests.unit.check.health.rawlogs import Answering, with_answers

KUBELET = 'Get "https://192.0.2.10:10250/containerLogs/shop/web-0/app": '
REFUSES = (Why.KUBELET_REFUSES, [("KubeletRefuses", "problem")])
UNREACHABLE = (Why.KUBELET_UNREACHABLE, [("KubeletUnreachable", "warning")])


def site_with(count, ready="True"):
    site = Site("shop")
    site.add("Node", "nuc", said("Ready", ready))
    for number in range(count):
        site.workload(f"web{number}", READY, nodeName="nuc")
    return site


@pytest.mark.parametrize(
    ("answer", "expected"),
    [
        ((403, 'pods "web" is forbidden: User "ada" cannot get resource "pods/log"'), (Why.FORBIDDEN, [])),
        ((401, "the server has asked for the client to provide credentials ( pods/log web)"), REFUSES),
        ((403, "Forbidden (user=kube-apiserver, verb=get, resource=nodes) ( pods/log web)"), REFUSES),
        ((500, f"{KUBELET}remote error: tls: internal error"), REFUSES),
        ((500, f"{KUBELET}dial tcp 192.0.2.10:10250: connect: connection refused"), UNREACHABLE),
        (TimedOut(10), UNREACHABLE),
        ((401, "Unauthorized"), (Why.FAILED, [])),
        ("unable to retrieve container logs for containerd://1", (Why.REMOVED, [])),
    ],
)
def test_each_unread_log_is_saved_with_its_reason(answer, expected):
    taken = with_answers(site_with(3), Answering(lambda *_: answer))
    snapshot = health.from_json(json.loads(json.dumps(health.to_json(taken))))
    assert [log.why for log in snapshot.unread_logs] == [expected[0]] * 3
    assert [
        (finding.reason, finding.level) for finding in health.list_confirmed_findings(snapshot)
    ] == expected[1]


@pytest.mark.parametrize("answer", [(400, "container is waiting to start"), (404, 'pods "web0-0" not found')])
def test_a_log_that_does_not_exist_is_not_counted_as_unread(answer):
    assert with_answers(site_with(1), Answering(lambda *_: answer)).unread_logs == ()


def test_log_requests_to_a_kubelet_stop_after_the_first_timeout():
    api = Answering(lambda *_: TimedOut(10))
    assert len(with_answers(site_with(40), api).unread_logs) == 40
    assert len(api.asked) <= excerpts.MAX_CONCURRENT_REQUESTS


@pytest.mark.parametrize(("failing", "expected"), [(1, [Why.FAILED]), (3, [Why.KUBELET_UNREACHABLE] * 3)])
def test_one_dropped_request_does_not_make_a_kubelet_unreachable_even_if_it_is_the_first(
    monkeypatch, failing, expected
):
    monkeypatch.setattr(excerpts, "MAX_CONCURRENT_REQUESTS", 1)
    answers = iter([(500, f"{KUBELET}EOF")] * failing)
    unread = with_answers(site_with(3), Answering(lambda *_: next(answers, "served"))).unread_logs
    assert [log.why for log in unread] == expected


def test_logs_are_not_requested_from_a_node_that_is_not_ready():
    api = Answering(lambda *_: "")
    assert [log.why for log in with_answers(site_with(1, "Unknown"), api).unread_logs] == [Why.NODE_NOT_READY]
    assert api.asked == []


def test_logs_beyond_the_limit_are_counted(monkeypatch):
    monkeypatch.setattr(selection, "MAX_HEALTHY_CONTAINERS", 2)
    unread = with_answers(site_with(5), Answering(lambda *_: "")).unread_logs
    assert [log.why for log in unread] == [Why.BEYOND_LIMIT] * 3


def test_logs_are_counted_as_unread_when_log_collection_is_disabled():
    logs, unread = excerpts.collect_excerpts(health.snapshot_from_objects(site_with(2).items), NoLogs())
    assert (logs, [log.why for log in unread]) == ([], [Why.SWITCHED_OFF] * 2)


@pytest.mark.parametrize(
    "lines",
    [
        ["INFO " + "x" * 3000] * 500 + ["FATAL: no table users"],
        ["Caused by: a.B: no table users"] + ["\tat a.B.failFast(B.java:1)"] * 200,
    ],
    ids=["long lines, which the kubelet cuts", "a deep stack"],
)
def test_a_shortened_crash_log_keeps_the_line_with_the_cause(lines):
    def kubelet(_pod, options):
        return "".join(f"{line}\n" for line in lines[-int(options["tailLines"]) :])[
            : int(options["limitBytes"])
        ]

    site = Site("shop")
    site.workload("web", ended())
    kept = with_answers(site, Answering(kubelet)).logs[0].text
    assert crashes.find_key_line(kept).endswith("no table users")
    assert len(kept) < 40_000


@pytest.mark.parametrize("answer", [TimedOut(10), (500, f"{KUBELET}remote error: tls: internal error")])
def test_an_unreadable_log_is_not_a_root_cause_for_the_pods_of_its_node(answer):
    snapshot = with_answers(site_with(3), Answering(lambda *_: answer))
    assert health.trace_root_cause(snapshot, health.Ref("Deployment", "shop", "web0")).finding is None
