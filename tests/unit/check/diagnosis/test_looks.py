"""Looks are taken all at once, in bounded time; what cannot be seen is a value too, and hides nothing else."""

import dataclasses
import json
import threading
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from clusterspec.check.diagnosis import causes, facts, snapshot
from clusterspec.check.diagnosis.causes import FACTS_ATTACHMENT_SUFFIX, RootCauseMatcher
from clusterspec.check.diagnosis.chapters import storage
from clusterspec.check.diagnosis.known_issue import KnownIssue
from clusterspec.check.diagnosis.snapshot import Collector, Context, Unavailable, value_or
from clusterspec.lab.faults import context
from clusterspec.lab.faults.catalogue import discover, map_causes_to_scenarios
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.storage import StorageClass
from clusterspec.reports.record.model import Attachment, Cause, Observation, Scenario, Step, Verdict
from clusterspec.runner.evidence.collectors import excerpt_log
from clusterspec.runner.fixtures import evidence
from tests.proof.record import recording
from tests.unit.lab.faults.made import target
from tests.unit.reports.made import run

SECOND = (StorageClass("fast", "x", default=True), StorageClass("slow", "x", default=True))


@dataclass(frozen=True)
class Snapshot:
    one: int | Unavailable
    two: int | Unavailable
    three: int | Unavailable


def _broken(_subject: Context) -> int:
    raise LookupError("it is not there")


def test_a_snapshot_records_each_value_or_why_its_collector_failed() -> None:
    never = threading.Event()
    collectors: Mapping[str, Collector] = {
        "one": lambda _: 1,
        "two": _broken,
        "three": lambda _: never.wait(),
    }
    found = snapshot._collect_snapshots(
        context.build_context(target()), {"a": (Snapshot, collectors)}, timeout_seconds=0.2
    )
    never.set()
    assert found["a"] == Snapshot(
        1, Unavailable("LookupError: it is not there"), Unavailable("it took more than 0.2 s")
    )
    assert snapshot.format_snapshot(found["a"]).splitlines()[:2] == ["== one", "1"]
    assert snapshot.ran_out_of_time(found["a"])
    assert not snapshot.ran_out_of_time(dataclasses.replace(found["a"], three=3))


def test_a_snapshot_sends_each_get_request_once(monkeypatch: pytest.MonkeyPatch) -> None:
    sent: list[str] = []
    monkeypatch.setattr(Api, "__init__", lambda *_: None)
    monkeypatch.setattr(Api, "request", lambda _, method, path, **__: sent.append(f"{method} {path}"))
    api = snapshot._CachingApi()
    for method, path in (("GET", "/a"), ("GET", "/b"), ("POST", "/a")) * 2:
        api.request(method, path, what=str(len(sent)))
    assert sent == ["GET /a", "GET /b", "POST /a", "POST /a"]


@pytest.mark.parametrize("chapter", snapshot.load_category_modules())
def test_every_snapshot_field_has_a_collector(chapter: str) -> None:
    module: Any = snapshot.load_category_modules()[chapter]
    assert {each.name for each in dataclasses.fields(module.Observations)} == set(module.COLLECTORS)
    unseen = module.Observations(**dict.fromkeys(module.COLLECTORS, Unavailable("no API")))
    assert facts.decode(json.loads(json.dumps(facts.encode(unseen)))) == unseen


def test_value_or_replaces_only_unavailable_and_none() -> None:
    assert value_or(Unavailable("x"), 7) == 7
    assert value_or(None, 7) == 7
    assert value_or(0, 7) == 0


def _red(*attachments: Attachment, fact: object = None) -> Scenario:
    step = Step("Then", "it holds", Verdict.FAIL, observations=(Observation("a", "prose", fact=fact),))
    return Scenario(
        "storage-class-default",
        "volumes",
        "a title",
        Verdict.FAIL,
        feature_file="features/storage/volumes.feature",
        steps=(step,),
        attachments=attachments,
    )


def _attached(classes: tuple[StorageClass, ...] | Unavailable) -> Attachment:
    empty = storage.Observations(**dict.fromkeys(storage.COLLECTORS, ()))
    text = json.dumps(facts.encode(dataclasses.replace(empty, classes=classes)))
    return Attachment(f"storage{FACTS_ATTACHMENT_SUFFIX}", "application/json", text=text)


def test_a_cause_is_matched_from_a_snapshot_or_a_step_observation() -> None:
    assert RootCauseMatcher(map_causes_to_scenarios()).causes(_red(_attached(SECOND))) == (
        "second-default-class",
    )
    assert RootCauseMatcher(map_causes_to_scenarios()).causes(_red(fact=facts.encode(SECOND))) == (
        "second-default-class",
    )
    assert (
        RootCauseMatcher(map_causes_to_scenarios()).causes(
            _red(_attached(SECOND[:1]), fact=facts.encode(SECOND[:1]))
        )
        == ()
    )
    assert (
        RootCauseMatcher(map_causes_to_scenarios()).causes(
            _red(Attachment(f"storage{FACTS_ATTACHMENT_SUFFIX}", text="could not be collected"))
        )
        == ()
    )


def test_a_passing_scenario_has_no_cause() -> None:
    green = dataclasses.replace(_red(_attached(SECOND)), verdict=Verdict.PASS)
    assert RootCauseMatcher(map_causes_to_scenarios()).causes(green) == ()


def test_a_cause_is_not_matched_to_unrelated_scenarios() -> None:
    another = dataclasses.replace(_red(_attached(SECOND)), id="x", feature_file="features/nodes/x.feature")
    assert RootCauseMatcher(map_causes_to_scenarios()).causes(another) == ()


def test_a_scenario_without_a_snapshot_uses_the_previous_one() -> None:
    naming = RootCauseMatcher(map_causes_to_scenarios())
    naming.causes(dataclasses.replace(_red(_attached(SECOND)), verdict=Verdict.UNKNOWN))
    assert naming.causes(_red()) == ("second-default-class",)


def test_an_unavailable_snapshot_field_falls_back_to_its_previous_value() -> None:
    naming = RootCauseMatcher(map_causes_to_scenarios())
    naming.causes(_red(_attached(SECOND)))
    assert naming.causes(_red(_attached(Unavailable("no answer")))) == ("second-default-class",)
    assert naming.causes(_red(_attached(SECOND[:1]))) == ()


@pytest.mark.parametrize(("underlies", "order"), [(False, ("b", "a")), (True, ("a", "b"))])
def test_a_scenario_specific_cause_ranks_first_unless_the_category_cause_underlies_it(
    monkeypatch: pytest.MonkeyPatch, order: tuple[str, ...], *, underlies: bool
) -> None:
    wide, close = (KnownIssue(slug, "", "", "", matches=lambda _: True) for slug in ("a", "b"))
    monkeypatch.setattr(
        causes, "discover", lambda: {"a": dataclasses.replace(wide, underlies=underlies), "b": close}
    )
    naming = RootCauseMatcher({"a": ("storage/*",), "b": ("storage/*", "storage-class-default")})
    assert naming.causes(_red()) == order


def test_a_saved_run_is_converted_to_a_recording(tmp_path: Path) -> None:
    red = _red(_attached(SECOND), fact=facts.encode(SECOND))
    found = recording(run(red), tmp_path, discover()["second_default_class"])
    assert found is not None
    assert found["handwritten"] is False
    assert [each["id"] for each in found["scenarios"]] == ["storage-class-default"]
    assert [each["type"] for each in found["looks"]] == ["Observations"]
    assert recording(run(red), tmp_path, discover()["rwo_rolled"]) is None


def test_the_log_excerpt_of_a_restarted_program_includes_its_panic():
    texts = ["started", "fatal error: concurrent map writes", *["a frame"] * 500, *["runs again"] * 40]
    lines = excerpt_log("\n".join(f"2030-01-01 00:00:00.0  {one}" for one in texts))
    assert (lines[0].partition("  ")[2], len(lines)) == (texts[1], 81)
    assert excerpt_log("one\npanic: two") == ["one", "panic: two"]


@pytest.mark.parametrize(
    ("traced", "classes", "again"),
    [
        (True, SECOND[:1], False),
        (True, Unavailable("LookupError: it is not there"), False),
        (True, Unavailable("it took more than 30 s"), True),
        (False, SECOND[:1], True),
        (False, SECOND, False),
    ],
)
def test_a_new_snapshot_is_taken_if_the_first_may_have_missed_the_cause(traced, classes, again):
    cause = Cause("Pod a/b", "OOMKilled", "it ran out of memory", "")
    scenario = dataclasses.replace(_red(), diagnosis=(cause,) * traced)
    seen = storage.Observations(**{**dict.fromkeys(storage.COLLECTORS, ()), "classes": classes})
    assert evidence._needs_new_snapshot(scenario, [seen]) == again
