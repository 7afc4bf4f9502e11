"""What a night reports, and when."""

import dataclasses
import json
import os
import time
from pathlib import Path
from typing import Any, cast

import pytest
from prometheus_client.parser import text_string_to_metric_families

from clusterspec.nightly import channels, command, memory, notifications
from clusterspec.nightly.configuration import NightlyConfig
from clusterspec.nightly.judged_run import RunEvaluation
from clusterspec.nightly.outcome import NightlyRun, Outcome
from clusterspec.reports.evaluation.findings import RunFinding
from clusterspec.reports.record.model import Verdict
from clusterspec.target.inventory import Credential, Heartbeat, Issues, Nightly, load
from clusterspec.target.inventory.nightly import Budgets
from tests.unit.nightly.services import CHECK, READER, TOKEN, Reply, Services, services
from tests.unit.nightly.test_channels import GREEN, RED

LAB = Path(__file__).parents[3] / "inventories/lab.toml"
PLACE = {"cluster": "clusterspec-lab", "tier": "conformance"}


@pytest.fixture
def order(tmp_path: Path, watchers: Services, monkeypatch: pytest.MonkeyPatch) -> NightlyConfig:
    """An order of which every channel works."""
    monkeypatch.setenv("BEAT", CHECK)
    monkeypatch.setenv("ISSUES", TOKEN)
    monkeypatch.setenv("NOTIFY", f"json://127.0.0.1:{watchers.port}/hook")
    settings = Nightly(
        metrics=tmp_path,
        notifications="notify",
        heartbeat=Heartbeat("healthchecks", watchers.url, "beat"),
        issues=Issues(watchers.url, "ops/cluster", "issues"),
        budgets=Budgets(run=60.0),
    )
    named = {name: Credential(environment=name.upper()) for name in ("beat", "issues", "notify")}
    inventory = dataclasses.replace(load(LAB), nightly=settings, credentials=named)
    return NightlyConfig(inventory, LAB, "conformance", tmp_path / "out", tmp_path, cast("Any", None))


def figures(order: NightlyConfig) -> dict[str, float]:
    """The values in the file for node_exporter, by name and last label."""
    (file,) = cast("Path", order.inventory.nightly.metrics).glob("*.prom")
    return {
        "/".join(
            [sample.name, *(value for key, value in sample.labels.items() if key not in PLACE)]
        ): sample.value
        for family in text_string_to_metric_families(file.read_text())
        for sample in family.samples
    }


def test_green_run_sends_start_and_success_for_the_same_run_id(
    order: NightlyConfig, watchers: Services, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(NightlyConfig, "preflight", lambda _order: ())
    monkeypatch.setattr(NightlyConfig, "plants", False)
    monkeypatch.setattr(command.night, "run_specification", lambda *_, **__: RunEvaluation(Outcome.GREEN, ()))
    order.out.mkdir()
    assert command.run(order).status == Outcome.GREEN
    assert [event for event, _ in watchers.pings] == ["start", "success"]
    assert (len(set(watchers.runs)), watchers.running) == (1, None)


def test_notification_is_sent_only_when_the_outcome_changes(order: NightlyConfig, watchers: Services) -> None:
    for night in (GREEN, GREEN, RED, RED, GREEN):
        assert [*channels.report_start(order, night.started), *channels.report_outcome(order, night)] == []
    assert [each["title"] for each in watchers.hooks] == [GREEN.title, RED.title, GREEN.title]
    assert [event for event, _ in watchers.pings[1::2]] == ["success", "success", "fail", "fail", "success"]


def test_metrics_record_timestamps_and_phase_durations(order: NightlyConfig) -> None:
    later = dataclasses.replace(RED, finished=900.0, phases={"run": 75.0})
    assert [*channels.report_outcome(order, GREEN), *channels.report_outcome(order, later)] == []
    found = figures(order)
    assert found["clusterspec_night_finished_timestamp_seconds"] == 900.0
    assert found["clusterspec_night_ended_timestamp_seconds/green"] == 400.0
    assert found["clusterspec_night_ended_timestamp_seconds/red"] == 900.0
    assert found["clusterspec_night_ended_timestamp_seconds/unknown"] == 0.0
    assert found["clusterspec_night_delivered_timestamp_seconds/heartbeat"] == 900.0
    assert found["clusterspec_night_phase_seconds/run"] > found["clusterspec_night_phase_budget_seconds/run"]


def test_metrics_do_not_show_the_first_run_as_late_while_it_runs(order: NightlyConfig) -> None:
    assert [*channels.report_start(order)] == []
    found = figures(order)
    started = found["clusterspec_night_started_timestamp_seconds"]
    assert found["clusterspec_night_finished_timestamp_seconds"] == started
    assert found["clusterspec_night_ended_timestamp_seconds/green"] == started


def test_failed_channel_is_reported_through_the_others_and_retried(
    order: NightlyConfig, watchers: Services, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert [*channels.report_outcome(order, GREEN)] == []
    monkeypatch.setenv("NOTIFY", "json://127.0.0.1:1/")
    later = dataclasses.replace(RED, finished=900.0)
    (problem,) = channels.report_outcome(order, later)
    assert problem == "The notifications failed: address 1 in notify did not accept the message."
    assert watchers.pings[-1] == ("fail", f"{RED.text.replace('5 min 00 s', '13 min 20 s')}\n- {problem}")
    assert figures(order)["clusterspec_night_delivered_timestamp_seconds/notifications"] == 400.0
    monkeypatch.setenv("NOTIFY", f"json://127.0.0.1:{watchers.port}/hook")
    assert [*channels.report_outcome(order, dataclasses.replace(RED, finished=1000.0))] == []
    assert watchers.hooks[-1]["title"] == RED.title
    assert figures(order)["clusterspec_night_delivered_timestamp_seconds/notifications"] == 1000.0


def test_a_missing_credential_stops_no_other_channel(
    order: NightlyConfig, watchers: Services, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("ISSUES")
    (problem,) = channels.report_outcome(order, RED)
    assert "$ISSUES, which is not set" in problem
    assert watchers.hooks
    assert watchers.pings[-1][0] == "fail"


def test_damaged_state_file_is_read_as_empty(order: NightlyConfig) -> None:
    assert [*channels.report_outcome(order, GREEN)] == []
    assert memory.read(order.memory).ended[Outcome.GREEN.word] == GREEN.finished
    order.memory.write_text('{"finished": 7')
    assert memory.read(order.memory) == memory.NightlyState()


def test_test_messages_open_no_issue_and_record_no_result(order: NightlyConfig, watchers: Services) -> None:
    assert channels.send_test_messages(order) == dict.fromkeys(
        ("notifications", "issues", "heartbeat"), "works"
    )
    assert [event for event, _ in watchers.pings] == ["log"]
    assert watchers.issues == []


def changed(order: NightlyConfig, **settings: Any) -> NightlyConfig:
    nightly = dataclasses.replace(order.inventory.nightly, **settings)
    return dataclasses.replace(order, inventory=dataclasses.replace(order.inventory, nightly=nightly))


def test_failing_channel_has_a_zero_metric_and_a_removed_channel_has_none(
    order: NightlyConfig, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("ISSUES", "wrong")
    assert [*channels.report_start(order, GREEN.started), *channels.report_outcome(order, GREEN)] == [
        "The issues failed: the response is 401 Unauthorized."
    ]
    assert figures(order)["clusterspec_night_delivered_timestamp_seconds/issues"] == 0.0
    assert [*channels.report_outcome(changed(order, issues=None), GREEN)] == []
    assert "clusterspec_night_delivered_timestamp_seconds/issues" not in figures(order)


def test_each_address_gets_each_change_once_even_if_another_address_fails(
    order: NightlyConfig, watchers: Services, monkeypatch: pytest.MonkeyPatch
) -> None:
    with services() as pager:
        monkeypatch.setenv(
            "NOTIFY", "\n".join(f"json://127.0.0.1:{each.port}/hook" for each in (pager, watchers))
        )
        assert [*channels.report_outcome(order, GREEN)] == []
        pager.proxy += [Reply(503)] * 8
        assert [len([*channels.report_outcome(order, night)]) for night in (RED, RED, GREEN)] == [1, 1, 0]
    assert [each["type"] for each in watchers.hooks] == ["success", "failure", "success"]
    assert [each["type"] for each in pager.hooks] == ["success"]
    assert "127.0.0.1" not in order.memory.read_text()


def test_exception_in_one_channel_does_not_stop_the_others(
    order: NightlyConfig, watchers: Services, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(notifications, "try_notify", lambda *_: {}[TOKEN])
    assert [*channels.report_outcome(order, RED)] == ["The notifications failed: KeyError."]
    assert (len(watchers.issues), watchers.pings[-1][0]) == (1, "fail")


def test_metrics_of_a_former_profile_are_removed(order: NightlyConfig, tmp_path: Path) -> None:
    def after(profile: str) -> set[str]:
        assert [*channels.report_outcome(dataclasses.replace(order, profile=profile), GREEN)] == []
        for file in tmp_path.glob("*.prom"):
            os.utime(file, (time.time(), time.time()))  # the file system has a clock of its own
        return {file.stem.rpartition("-")[2] for file in tmp_path.glob("*.prom")}

    assert after("conformance") == {"conformance"}
    assert after("smoke") == {"conformance", "smoke"}
    assert after("all") == {"all"}
    os.utime(next(tmp_path.glob("*.prom")), (0, 0))
    assert after("conformance") == {"conformance"}


def test_due_time_metric_is_set_only_while_a_run_is_in_progress(order: NightlyConfig) -> None:
    assert [*channels.report_start(order, GREEN.started)] == []
    found = figures(order)
    waited = (
        found["clusterspec_night_due_timestamp_seconds"]
        - found["clusterspec_night_started_timestamp_seconds"]
    )
    assert waited == pytest.approx(6.25 * 3600)
    assert [*channels.report_outcome(order, GREEN)] == []
    assert figures(order)["clusterspec_night_due_timestamp_seconds"] == 0


@pytest.mark.parametrize(("before", "during", "beat"), [(GREEN, RED, "success"), (RED, GREEN, "fail")])
def test_run_in_a_maintenance_window_is_recorded_but_only_the_next_run_notifies(
    order: NightlyConfig, watchers: Services, before: NightlyRun, during: NightlyRun, beat: str
) -> None:
    def heard() -> tuple[list[str], list[str]]:
        return [each["title"] for each in watchers.hooks], [each["state"] for each in watchers.issues]

    assert [*channels.report_outcome(order, before)] == []
    so_far = heard()
    quiet = dataclasses.replace(during, finished=900.0, maintenance="maintenance until Monday (disks)")
    assert [*channels.report_outcome(order, quiet)] == []
    assert heard() == so_far
    assert watchers.pings[-1] == (beat, quiet.text)
    found = figures(order)
    assert found["clusterspec_night_ended_timestamp_seconds/maintenance"] == 900.0
    assert found[f"clusterspec_night_ended_timestamp_seconds/{during.outcome.word}"] == 0.0
    assert found["clusterspec_night_delivered_timestamp_seconds/issues"] == 900.0
    assert found["clusterspec_night_scenarios/pass"] == during.counts["pass"]
    assert [*channels.report_outcome(order, during)] == []
    assert heard() == ([before.title, during.title], ["open" if during is RED else "closed"])


def test_unversioned_state_file_is_migrated_without_loss(order: NightlyConfig, watchers: Services) -> None:
    stored = (Path(__file__).with_name("memory-1.json")).read_text()
    order.memory.parent.mkdir(parents=True)
    order.memory.write_text(stored)
    assert dataclasses.asdict(memory.read(order.memory)) == {
        "to_pin": "",
        "scenarios": (),
        "failures": 0,
        "findings": {},
        **json.loads(stored),
        "told": {},
        "alarmed": True,
    }
    assert [*channels.report_outcome(order, RED)] == []
    assert watchers.hooks == [], "the owner knows that it is red"
    written = json.loads(order.memory.read_text())
    assert (written["schema"], written["gate"]) == (2, json.loads(stored)["gate"])


def test_newer_state_file_is_reported_and_not_modified(order: NightlyConfig, watchers: Services) -> None:
    order.memory.parent.mkdir(parents=True)
    order.memory.write_text('{"schema": 3}')
    (problem,) = channels.report_outcome(order, GREEN)
    assert "has schema 3; this version reads up to 2" in problem
    assert (order.memory.read_text(), watchers.pings[-1][0]) == ('{"schema": 3}', "fail")


def test_first_heartbeat_is_sent_only_if_every_channel_works(
    order: NightlyConfig, watchers: Services, monkeypatch: pytest.MonkeyPatch
) -> None:
    order.out.mkdir()
    monkeypatch.setenv("ISSUES", READER)
    assert channels.send_first_heartbeat(order)["heartbeat"] == "not sent"
    assert (watchers.pings, order.memory.exists()) == ([], False)
    monkeypatch.setenv("ISSUES", TOKEN)
    assert set(channels.send_first_heartbeat(order).values()) == {"works"}
    assert [event for event, _ in watchers.pings] == ["success"]
    assert figures(order)["clusterspec_night_finished_timestamp_seconds"] > 0


def test_install_tests_the_other_channels_if_there_is_no_heartbeat(
    order: NightlyConfig, watchers: Services
) -> None:
    order.out.mkdir()
    settings = dataclasses.replace(order.inventory.nightly, heartbeat=None)
    order = dataclasses.replace(order, inventory=dataclasses.replace(order.inventory, nightly=settings))
    found = channels.send_first_heartbeat(order)
    assert (found["notifications"], set(found.values()), len(watchers.hooks)) == ("works", {"works"}, 1)


def test_reinstalling_does_not_clear_a_failing_heartbeat(order: NightlyConfig, watchers: Services) -> None:
    assert [*channels.report_outcome(order, RED)] == []
    before = figures(order)
    assert channels.send_first_heartbeat(order)["heartbeat"] == "works"
    assert (watchers.pings[-1][0], figures(order)) == ("fail", before)


def red_by(*names: str, verdict: Verdict = Verdict.FAIL) -> NightlyRun:
    found = tuple(RunFinding(f"Deployment {name}/web", "CrashLoopBackOff", ("workloads",)) for name in names)
    return dataclasses.replace(RED, findings=found, verdicts={"workloads": verdict})


def test_new_or_resolved_finding_is_notified_while_runs_stay_red(
    order: NightlyConfig, watchers: Services
) -> None:
    unseen = red_by(verdict=Verdict.UNKNOWN)
    for night in (
        red_by("wiki"),
        red_by("wiki"),
        red_by("wiki", "shop"),
        unseen,
        red_by("wiki", "shop"),
        red_by("shop"),
    ):
        assert [*channels.report_outcome(order, night)] == []
    assert [hook["title"] for hook in watchers.hooks] == [
        RED.title,
        "core is red: New: Deployment shop/web: CrashLoopBackOff.",
        "core is red: Resolved: Deployment wiki/web: CrashLoopBackOff.",
    ]
    assert "Still there: Deployment wiki/web" in watchers.hooks[1]["message"]
    (issue,) = watchers.issues
    assert [comment.splitlines()[1] for comment in issue["comments"]] == [
        hook["title"] for hook in watchers.hooks[1:]
    ]


def test_reminder_to_pin_new_scenarios_is_sent_once_while_runs_stay_green(
    order: NightlyConfig, watchers: Services
) -> None:
    outdated = dataclasses.replace(GREEN, run_id="a", to_pin="2 new scenarios to pin")
    assert not [*channels.report_outcome(order, GREEN)]
    before = len(watchers.hooks)
    for _ in range(2):
        assert not [*channels.report_outcome(order, outdated)]
    assert [hook["title"] for hook in watchers.hooks[before:]] == [
        f"{GREEN.cluster} is green: 2 new scenarios to pin"
    ]
