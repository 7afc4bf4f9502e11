"""Steps that check that ActivityWatch stores a user's events and hides them from anonymous users."""

import secrets
from dataclasses import dataclass
from http import HTTPStatus
from typing import Protocol

from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.planned import DATA_NOT_STORED, OPEN_TO_STRANGERS
from clusterspec.journeys.rules.shared import LOGIN_NOT_COMPLETED
from clusterspec.journeys.shared.people import SsoUsers
from clusterspec.journeys.shared.products import host_of
from clusterspec.journeys.shared.record import Recorder
from clusterspec.probes.oidc import codes
from clusterspec.probes.oidc.signin import Callback, Denied
from clusterspec.probes.oidc.walk import LoginSession, Page
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory

scenarios("planned/activitywatch.feature")

_PRODUCT = "ActivityWatch"


class Buckets(Protocol):
    """Creates temporary buckets, ActivityWatch's containers for events."""

    def make(self, user: LoginSession, host: str, text: str) -> tuple[str, Page | NetworkFailure]:
        """Store an event with this text in a new bucket. Return the bucket's events URL and the last response."""
        ...


@dataclass(frozen=True, slots=True)
class Event:
    """A test event: its unique text, and the URL that lists it."""

    url: str
    text: str

    def is_in(self, page: Page | NetworkFailure) -> bool:
        """Return whether a response contains this event."""
        return isinstance(page, Page) and self.text in page.text


def _get_site_ref(inventory: Inventory) -> Ref:
    return Ref("Host", "", host_of(inventory, _PRODUCT))


def _open_site(user: LoginSession, inventory: Inventory) -> Page | NetworkFailure:
    """Open ActivityWatch and follow redirects until one points to the identity provider."""
    provider = f"https://{inventory.host_of('identity')}/"
    return user.follow(
        user.get(f"https://{_get_site_ref(inventory).name}/"), lambda url: url.startswith(provider)
    )


def _sign_in(user: LoginSession, inventory: Inventory, people: SsoUsers) -> Page | Denied | NetworkFailure:
    """Sign in and return the resulting page. If no login is required, the scenario's last step reports that."""
    page = _open_site(user, inventory)
    if not isinstance(page, Page) or not page.location:
        return page
    person = people.make()
    callback = codes.sign_in(user, inventory.identity.kind, page.location, person.username, person.password)
    return (
        user.follow(user.get(callback.url), lambda _: False) if isinstance(callback, Callback) else callback
    )


@given("a user on the public internet", target_fixture="user")
def user_outside(inventory: Inventory, internet: Vantage) -> LoginSession:
    return LoginSession(internet, inventory.public_roots)


@when("the user signs in to ActivityWatch")
def signs_in(inventory: Inventory, people: SsoUsers, record: Recorder, user: LoginSession) -> None:
    page = record("the page after the login", _sign_in(user, inventory, people), user.vantage)
    with blaming(LOGIN_NOT_COMPLETED, _get_site_ref(inventory)):
        assert isinstance(page, Page) and page.status == HTTPStatus.OK, (  # noqa: PT018 - one check
            f"the login to ActivityWatch failed: {page}"
        )


@when("the user stores an event", target_fixture="event")
def stores_event(inventory: Inventory, record: Recorder, buckets: Buckets, user: LoginSession) -> Event:
    url, answer = buckets.make(user, _get_site_ref(inventory).name, text := secrets.token_hex(16))
    record("the answer to the event", answer, user.vantage)
    return Event(url, text)


@then("the user reads it back")
def reads_back(
    inventory: Inventory, internet: Vantage, record: Recorder, user: LoginSession, event: Event
) -> None:
    page = record("the events", user.get(event.url), internet)
    with blaming(DATA_NOT_STORED, _get_site_ref(inventory)):
        assert event.is_in(page), f"the test event is missing from the response: {page}"


@then("an anonymous client cannot read the event")
def stranger_is_refused(inventory: Inventory, internet: Vantage, record: Recorder, event: Event) -> None:
    page = record(
        "the events, without a login", LoginSession(internet, inventory.public_roots).get(event.url), internet
    )
    if not isinstance(page, Page) or page.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
        raise CannotObserve("the response to an anonymous user", internet.name, str(page))
    with blaming(OPEN_TO_STRANGERS, _get_site_ref(inventory)):
        assert not event.is_in(page), f"an anonymous user can read {event.url}"
