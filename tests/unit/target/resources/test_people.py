"""Users are created, changed and removed with their accounts, and their passwords are never written."""

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, Refused, Reset, TimedOut, Truncated
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.probes.web import http
from clusterspec.probes.web.http import Response
from clusterspec.target import secret
from clusterspec.target.identity.administration import Person
from clusterspec.target.identity.common import build_connection_error
from clusterspec.target.resources import accounts, people
from clusterspec.target.resources.accounts import Accounts
from clusterspec.target.resources.people import TemporaryUsers
from tests.unit.target.resources.notes import DEAD, EVERYBODY_S, OLD, RUN

HERE = LocalVantage("the public internet")


class Provider:
    """It has users by name, with their groups, and is unavailable for a while."""

    def __init__(self) -> None:
        self.known: dict[str, set[str]] = {}
        self.locked = set[str]()
        self.away = 0
        self.asked = 0
        self.error = OSError("HTTP 503: not now")

    def create_person(self, person: Person, groups: Any, *, enabled: bool = True) -> None:
        self.known[person.username] = set(groups)
        self._answer()
        if not enabled:
            self.locked.add(person.username)

    def remove_person(self, username: str) -> None:
        self._answer()
        self.known.pop(username, None)

    def people(self, prefix: str) -> tuple[str, ...]:
        self._answer()
        return tuple(sorted(name for name in self.known if name.startswith(prefix)))

    def join(self, username: str, group: str) -> None:
        self._answer()
        self.known[username].add(group)

    def leave(self, username: str, group: str) -> None:
        self.known[username].remove(group)

    def enable(self, username: str, enabled: bool) -> None:  # noqa: FBT001 - as the real one
        assert not enabled
        self.locked.add(username)

    def _answer(self) -> None:
        self.asked += 1
        if self.away:
            self.away -= 1
            raise self.error


class Everywhere:
    """Accounts, one of which cannot be removed."""

    def __init__(self) -> None:
        self.removed: list[list[str]] = []

    def remove(self, names: list[str]) -> list[str]:
        self.removed.append(list(names))
        return ["the account at Gitea: away"] if names else []


@pytest.fixture(autouse=True)
def _quick(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(people, "REMOVED", Timeouts(within=5.0, every=0.001))


@pytest.fixture
def provider() -> Provider:
    return Provider()


@pytest.fixture
def everywhere() -> Everywhere:
    return Everywhere()


@pytest.fixture
def said() -> list[str]:
    return []


@pytest.fixture
def own(provider: Any, everywhere: Any, said: list[str]) -> TemporaryUsers:
    return TemporaryUsers(provider, HERE, "allowed", everywhere, RUN, said.append)


def test_temporary_user_is_in_the_allowed_group_unless_created_outside_it(
    own: TemporaryUsers, provider: Provider
) -> None:
    member, outside, locked = own.make("admins"), own.make(outside=True), own.make(enabled=False)
    assert provider.known == {
        member.username: {"allowed", "admins"},
        outside.username: set(),
        locked.username: {"allowed"},
    }
    assert provider.locked == {locked.username}
    own.join(outside, "allowed")
    own.leave(member, "admins")
    own.disable(member)
    assert provider.known[outside.username] == provider.known[member.username] == {"allowed"}
    assert provider.locked == {locked.username, member.username}


def test_temporary_user_has_no_group_without_an_allowed_group(provider: Any, everywhere: Any) -> None:
    person = TemporaryUsers(provider, HERE, None, everywhere, RUN, print).make()
    assert provider.known == {person.username: set()}


def test_generated_user_password_is_passed_to_secret_listeners(own: TemporaryUsers) -> None:
    heard: dict[str, str] = {}
    with secret.notify_of_secrets(heard.__setitem__):
        person = own.make()
    assert heard[f"the password of {person.username}"] == person.password.reveal()


def test_users_are_removed_with_their_accounts_and_failures_are_reported(
    own: TemporaryUsers, provider: Provider, everywhere: Everywhere, said: list[str]
) -> None:
    names = [own.make().username, own.make().username]
    provider.away = 1
    own.remove()
    assert provider.known == {}
    assert everywhere.removed == [names], "once, however often the provider is asked"
    assert said == ["cleanup is left for the next run: the account at Gitea: away"]


def test_partly_created_user_is_removed_and_an_unavailable_provider_is_not_retried(
    own: TemporaryUsers, provider: Provider
) -> None:
    provider.away = 2
    with pytest.raises(CannotObserve, match="a new user"):
        own.make()
    with pytest.raises(CannotObserve, match=r"removed from the public internet: HTTP 503: not now"):
        own.remove()
    assert provider.asked == 2
    own.remove()
    assert provider.known == {}


@pytest.mark.parametrize("failure", [Truncated(), Reset()])
def test_closed_connection_is_reported_and_the_request_is_retried_twice(
    own: TemporaryUsers, provider: Provider, said: list[str], failure: NetworkFailure
) -> None:
    provider.error, provider.away = build_connection_error("https://auth.example.org", HERE, failure), 2
    person = own.make()
    assert len(provider.known) == 3, "each attempt has its own name"
    assert said == [f"a new user: {provider.error}; the request is repeated"] * 2
    provider.away = 3
    with pytest.raises(CannotObserve, match=str(failure)):
        own.join(person, "admins")
    own.remove()
    assert provider.known == {}


@pytest.mark.parametrize("failure", [Refused(), TimedOut(15)])
def test_request_is_not_retried_after_a_refused_connection_or_timeout(
    own: TemporaryUsers, provider: Provider, failure: NetworkFailure
) -> None:
    provider.error, provider.away = build_connection_error("https://auth.example.org", HERE, failure), 1
    with pytest.raises(CannotObserve, match=str(failure)):
        own.make()


def test_only_users_of_dead_runs_are_swept_with_their_accounts(
    own: TemporaryUsers, provider: Provider, everywhere: Everywhere
) -> None:
    provider.known = {name: set() for name in EVERYBODY_S}
    assert set(own.sweep()) == {DEAD, OLD}
    assert set(provider.known) == {*EVERYBODY_S} - {DEAD, OLD}
    assert set(everywhere.removed[0]) == {DEAD, OLD}


def parties(**claims: str) -> Any:
    planned = {
        name: SimpleNamespace(
            username_claim=claim,
            login_start=f"https://{name}.example.org/login",
            administrator=None,
            whoami=None,
        )
        for name, claim in claims.items()
    }
    return SimpleNamespace(relying_parties=planned, cluster=SimpleNamespace(domain="example.org"))


def test_accounts_are_removed_by_their_application_specific_username(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    asked: list[tuple[str, str]] = []

    def request(_vantage: Any, method: str, url: str, **_rest: Any) -> Any:
        asked.append((method, url))
        return Refused() if "gitea" in url else Response(404, body=b'{"message": "user not found"}')

    monkeypatch.setattr(http, "request", request)
    (tmp_path / "password").write_text("a-password\n")
    inventory = parties(gitea="preferred_username", grafana="email")
    vantage: Any = SimpleNamespace(name="the public internet")
    own = Accounts(inventory, vantage, None, lambda _name: tmp_path / "password")
    (failure,) = own.remove(["ada", "bob"])
    assert failure.startswith("the account of ada at gitea: cannot observe")
    base = "https://grafana.example.org/api/users/lookup?loginOrEmail="
    assert asked == [
        ("DELETE", "https://gitea.example.org/api/v1/admin/users/ada?purge=true"),
        ("GET", f"{base}ada%40{accounts.EMAIL_DOMAIN}"),
        ("GET", f"{base}bob%40{accounts.EMAIL_DOMAIN}"),
    ]


def test_matrix_helper_credentials_are_registered_as_secrets_and_it_is_deactivated_last(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    asked: list[tuple[str, str]] = []
    answers = {"/register": b'{"nonce": "n", "access_token": "a-token", "user_id": "@helper:example.org"}'}

    def request(_vantage: Any, method: str, url: str, **_rest: Any) -> Any:
        asked.append((method, url.partition("example.org")[2]))
        return Response(200, body=next((answers[end] for end in answers if url.endswith(end)), b"{}"))

    monkeypatch.setattr(http, "request", request)
    (tmp_path / "registration").write_text("shared")
    vantage: Any = SimpleNamespace(name="the public internet")
    own = Accounts(parties(matrix="preferred_username"), vantage, None, lambda _: tmp_path / "registration")
    heard: dict[str, str] = {}
    with secret.notify_of_secrets(heard.__setitem__):
        assert own.remove(["ada"]) == []
    assert "a-token" in heard.values()
    assert len([name for name in heard if name.startswith("the password of clusterspec-helper-")]) == 1
    deactivate = "/_synapse/admin/v1/deactivate/"
    assert asked[-2:] == [
        ("POST", f"{deactivate}%40ada%3Aexample.org"),
        ("POST", f"{deactivate}%40helper%3Aexample.org"),
    ]


@pytest.mark.parametrize(
    ("status", "errcode", "failures"),
    [(404, "M_NOT_FOUND", 0), (404, "M_UNRECOGNIZED", 1), (500, "M_UNKNOWN", 1)],
)
def test_matrix_helper_is_deactivated_even_if_removing_the_account_fails(
    monkeypatch, tmp_path, status, errcode, failures
):
    asked = []

    def request(_vantage, _method, url, **_rest):
        asked.append(url)
        if "/profile/" in url:
            return Response(401, body=b'{"errcode": "M_MISSING_TOKEN"}')
        if "/deactivate/%40ada" in url:
            return Response(status, body=f'{{"errcode": "{errcode}"}}'.encode())
        return Response(
            200, body=b'{"nonce": "n", "access_token": "a-token", "user_id": "@helper:example.org"}'
        )

    monkeypatch.setattr(http, "request", request)
    (tmp_path / "registration").write_text("shared")
    vantage = SimpleNamespace(name="the public internet")
    own = Accounts(parties(matrix="preferred_username"), vantage, None, lambda _: tmp_path / "registration")
    assert len(own.remove(["ada"])) == failures
    assert asked[-1].endswith("/deactivate/%40helper%3Aexample.org")
