"""Steps that check that clients share a Bazel remote cache and that anonymous clients cannot write to it."""

from collections.abc import Callable
from http import HTTPStatus
from typing import Protocol

import pytest
from pytest_bdd import scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.planned import DATA_NOT_STORED, OPEN_TO_STRANGERS
from clusterspec.journeys.shared.products import host_of
from clusterspec.journeys.shared.record import Recorder
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory import Inventory

scenarios("planned/bazel_cache.feature")

CacheResponses = tuple[Response | NetworkFailure, ...]


class Entries(Protocol):
    """Two test cache entries, a file and a Bazel action result. Both contain `text`."""

    @property
    def text(self) -> bytes: ...


class Cache(Protocol):
    """A client for the remote cache at `host`, authenticated with a password."""

    @property
    def host(self) -> str: ...
    def store(self, client: Vantage, *, stranger: bool = ...) -> tuple[Entries, CacheResponses]:
        """Upload new test entries and return them with the responses. `stranger=True` uploads anonymously."""
        ...

    def fetch(self, client: Vantage, entries: Entries) -> CacheResponses:
        """Download both entries and return the responses."""
        ...


@pytest.fixture
def remote_cache(inventory: Inventory, cache_at: Callable[[str], Cache]) -> Cache:
    return cache_at(host_of(inventory, "Bazel Remote Cache"))


def _collect_statuses(responses: CacheResponses) -> set[int | None]:
    return {response.status if isinstance(response, Response) else None for response in responses}


@when("a client on the public internet stores a file and a Bazel action result", target_fixture="entries")
def client_stores(internet: Vantage, record: Recorder, remote_cache: Cache) -> Entries:
    entries, answers = remote_cache.store(internet)
    record("the answers to the client", answers, internet)
    return entries


def _require_responses(subject: str, vantage: Vantage, responses: CacheResponses) -> CacheResponses:
    """Return the responses, or raise CannotObserve if the cache is down: an outage is not a rejection."""
    if any(
        status is None or status >= HTTPStatus.INTERNAL_SERVER_ERROR
        for status in _collect_statuses(responses)
    ):
        raise CannotObserve(subject, vantage.name, "; ".join(map(str, responses)))
    return responses


@when(
    "an anonymous client on the public internet sends a file and a Bazel action result",
    target_fixture="entries",
)
def stranger_sends(internet: Vantage, record: Recorder, remote_cache: Cache) -> Entries:
    entries, answers = remote_cache.store(internet, stranger=True)
    record(
        "the responses to the anonymous client",
        _require_responses("whether an anonymous client can write", internet, answers),
        internet,
    )
    return entries


@then("the operator's workstation reads both from the cache")
def another_gets(workstation: Vantage, record: Recorder, remote_cache: Cache, entries: Entries) -> None:
    answers = record("the entries", remote_cache.fetch(workstation, entries))
    failures = [
        str(response)
        for response in answers
        if not (isinstance(response, Response) and entries.text in response.body)
    ]
    with blaming(DATA_NOT_STORED, Ref("Host", "", remote_cache.host)):
        assert not failures, f"the cache did not return the stored entries: {format_value(failures)}"


@then("the cache has neither")
def has_neither(workstation: Vantage, record: Recorder, remote_cache: Cache, entries: Entries) -> None:
    answers = record("the anonymous client's entries", remote_cache.fetch(workstation, entries))
    with blaming(OPEN_TO_STRANGERS, Ref("Host", "", remote_cache.host)):
        assert HTTPStatus.OK not in _collect_statuses(answers), (
            "the cache serves entries that an anonymous client uploaded"
        )
    if _collect_statuses(answers) != {HTTPStatus.NOT_FOUND}:
        raise CannotObserve("the anonymous client's entries", workstation.name, "; ".join(map(str, answers)))
