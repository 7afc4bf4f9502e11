"""What a night reports, and when."""

from __future__ import annotations

import dataclasses
from pathlib import Path
from typing import Any, cast

import pytest
from prometheus_client.parser import text_string_to_metric_families

from clusterspec.inventory import Credential, Heartbeat, Issues, Nightly, load
from clusterspec.inventory.nightly import Budgets
from clusterspec.nightly import memory, reporting
from clusterspec.nightly.order import Order
from clusterspec.nightly.outcome import Outcome
from tests.unit.nightly.services import CHECK, TOKEN, Services
from tests.unit.nightly.test_channels import GREEN, RED

LAB = Path(__file__).parents[3] / "inventories/lab.toml"
PLACE = {"cluster": "clusterspec-lab", "tier": "conformance"}


@pytest.fixture
def order(tmp_path: Path, watchers: Services, monkeypatch: pytest.MonkeyPatch) -> Order:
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
    return Order(inventory, LAB, "conformance", tmp_path / "out", tmp_path, cast("Any", None))


def figures(order: Order) -> dict[str, float]:
    """The values in the file for node_exporter, by name and last label."""
    (file,) = cast("Path", order.inventory.nightly.metrics).glob("*.prom")
    return {
        "/".join(
            [sample.name, *(value for key, value in sample.labels.items() if key not in PLACE)]
        ): sample.value
        for family in text_string_to_metric_families(file.read_text())
        for sample in family.samples
    }


def test_only_a_change_is_notified_of(order: Order, watchers: Services) -> None:
    for night in (GREEN, GREEN, RED, RED, GREEN):
        assert [*reporting.begin(order), *reporting.end(order, night)] == []
    assert [each["title"] for each in watchers.hooks] == [GREEN.title, RED.title, GREEN.title]
    assert [event for event, _ in watchers.pings[1::2]] == ["success", "success", "fail", "fail", "success"]


def test_the_figures_are_times(order: Order) -> None:
    later = dataclasses.replace(RED, finished=900.0, phases={"run": 75.0})
    assert [*reporting.end(order, GREEN), *reporting.end(order, later)] == []
    found = figures(order)
    assert found["clusterspec_night_finished_timestamp_seconds"] == 900.0
    assert found["clusterspec_night_ended_timestamp_seconds/green"] == 400.0
    assert found["clusterspec_night_ended_timestamp_seconds/red"] == 900.0
    assert found["clusterspec_night_ended_timestamp_seconds/unknown"] == 0.0
    assert found["clusterspec_night_delivered_timestamp_seconds/heartbeat"] == 900.0
    assert found["clusterspec_night_phase_seconds/run"] > found["clusterspec_night_phase_budget_seconds/run"]


def test_the_first_night_is_not_late_while_it_runs(order: Order) -> None:
    assert [*reporting.begin(order)] == []
    found = figures(order)
    started = found["clusterspec_night_started_timestamp_seconds"]
    assert found["clusterspec_night_finished_timestamp_seconds"] == started
    assert found["clusterspec_night_ended_timestamp_seconds/green"] == started


def test_a_channel_that_fails_is_reported_by_the_others_and_tried_again(
    order: Order, watchers: Services, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert [*reporting.end(order, GREEN)] == []
    monkeypatch.setenv("NOTIFY", "json://127.0.0.1:1/")
    later = dataclasses.replace(RED, finished=900.0)
    (problem,) = reporting.end(order, later)
    assert problem == "The notifications failed: address 1 in notify did not accept the message."
    assert watchers.pings[-1] == ("fail", f"{RED.text.replace('5 min 00 s', '13 min 20 s')}\n- {problem}")
    assert figures(order)["clusterspec_night_delivered_timestamp_seconds/notifications"] == 400.0
    monkeypatch.setenv("NOTIFY", f"json://127.0.0.1:{watchers.port}/hook")
    assert [*reporting.end(order, dataclasses.replace(RED, finished=1000.0))] == []
    assert watchers.hooks[-1]["title"] == RED.title
    assert figures(order)["clusterspec_night_delivered_timestamp_seconds/notifications"] == 1000.0


def test_a_missing_credential_stops_no_other_channel(
    order: Order, watchers: Services, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("ISSUES")
    (problem,) = reporting.end(order, RED)
    assert "$ISSUES, which is not set" in problem
    assert watchers.hooks
    assert watchers.pings[-1][0] == "fail"


def test_a_broken_memory_is_an_empty_one(order: Order) -> None:
    assert [*reporting.end(order, GREEN)] == []
    assert memory.read(order.memory).ended[Outcome.GREEN.word] == GREEN.finished
    order.memory.write_text('{"finished": 7')
    assert memory.read(order.memory) == memory.Memory()


def test_a_test_message_changes_nothing(order: Order, watchers: Services) -> None:
    assert reporting.test(order) == dict.fromkeys(("notifications", "issues", "heartbeat"), "works")
    assert [event for event, _ in watchers.pings] == ["log"]
    assert watchers.issues == []
