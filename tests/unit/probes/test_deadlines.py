"""Timeouts on a lab whose host is short of CPU."""

import os
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from clusterspec.core.findings.finding import Finding, Found
from clusterspec.core.findings.ref import Ref
from clusterspec.probes import deadlines, host_load
from clusterspec.probes.browser.session import PAGE_TIMEOUT_SECONDS, Visitor
from clusterspec.probes.cluster import labs
from clusterspec.probes.outcomes import TimedOut, classify
from clusterspec.probes.waiting import NeverHappened, Timeouts, eventually, holds
from clusterspec.probes.web.http import Response
from clusterspec.reports.record.model import Verdict
from clusterspec.runner import overload, verdicts
from clusterspec.runner.scheduling.concurrency import ConcurrencyLimiter
from clusterspec.target.converge import ProvisioningFailed, converge
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.resources.images import PUSH_REFUSED
from tests.unit.probes.busy_host import BusyHost, host

__all__ = ["host"]


def exhaust_wait(host: BusyHost, within: float) -> NeverHappened:
    with pytest.raises(NeverHappened) as raised:
        eventually(lambda: False, bool, expected="Gitea responds", timeouts=Timeouts(within), clock=host)
    return raised.value


def decide_verdict(error: BaseException) -> Verdict:
    overload.mark_failure(error)
    return verdicts.classify_error(error)


@pytest.mark.parametrize(("text", "load"), [("9.1 5.0 2.0 25/900 77\n", 12), ("0 0 0 0/0 0", 0), ("", 0)])
def test_host_load_is_the_number_of_runnable_tasks_per_cpu(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, text: str, load: int
) -> None:
    monkeypatch.setattr(os, "cpu_count", lambda: 2)
    (tmp_path / "loadavg").write_text(text)
    assert host_load.read_tasks_per_cpu(tmp_path / "loadavg") == load
    assert host_load.read_tasks_per_cpu(tmp_path / "missing") == 0


def test_a_slow_success_passes_on_an_overloaded_host(host: BusyHost) -> None:
    host.set_slowdown(3)
    assert eventually(lambda: host.now() > 170, bool, expected="ready", timeouts=Timeouts(60), clock=host)


@pytest.mark.parametrize(
    ("slowdown", "within", "elapsed", "verdict"),
    [
        (0.2, 60, 60, Verdict.FAIL),
        (1, 60, 60, Verdict.FAIL),
        (4.9, 60, 294, Verdict.FAIL),
        (5.1, 60, 300, Verdict.UNKNOWN),
        (10, 6, 60, Verdict.FAIL),
        (30, 6, 120, Verdict.UNKNOWN),
        (30, 0, 0, Verdict.FAIL),
    ],
)
def test_a_timed_out_wait_is_unknown_only_if_it_hit_the_extension_cap(
    host: BusyHost, slowdown: float, within: float, elapsed: float, verdict: Verdict
) -> None:
    host.set_slowdown(slowdown)
    assert decide_verdict(exhaust_wait(host, within)) is verdict
    assert host.now() == pytest.approx(elapsed, abs=0.5)


def test_only_time_lost_during_a_deadline_extends_it(host: BusyHost) -> None:
    host.set_slowdown(10, 100)
    deadline = deadlines.Deadline(30)
    host.set_slowdown(2, 10)
    host.set_slowdown(1, 10)
    assert (deadline.limit, deadline.remaining) == pytest.approx((35, 15))


def test_timer_follows_a_load_that_begins_after_its_start(host: BusyHost) -> None:
    deadline, expiries = deadlines.Deadline(10), list[float]()
    host.set_slowdown(3)
    deadline.call_on_expiry(lambda: expiries.append(host.now()), Mock(wait=host.sleep))
    assert expiries == [pytest.approx(30, abs=0.1)]


def test_assertions_fail_at_once_under_any_load(host: BusyHost) -> None:
    host.set_slowdown(30, 600)
    with pytest.raises(NeverHappened) as raised:
        holds(lambda: False, bool, expected="ready", timeouts=Timeouts(10, hold=5), clock=host)
    assert raised.value.story.looks == 1
    assert decide_verdict(raised.value) is Verdict.FAIL
    assert decide_verdict(AssertionError("wrong MTU")) is Verdict.FAIL


@pytest.mark.parametrize(
    ("slowdown", "seconds", "scaled", "verdict"),
    [(2, 600, 20, Verdict.FAIL), (30, 10, 50, Verdict.FAIL), (30, 600, 50, Verdict.UNKNOWN)],
)
def test_request_timeout_is_unknown_only_under_lasting_overload(
    host: BusyHost, slowdown: float, seconds: float, scaled: float, verdict: Verdict
) -> None:
    host.set_slowdown(slowdown, seconds)
    assert deadlines.scale_timeout(10) == pytest.approx(scaled)
    assert classify(TimeoutError(), after=10) == TimedOut()
    assert decide_verdict(AssertionError("no response")) is verdict


def test_earlier_overload_does_not_make_a_later_timeout_unknown(host: BusyHost) -> None:
    host.set_slowdown(30, 600)
    deadlines.record_expiry(10)
    host.set_slowdown(1)
    assert decide_verdict(exhaust_wait(host, 60)) is Verdict.FAIL


def test_browser_timeout_follows_the_load(host: BusyHost) -> None:
    context = Mock()
    Visitor(context, Mock(), Mock(), None)
    host.set_slowdown(2, 60)
    dict(call.args for call in context.on.call_args_list)["request"](None)
    context.set_default_timeout.assert_called_with(2 * PAGE_TIMEOUT_SECONDS * 1000)


@pytest.mark.parametrize(
    ("slowdown", "headline"), [(2, "^unit 'gitea'"), (10, "^the lab's host is overloaded")]
)
def test_gate_blames_host_overload_only_at_the_extension_cap(
    host: BusyHost, slowdown: float, headline: str
) -> None:
    host.set_slowdown(slowdown)
    inventory = SimpleNamespace(timeouts={"workload": Timeouts(60)})
    context: Any = SimpleNamespace(inventory=inventory, alive=tuple, log=lambda _unit: None)
    gate: Gate[Any] = Gate(lambda _context: ["no pod"], "Gitea is ready", timeouts="workload")
    with pytest.raises(ProvisioningFailed, match=headline):
        converge([Unit(name="gitea", layer=Layer.SERVICES, needs=(), gate=gate)], context, clock=host)


def test_concurrency_falls_with_the_load_and_recovers(host: BusyHost) -> None:
    adaptive, fixed = ConcurrencyLimiter(6, 2, is_adaptive=True), ConcurrencyLimiter(6, 2)
    for slowdown, limit in ((1, 6), (2, 3), (30, 2), (1, 6)):
        host.set_slowdown(slowdown, 10)
        assert sum(map(adaptive.can_start, range(6))) == limit
        assert fixed.can_start(5)


def test_timeouts_are_not_extended_if_load_compensation_is_disabled(host: BusyHost) -> None:
    host.set_slowdown(30, 600)
    deadlines.set_compensation(enabled=False)
    assert deadlines.scale_timeout(10) == deadlines.compute_cap(10) == 10
    assert decide_verdict(exhaust_wait(host, 60)) is Verdict.FAIL
    assert host.now() == pytest.approx(660)


def test_local_lab_is_recognized_by_its_identity(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(labs, "_HOME", tmp_path)
    (tmp_path / "lab").mkdir()
    (tmp_path / "lab/identity").write_text("lab-uid")
    assert list(filter(labs.is_local_lab, ("lab-uid", "other-uid", ""))) == ["lab-uid"]


def refuse_push(*messages: str) -> Found:
    return Found(Finding.of(PUSH_REFUSED, Ref("Host", "", "git"), message) for message in messages)


@pytest.mark.parametrize(
    ("slowdown", "error", "verdict"),
    [
        (4.4, refuse_push("error: RPC failed; HTTP 504 curl 22"), Verdict.UNKNOWN),
        (4.4, refuse_push("The requested URL returned error: 502"), Verdict.UNKNOWN),
        (4.4, AssertionError("HTTP 503 from the peer"), Verdict.UNKNOWN),
        (4.4, AssertionError("assert 504 == 200"), Verdict.UNKNOWN),
        (4.4, AssertionError("etcdserver: request timed out"), Verdict.UNKNOWN),
        (4.4, refuse_push("HTTP 413"), Verdict.FAIL),
        (4.4, refuse_push("HTTP 504", "HTTP 413"), Verdict.FAIL),
        (4.4, AssertionError("504 records"), Verdict.FAIL),
        (1.5, refuse_push("HTTP 504"), Verdict.FAIL),
    ],
)
def test_a_proxy_timeout_is_unknown_only_on_a_starved_host(
    host: BusyHost, slowdown: float, error: AssertionError, verdict: Verdict
) -> None:
    host.set_slowdown(slowdown, 60)
    assert decide_verdict(error) is verdict


@pytest.mark.parametrize(
    ("status", "within", "verdict"),
    [(504, 10, Verdict.UNKNOWN), (503, 0, Verdict.UNKNOWN), (503, 10, Verdict.FAIL), (500, 0, Verdict.FAIL)],
)
def test_after_a_full_wait_under_load_only_http_504_is_unknown(
    host: BusyHost, status: int, within: float, verdict: Verdict
) -> None:
    host.set_slowdown(3, 60)
    with pytest.raises(NeverHappened) as raised:
        eventually(
            lambda: Response(status),
            lambda _: False,
            expected="a page",
            timeouts=Timeouts(within),
            clock=host,
        )
    assert decide_verdict(raised.value) is verdict
