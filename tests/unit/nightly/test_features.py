"""The status of single features and scenarios, in the nightly run and in a schedule of selected scenarios."""

from dataclasses import replace
from functools import partial

import pytest
from prometheus_client.parser import text_string_to_metric_families

from clusterspec.nightly import channels, heartbeat, schedules
from clusterspec.nightly.delivery import NotDelivered
from clusterspec.nightly.outcome import Outcome
from clusterspec.nightly.statuses import build_statuses
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record.model import Verdict
from clusterspec.target.inventory import Credential, Heartbeat, InventoryErrors, load
from clusterspec.target.secret import Secret
from tests.unit.nightly.services import CHECK, PUSH_TOKEN, Reply
from tests.unit.nightly.test_channels import GREEN, RED
from tests.unit.nightly.test_reporting import changed, order
from tests.unit.reports import made

__all__ = ["order"]
PASS, FAIL, UNKNOWN = Verdict.PASS, Verdict.FAIL, Verdict.UNKNOWN
WIKI = """@conformance
Feature: The wiki works

  @id:login
  Scenario: A user signs in
    Then it holds

  @id:page
  Scenario Outline: A page opens
    Then <name> holds

    Examples:
      | name |
      | a    |
      | b    |

  @id:search @planned
  Scenario: A user searches
    Then it holds

  # @id:commented
"""
ALL_PASS = {"login": PASS, "page[a]": PASS, "page[b]": PASS}
NO_RECORD = replace(RED, outcome=Outcome.UNKNOWN, reasons=("The run left no record.",), finished=900.0)


def write_suite(folder):
    (folder / "features/apps").mkdir(parents=True)
    (folder / "features/apps/wiki.feature").write_text(WIKI)
    (folder / "conftest.py").write_text('pytest_plugins = ["clusterspec.plugin"]\n')
    return folder


@pytest.fixture
def config(order, watchers, tmp_path, monkeypatch):
    """A nightly run with every channel, and a monitor in Uptime Kuma for the wiki."""
    monkeypatch.setenv("WIKI", PUSH_TOKEN)
    credentials = {**order.inventory.credentials, "wiki": Credential(environment="WIKI")}
    inventory = replace(order.inventory, credentials=credentials)
    order = replace(order, inventory=inventory, suite=write_suite(tmp_path / "suite"))
    return changed(order, features={"apps/wiki": Heartbeat("uptime-kuma", watchers.url, "wiki")})


def report(config, verdicts, doubt="", problems=(), **fields):
    """Report a run whose scenarios in the wiki have these verdicts."""
    in_wiki = partial(made.scenario, feature_file="features/apps/wiki.feature", is_custom=True, seconds=1.5)
    run = made.run(*(in_wiki(name, verdict, id=name) for name, verdict in verdicts.items()))
    run = replace(run, problems=problems)
    base = replace(GREEN if {*verdicts.values()} == {PASS} else RED, schedule=config.schedule, **fields)
    statuses = build_statuses(
        run, evaluate_run(run).results, base.finished, doubt=doubt, is_selection=bool(config.schedule)
    )
    return [*channels.report_outcome(config, replace(base, scenarios=statuses))]


def read_metric(config, name):
    """Return the values of a metric in all files, by tier and id."""
    return {
        (sample.labels["tier"], sample.labels.get("id")): sample.value
        for file in config.inventory.nightly.metrics.glob("*.prom")
        for family in text_string_to_metric_families(file.read_text())
        for sample in family.samples
        if sample.name == f"clusterspec_{name}"
    }


@pytest.mark.parametrize(
    ("verdicts", "pushed"),
    [
        (ALL_PASS, [True]),
        (ALL_PASS | {"search": Verdict.PLANNED}, [True]),
        (ALL_PASS | {"login": FAIL}, [False]),
        (ALL_PASS | {"login": UNKNOWN}, [False]),
        (ALL_PASS | {"login": Verdict.NOT_RUN}, [False]),
        (ALL_PASS | {"login": Verdict.UNSUPPORTED}, [False]),
        ({"login": PASS}, []),
        ({"login": PASS, "page[a]": PASS}, []),
        ({"login": FAIL}, [False]),
        ({}, []),
    ],
)
def test_a_feature_is_up_only_if_all_its_scenarios_passed(config, watchers, verdicts, pushed):
    assert report(config, verdicts) == []
    assert [is_up for is_up, _ in watchers.results] == pushed
    assert read_metric(config, "scenario_success") == {
        ("conformance", name): verdict is PASS for name, verdict in verdicts.items()
    }


def test_a_pass_in_an_unreliable_run_is_reported_as_unknown(config, watchers):
    report(config, ALL_PASS, doubt="The fault was not detected.")
    assert watchers.results[0][1].startswith("apps/wiki is unknown: login: unknown: The fault was not")
    assert {*read_metric(config, "scenario_success").values()} == {0}


def test_metric_series_persist_during_a_run_and_show_failure_if_it_records_nothing(config, watchers):
    report(config, ALL_PASS)
    assert [*channels.report_start(config, NO_RECORD.started)] == []
    assert [*read_metric(config, "scenario_duration_seconds").values()] == [1.5] * 3
    assert [*channels.report_outcome(config, NO_RECORD)] == []
    assert [*read_metric(config, "scenario_success").values()] == [0] * 3
    assert {*read_metric(config, "scenario_last_run_timestamp_seconds").values()} == {900.0}
    assert [is_up for is_up, _ in watchers.results] == [True, False]


def test_the_first_run_of_a_schedule_reports_a_failure_if_it_records_nothing(config, watchers):
    assert [*channels.report_outcome(schedules.configure(config, ["apps"], None, 5), NO_RECORD)] == []
    assert [is_up for is_up, _ in watchers.results] == [False]
    assert read_metric(config, "schedule_failing") == {("journeys", None): 1}


def test_maintenance_window_silences_the_alert_without_reporting_success(config, watchers):
    report(config, ALL_PASS)
    report(config, ALL_PASS | {"login": FAIL}, maintenance="maintenance until Monday", finished=900.0)
    assert watchers.results[-1][0] is False
    assert {*read_metric(config, "scenario_watched").values()} == {0}


def test_a_schedule_shares_no_state_series_or_heartbeat_with_the_nightly_run(config, watchers):
    frequent = schedules.configure(config, ["apps/wiki"], None, 5)
    report(config, ALL_PASS | {"login": FAIL})
    before = (
        config.memory.read_text(),
        [*watchers.pings],
        read_metric(config, "night_finished_timestamp_seconds"),
    )
    with config.hold_lock(), frequent.hold_lock():
        assert report(frequent, ALL_PASS, finished=900.0) == []
    after = config.memory.read_text(), watchers.pings, read_metric(config, "night_finished_timestamp_seconds")
    assert after == before
    assert [issue["state"] for issue in watchers.issues] == ["open"]
    assert watchers.hooks[-1]["title"] == "core (journeys) is green"
    report(config, ALL_PASS | {"login": FAIL})
    success = read_metric(config, "scenario_success")
    assert (success["conformance", "login"], success["journeys", "login"], len(watchers.hooks)) == (0, 1, 2)


def test_the_nightly_run_keeps_the_metrics_of_a_frequent_profile(config):
    report(schedules.configure(replace(config, profile="smoke"), [], None, 15), ALL_PASS)
    report(config, ALL_PASS)
    assert {profile for profile, _ in read_metric(config, "scenario_success")} == {"smoke", "conformance"}


def test_monitor_bound_to_a_schedule_gets_results_only_from_that_schedule(config, watchers):
    config = changed(config, features={"apps": Heartbeat("uptime-kuma", watchers.url, "wiki", "journeys")})
    report(config, ALL_PASS | {"login": FAIL})
    report(schedules.configure(config, ["apps"], "hourly", 60), ALL_PASS | {"login": FAIL})
    report(schedules.configure(config, ["apps"], None, 5), ALL_PASS)
    assert [is_up for is_up, _ in watchers.results] == [True]


def test_a_failing_monitor_is_named_and_stops_no_other(config, watchers):
    features = {"login": Heartbeat("uptime-kuma", watchers.url, "beat"), **config.inventory.nightly.features}
    (problem,) = report(changed(config, features=features), ALL_PASS)
    assert "login failed: Uptime Kuma has no active monitor with the token in beat" in problem
    assert (len(watchers.results), watchers.pings[-1][0]) == (1, "fail")


def test_monitor_of_an_unknown_feature_is_reported_as_unknown(config, watchers):
    report(changed(config, features={"apps/wiky": Heartbeat("uptime-kuma", watchers.url, "wiki")}), ALL_PASS)
    assert watchers.results[0][1].startswith(
        "apps/wiky is unknown: No scenario, feature or category is called"
    )


def test_the_first_heartbeat_at_installation_sends_no_feature_results(config, watchers):
    config.out.mkdir()
    results = channels.send_first_heartbeat(config)
    assert (results["features"][:9], results["heartbeat"], watchers.results) == ("not tried", "works", [])


def test_query_parameters_in_a_push_url_do_not_turn_a_failure_into_a_success(watchers):
    for kind, path in (
        ("uptime-kuma", f"api/push/{PUSH_TOKEN}?status=up&ping="),
        ("healthchecks", f"{CHECK}?a=1"),
    ):
        heartbeat.report_outcome(
            Heartbeat(kind, watchers.url, "a"), Secret("a", f"{watchers.url}/{path}"), RED
        )
    assert (watchers.results[0][0], watchers.pings[0][0]) == (False, "fail")
    assert watchers.asked[0].query["ping"] == "300000"


@pytest.mark.parametrize(
    ("token", "reply", "error"),
    [
        (PUSH_TOKEN, Reply(200, "<!DOCTYPE html>"), "not from Uptime Kuma"),
        (PUSH_TOKEN, Reply(404, "not found"), "not from Uptime Kuma"),
        (f"https://other.example/api/push/{PUSH_TOKEN}", None, "does not begin with http://127.0.0.1"),
        (f"{PUSH_TOKEN}/../x", None, "neither a push token nor a push URL"),
    ],
)
def test_a_push_that_uptime_kuma_did_not_record_is_an_error(watchers, token, reply, error):
    watchers.proxy = [reply]
    with pytest.raises(NotDelivered, match=error) as raised:
        heartbeat.report_outcome(Heartbeat("uptime-kuma", watchers.url, "a"), Secret("a", token), GREEN)
    assert PUSH_TOKEN not in str(raised.value)


@pytest.mark.parametrize(
    ("kind", "path", "error"),
    [
        ("uptime-kuma", f"/api/push/{PUSH_TOKEN}", "features.a.url: found a push URL"),
        ("healthchecks", f"/{CHECK}", "features.a.url: found a push URL"),
        ("gatus", "/api/v1/endpoints/a/external", "features.b: found the same monitor as nightly.features.a"),
    ],
)
def test_a_push_url_or_a_shared_monitor_in_the_inventory_is_rejected(tmp_path, kind, path, error):
    monitor = f'{{kind = "{kind}", url = "https://status.example{path}", credential = "c"}}'
    file = tmp_path / "inventory.toml"
    file.write_text(f'credentials.c.environment = "C"\n[nightly.features]\na = {monitor}\nb = {monitor}\n')
    with pytest.raises(InventoryErrors, match=error) as raised:
        load(file)
    assert PUSH_TOKEN not in str(raised.value)
    assert CHECK not in str(raised.value)


@pytest.mark.parametrize(
    ("selector", "verdicts", "broken", "is_up"),
    [
        ("apps", ALL_PASS, "git", False),
        ("apps/wiki", ALL_PASS, "git", True),
        ("login", {"other": PASS}, "wiki", False),
    ],
)
def test_broken_feature_file_fails_only_the_monitors_of_that_feature(
    config, watchers, selector, verdicts, broken, is_up
):
    config = changed(config, features={selector: config.inventory.nightly.features["apps/wiki"]})
    file = f"features/apps/{broken}.feature"
    assert report(config, verdicts, problems=(f"{file}:7: no step matches",)) == []
    assert [pushed for pushed, _ in watchers.results] == [is_up]
    assert read_metric(config, "scenario_success")["conformance", file] == 0


def test_a_schedule_notifies_only_after_consecutive_failures_but_its_monitor_gets_each(config, watchers):
    frequent = schedules.configure(changed(config, failure_threshold=2), ["apps/wiki"], None, 5)
    notified = []
    for verdict in (PASS, FAIL, PASS, FAIL, FAIL, FAIL, PASS):
        watchers.hooks.clear()
        assert report(frequent, ALL_PASS | {"login": verdict}) == []
        notified.append("".join(hook["title"].split()[3].rstrip(":") for hook in watchers.hooks))
    assert notified == ["green", "", "", "", "red", "", "green"]
    assert [is_up for is_up, _ in watchers.results] == [True, False, True, False, False, False, True]


def test_the_nightly_run_notifies_of_its_first_failure_despite_a_threshold(config, watchers):
    report(changed(config, failure_threshold=2), ALL_PASS | {"login": FAIL})
    assert " is red" in watchers.hooks[0]["title"]
