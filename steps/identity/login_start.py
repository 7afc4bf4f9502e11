"""Steps that check that each application starts a login by redirecting to the public identity provider.

The `begun` fixture is one started login, and `both` is a pair of them.
"""

from dataclasses import dataclass

from pytest_bdd import parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.identity import (
    AUTHORIZATION_REQUEST_DIFFERS,
    LOGIN_PAGE_NOT_SHOWN,
    STATE_PREDICTABLE,
)
from clusterspec.journeys.rules.shared import LOGIN_NOT_STARTED
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.relying_parties import GetSsoApplication, SsoApplication
from clusterspec.probes.oidc import codes
from clusterspec.probes.oidc.relying_party import Start
from clusterspec.probes.oidc.signin import LoginPage
from clusterspec.probes.oidc.walk import LoginSession, Page, host_of
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.target.inventory import Inventory

scenarios("identity/login_start.feature")

INTERNAL_SUFFIXES = (".svc", ".local", ".internal", ".localhost")


@dataclass(frozen=True, slots=True)
class StartedLogin:
    """A login to the application `party` that an anonymous user has started.

    `visitor` is the user's HTTP client, which keeps the cookies. `answer` is the application's response, which is a
    `Start` if it redirects to the provider.
    """

    party: SsoApplication
    visitor: LoginSession
    answer: Start | Page | NetworkFailure

    @property
    def start(self) -> Start:
        """The authorization request."""
        with blaming(LOGIN_NOT_STARTED, self.party.ref):
            assert isinstance(self.answer, Start), (
                f"{self.party.name} does not redirect to an identity provider: {self.answer}"
            )
        return self.answer


def _start_login(party: SsoApplication, record: Recorder) -> StartedLogin:
    visitor = party.visitor()
    answer = record(f"the start of a login to {party.name}", party.begin(visitor), party.internet)
    return StartedLogin(party, visitor, answer)


@when(parsers.parse("an anonymous client starts a login to {name:S}"), target_fixture="begun")
def client_starts_login(relying_party: GetSsoApplication, name: str, record: Recorder) -> StartedLogin:
    return _start_login(relying_party(name), record)


@then("it is redirected to the issuer's public host over HTTPS")
def redirected_to_issuer(begun: StartedLogin, inventory: Inventory) -> None:
    issuer = inventory.identity.issuer_of(begun.party.settings.client_id)
    with blaming(AUTHORIZATION_REQUEST_DIFFERS, begun.party.ref):
        assert (actual := (begun.start.host, begun.start.location.partition(":")[0])) == (
            host_of(issuer),
            "https",
        ), f"the login redirects to host {actual[0]} over {actual[1]}; expected {host_of(issuer)} over https"
        assert not _is_internal(begun.start.host), (
            f"the login redirects to {begun.start.host}, which is not a public hostname"
        )


def _is_internal(host: str) -> bool:
    """Whether this is an IP address, a name without a domain, or one that only the cluster resolves."""
    return (
        "." not in host
        or host.endswith(INTERNAL_SUFFIXES)
        or ".svc." in host
        or host.replace(".", "").isdigit()
    )


@then("the request has the client ID, redirect URI and scopes of the inventory, and asks for a code")
def request_is_as_planned(begun: StartedLogin) -> None:
    settings, start = begun.party.settings, begun.start
    sent = (start.client_id, start.redirect_uri, set(start.scopes), start.response_type)
    with blaming(AUTHORIZATION_REQUEST_DIFFERS, begun.party.ref):
        assert sent == (
            expected := (settings.client_id, settings.redirect_uri, set(settings.scopes), "code")
        ), (
            f"the login's client ID, redirect URI, scopes and response type are {format_value(sent)}; "
            f"the inventory expects {format_value(expected)}"
        )


@then("the provider shows its login page")
def provider_shows_login_page(begun: StartedLogin, inventory: Inventory, record: Recorder) -> None:
    page = codes.open_authorization(begun.visitor, inventory.identity.kind, begun.start.location)
    record("the provider's page", page, begun.party.internet)
    with blaming(LOGIN_PAGE_NOT_SHOWN, begun.party.client_ref):
        assert isinstance(page, LoginPage), f"the identity provider shows no login page: {page}"


@when(parsers.parse("two anonymous clients start a login to {name:S}"), target_fixture="both")
def two_clients_start_login(
    relying_party: GetSsoApplication, name: str, record: Recorder
) -> tuple[StartedLogin, StartedLogin]:
    party = relying_party(name)
    return _start_login(party, record), _start_login(party, record)


@then(parsers.parse("the two state parameters differ, and have at least {size:d} characters"))
def states_differ(both: tuple[StartedLogin, StartedLogin], size: int) -> None:
    # Assert only on lengths, so that a failure does not print the secret OAuth `state` values.
    lengths = [len(state) for state in {begun.start.state for begun in both}]
    with blaming(STATE_PREDICTABLE, both[0].party.ref):
        assert len(lengths) == len(both), "two separate logins used the same OAuth state parameter"
        assert min(lengths) >= size, (
            f"the OAuth state parameter has {min(lengths)} characters; the minimum is {size} characters"
        )
