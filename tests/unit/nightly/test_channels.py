"""Every channel speaks the documented protocol of its service, and no error shows an address."""

from dataclasses import replace
from typing import Any

import pytest

from clusterspec.nightly import heartbeat, notifications
from clusterspec.nightly.delivery import NotDelivered
from clusterspec.nightly.outcome import NightlyRun, Outcome
from clusterspec.target.inventory import Heartbeat
from clusterspec.target.secret import Secret
from tests.unit.nightly.services import CHECK, TOKEN, Reply, Services

GREEN = NightlyRun(
    "core", "conformance", Outcome.GREEN, 100.0, 400.0, run_id="20261222T023000Z-aaaaaa", counts={"pass": 7}
)
RED = replace(
    GREEN, outcome=Outcome.RED, reasons=("CoreDNS has no pod (6 scenarios)",), counts={"pass": 1, "fail": 6}
)


def healthchecks(watchers: Services) -> Heartbeat:
    return Heartbeat("healthchecks", watchers.url, "heartbeat")


def test_healthchecks_gets_start_and_result_pings_with_the_same_run_id(watchers: Services) -> None:
    beat, key = healthchecks(watchers), Secret("heartbeat", CHECK)
    heartbeat.report_start(beat, key, GREEN.started)
    heartbeat.report_outcome(beat, key, GREEN)
    heartbeat.report_outcome(beat, key, RED)
    assert [event for event, _ in watchers.pings] == ["start", "success", "fail"]
    assert len(set(watchers.runs)) == 1
    assert watchers.pings[-1][1].splitlines() == [
        "core is red: CoreDNS has no pod (6 scenarios)",
        "- CoreDNS has no pod (6 scenarios)",
        "run: 20261222T023000Z-aaaaaa; profile: conformance; 5 min 00 s",
        "scenarios: 1 pass, 6 fail",
    ]


def test_green_run_with_a_failed_channel_sends_a_failure_heartbeat(watchers: Services) -> None:
    heartbeat.report_outcome(
        healthchecks(watchers), Secret("heartbeat", "key/nights"), GREEN, ("The issues failed.",)
    )
    assert watchers.pings == [("fail", f"{GREEN.text}\n- The issues failed.")]


@pytest.mark.parametrize(
    ("key", "why"),
    [
        ("0bf66975-d4c7-4bf5-bcc8-b8d8a82ea278", "does not know the check"),
        ("key/twice", "409"),
        ("key/nothing", "does not know the check"),
    ],
)
def test_unknown_or_ambiguous_check_is_an_error_that_hides_the_key(
    watchers: Services, key: str, why: str
) -> None:
    with pytest.raises(NotDelivered, match=why) as refused:
        heartbeat.report_outcome(healthchecks(watchers), Secret("heartbeat", key), GREEN)
    assert key not in str(refused.value)


def test_gatus_receives_success_or_the_failure_text(watchers: Services) -> None:
    beat = Heartbeat("gatus", f"{watchers.url}/api/v1/endpoints/core_nights/external", "heartbeat")
    key = Secret("heartbeat", TOKEN)
    heartbeat.report_start(beat, key, GREEN.started)
    heartbeat.report_outcome(beat, key, GREEN)
    heartbeat.report_outcome(beat, key, RED)
    assert watchers.results == [(True, ""), (False, RED.text)]
    with pytest.raises(NotDelivered, match="401"):
        heartbeat.report_outcome(beat, Secret("heartbeat", "expired"), GREEN)


def test_notifications_go_to_every_address(watchers: Services) -> None:
    address = f"json://127.0.0.1:{watchers.port}/hook"
    notifications.notify(Secret("notifications", f"{address}\n{address}\n"), RED)
    assert [(each["title"], each["type"]) for each in watchers.hooks] == [(RED.title, "failure")] * 2


@pytest.mark.parametrize("address", ["json://127.0.0.1:1/secret-part", "nonsense://secret-part"])
def test_failing_notification_address_is_reported_by_its_number_only(
    address: str, capfd: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(NotDelivered, match=r"address 1 in notifications") as refused:
        notifications.notify(Secret("notifications", address), RED)
    assert "secret-part" not in f"{refused.value}{capfd.readouterr()}"


def test_unreachable_heartbeat_service_is_a_connection_error() -> None:
    with pytest.raises(NotDelivered, match=r"no response \(ConnectionError\)"):
        heartbeat.report_outcome(
            Heartbeat("healthchecks", "http://127.0.0.1:1", "heartbeat"), Secret("heartbeat", CHECK), GREEN
        )


def test_second_address_is_notified_if_the_first_is_invalid(watchers: Services) -> None:
    addresses = f"\ufeff# the pager\r\nnonsense://a\r\njson://127.0.0.1:{watchers.port}/hook\r\n"
    with pytest.raises(NotDelivered, match=r"URL format of address 1 in notifications$"):
        notifications.notify(Secret("notifications", addresses), RED)
    assert [each["message"] for each in watchers.hooks] == [RED.text]


@pytest.mark.parametrize(
    ("kind", "deadline", "said"),
    [("healthchecks", 6 * 3600, "grace time to 7 hours"), ("gatus", 20.5 * 3600, "interval to 46h")],
)
def test_recommended_heartbeat_settings_allow_for_the_run_deadline(
    kind: Any, deadline: float, said: str
) -> None:
    assert said in heartbeat.recommend_settings(Heartbeat(kind, "https://beats.example", "a"), deadline)


def test_wrong_heartbeat_url_is_not_reported_as_an_unknown_check(watchers: Services) -> None:
    watchers.proxy = [Reply(404, "<!doctype html><title>Not Found</title>")]
    with pytest.raises(NotDelivered, match="not from Healthchecks: check its url"):
        heartbeat.report_outcome(healthchecks(watchers), Secret("heartbeat", CHECK), GREEN)


def test_only_the_link_to_the_report_can_be_followed_and_it_survives_truncation(watchers: Services) -> None:
    link = "https://reports.example.org/runs/20251210T210411Z-0001/index.html"
    red = replace(RED, link=link, reasons=("see https://other.example.org", *["x" * 200] * 50))
    notifications.notify(Secret("notifications", f"json://127.0.0.1:{watchers.port}/hook"), red)
    (message,) = (hook["message"] for hook in watchers.hooks)
    assert (link in message.splitlines(), "https://other" in message, "more lines" in message) == (
        True,
        False,
        True,
    )
