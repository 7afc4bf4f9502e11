"""A message counts as delivered only by the service's own answer, whatever lies between."""

import dataclasses
from collections.abc import Callable
from pathlib import Path
from typing import Any, cast

import pytest

from clusterspec.core import paths
from clusterspec.nightly import bucket, delivery, heartbeat, issues, notifications
from clusterspec.nightly.configuration import NightlyConfig
from clusterspec.nightly.delivery import NotDelivered
from clusterspec.target.inventory import Bucket, Credential, Heartbeat, Issues, Nightly, load
from clusterspec.target.secret import Secret
from tests.unit.nightly.services import CHECK, GATUS, LOST, TOKEN, TRICKLE, Reply, Services, services
from tests.unit.nightly.test_channels import GREEN, RED
from tests.unit.probes.servers import Authority

LAB = load(paths.LAB_INVENTORY)


def to_bucket(url: str, name: str = "reports") -> None:
    place = Bucket(url, name, "key", "key")
    named = {"key": Credential(environment="MADE_UP_KEY")}
    inventory = dataclasses.replace(LAB, nightly=Nightly(bucket=place), credentials=named)
    bucket.upload_test_object(
        NightlyConfig(inventory, Path(), "smoke", Path(), Path(), cast("Any", None)), place
    )


SENDERS: dict[str, Callable[[str], None]] = {
    "healthchecks": lambda url: heartbeat.report_outcome(
        Heartbeat("healthchecks", url, "a"), Secret("a", CHECK), RED
    ),
    "gatus": lambda url: heartbeat.report_outcome(
        Heartbeat("gatus", url + GATUS, "a"), Secret("a", TOKEN), RED
    ),
    "issues": lambda url: issues.open_or_close_issue(
        Issues(url, "ops/cluster", "a"), Secret("a", TOKEN), RED
    ),
    "bucket": to_bucket,
    "notifications": lambda url: notifications.notify(
        Secret("a", f"{url.replace('http', 'json')}/hook"), RED
    ),
}
every_channel = pytest.mark.parametrize("send", SENDERS.values(), ids=SENDERS)


@pytest.fixture(autouse=True)
def key(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("MADE_UP_KEY", "made-up-key")


def arrived(watchers: Services) -> int:
    return sum(
        map(len, (watchers.pings, watchers.results, watchers.issues, watchers.objects, watchers.hooks))
    )


@every_channel
def test_transient_errors_are_retried_until_delivery(watchers: Services, send: Callable[[str], None]) -> None:
    watchers.proxy += [Reply(503), Reply(500), Reply(429)]
    send(watchers.url)
    assert arrived(watchers) == 1


@every_channel
def test_persistent_error_stops_after_four_attempts(watchers: Services, send: Callable[[str], None]) -> None:
    watchers.proxy += [Reply(502)] * 9
    with pytest.raises(NotDelivered):
        send(watchers.url)
    assert len(watchers.asked) == 4


@every_channel
def test_endless_response_is_abandoned_at_the_deadline(
    watchers: Services, send: Callable[[str], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(delivery, "DEADLINE_SECONDS", 0.2)
    watchers.proxy += [TRICKLE] * 4
    with pytest.raises(NotDelivered, match=r"no complete response within|did not accept"):
        send(watchers.url)


@every_channel
@pytest.mark.parametrize("status", [301, 302, 303])
def test_redirect_that_drops_the_body_is_a_delivery_failure(
    watchers: Services, send: Callable[[str], None], status: int
) -> None:
    watchers.proxy += [Reply(status, "", (("Location", f"/{CHECK}"),))] * 4
    with pytest.raises(NotDelivered) as refused:
        send(watchers.url)
    assert CHECK not in str(refused.value)
    assert arrived(watchers) == 0


def test_redirect_that_keeps_the_body_is_followed(watchers: Services) -> None:
    watchers.proxy.append(Reply(308, "", (("Location", f"/{CHECK}/fail"),)))
    SENDERS["healthchecks"](f"{watchers.url}/old")
    assert watchers.pings == [("fail", RED.text)]


@pytest.mark.parametrize("channel", ["healthchecks", "gatus", "issues", "bucket"])
@pytest.mark.parametrize("page", ["<html>Sign in</html>", "[]", '{"ok": true}'])
def test_response_from_an_unrelated_server_is_a_delivery_failure(
    watchers: Services, channel: str, page: str
) -> None:
    watchers.proxy += [Reply(200, page)] * 2
    with pytest.raises(NotDelivered, match="the response"):
        SENDERS[channel](watchers.url)


@every_channel
def test_only_a_ca_in_the_system_trust_store_is_trusted(
    send: Callable[[str], None], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    own, other = Authority.made(tmp_path, "own"), Authority.made(tmp_path, "other")
    for name in ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"):
        monkeypatch.delenv(name, raising=False)
    with services(own.server("127.0.0.1")) as watchers:
        monkeypatch.setenv("SSL_CERT_FILE", str(other.file))
        with pytest.raises(NotDelivered, match=r"REQUESTS_CA_BUNDLE|did not accept"):
            send(f"https://127.0.0.1:{watchers.port}")
        monkeypatch.setenv("SSL_CERT_FILE", str(own.file))
        send(f"https://127.0.0.1:{watchers.port}")
    assert arrived(watchers) == 1


@every_channel
def test_the_proxy_of_the_environment_is_used(
    watchers: Services, send: Callable[[str], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("no_proxy", "NO_PROXY"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("http_proxy", watchers.url)
    with services() as beyond:
        send(beyond.url)
    assert (arrived(watchers), beyond.asked) == (1, [])


def test_retry_after_beyond_the_deadline_fails_at_once(watchers: Services) -> None:
    watchers.proxy.append(Reply(429, "", (("Retry-After", "3600"),)))
    with pytest.raises(NotDelivered, match="429"):
        SENDERS["healthchecks"](watchers.url)
    assert len(watchers.asked) == 1


def test_hosted_healthchecks_failures_are_read_from_the_response_body(watchers: Services) -> None:
    beat, watchers.hosted = Heartbeat("healthchecks", watchers.url, "a"), True
    with pytest.raises(NotDelivered, match="does not know the check in mistyped"):
        heartbeat.send_test_ping(beat, Secret("mistyped", CHECK.replace("5", "6")))
    watchers.proxy.append(Reply(200, "OK (rate limited)"))
    heartbeat.report_outcome(beat, Secret("saved on Windows", f"{CHECK}\r"), GREEN)
    assert watchers.pings == [("success", GREEN.text)]


def test_issue_is_not_opened_twice_after_a_lost_response(watchers: Services) -> None:
    watchers.proxy += [None, LOST]
    SENDERS["issues"](watchers.url)
    assert [each.method for each in watchers.asked] == ["GET", "POST", "GET"]
    assert len(watchers.issues) == 1


def test_netrc_login_does_not_override_the_token(
    watchers: Services, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "netrc").write_text("machine 127.0.0.1 login ada password made-up\n")
    monkeypatch.setenv("NETRC", str(tmp_path / "netrc"))
    SENDERS["issues"](watchers.url)
    assert len(watchers.issues) == 1


def test_invalid_bucket_name_url_or_region_is_reported(watchers: Services) -> None:
    with pytest.raises(NotDelivered, match="bucket name 'My Reports' or the object key is not valid"):
        to_bucket(watchers.url, "My Reports")
    with pytest.raises(NotDelivered, match=r"bucket\.url has a path"):
        to_bucket(f"{watchers.url}/s3")
    assert watchers.asked == []
    watchers.proxy.append(
        Reply(
            400,
            "<Error><Code>AuthorizationHeaderMalformed</Code></Error>",
            (("Content-Type", "application/xml"),),
        )
    )
    with pytest.raises(NotDelivered, match="may not be in region us-east-1"):
        to_bucket(watchers.url)
