"""Steps that check SSO login, admin roles and logout for every application, in a browser on the internet."""

from dataclasses import dataclass
from functools import partial

import pytest
from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.identity import ACCOUNT_DIFFERS, ROLE_DIFFERS, SESSION_NOT_ENDED
from clusterspec.journeys.shared.people import BrowserWindows, SsoUser, SsoUsers
from clusterspec.journeys.shared.rate_limits import retry_rate_limited
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.relying_parties import GetSsoApplication, SsoApplication
from clusterspec.journeys.wiring import StopAsUnsupported
from clusterspec.probes.browser import login
from clusterspec.probes.browser.login import Outcome, SignedOut
from clusterspec.probes.browser.outcomes import Landed, Stuck
from clusterspec.probes.browser.providers import PROVIDERS
from clusterspec.probes.browser.session import Visitor
from clusterspec.probes.browser.site import Site
from clusterspec.probes.oidc.relying_party import Account
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.products.application import EMAIL, ROLE, SOURCE
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Identity, Inventory
from clusterspec.target.inventory.applications import get_unsupported_reason

scenarios("identity/single_sign_on.feature")


@dataclass(frozen=True, slots=True)
class Member:
    """A new user, and the application that the scenario tests."""

    person: SsoUser
    party: SsoApplication


@dataclass(frozen=True, slots=True)
class Session:
    """A login in a browser window, and its outcome."""

    member: Member
    visitor: Visitor
    outcome: Outcome

    def has_role(self, *, administrator: bool) -> bool:
        """Whether the application shows the user, with or without admin permissions."""
        name, outcome = self.member.party.name_of(self.member.person), self.outcome
        return isinstance(outcome, Landed) and (outcome.username, outcome.administrator) == (
            name,
            administrator,
        )


class BrowserLogins:
    """Signs users in and out in a real browser."""

    def __init__(
        self, identity: Identity, internet: Vantage, windows: BrowserWindows, record: Recorder
    ) -> None:
        self._identity, self._internet, self._windows, self._record = identity, internet, windows, record
        self._provider = PROVIDERS[identity.kind]

    def sign_in(self, member: Member) -> Session:
        """Sign in from a new window without cookies. If the login is rate-limited, wait and retry."""
        try_login = partial(self._sign_in, member)
        return retry_rate_limited(
            try_login(), try_login, member.party.eventually, lambda session: session.outcome
        )

    def _sign_in(self, member: Member) -> Session:
        party, person = member.party, member.person
        visitor, pages = self._windows.open(self._internet), party.application.pages
        password = person.password.reveal()
        outcome = login.sign_in(visitor, pages, self._provider, _build_site(party), person.username, password)
        self._windows.learn()  # register the browser's secrets for redaction
        return Session(member, visitor, self._record(f"the login to {party.name}", outcome, self._internet))

    def sign_out(self, session: Session) -> SignedOut | Stuck | NetworkFailure:
        """Sign out of the application and of the identity provider in the same window, then start a login again."""
        party = session.member.party
        pages, client = party.application.pages, party.settings.client_id
        issuer = self._identity.issuer_of(client)
        outcome = login.sign_out(session.visitor, pages, self._provider, _build_site(party), issuer, client)
        return self._record(
            f"{party.name} after {party.application.ends_session_by}", outcome, self._internet
        )


def _build_site(party: SsoApplication) -> Site:
    return Site(party.settings.login_start, party.settings.role or "")


@pytest.fixture
def browse(
    inventory: Inventory, internet: Vantage, windows: BrowserWindows, record: Recorder
) -> BrowserLogins:
    return BrowserLogins(inventory.identity, internet, windows, record)


class AdminGroup:
    """Returns the admin group of an application; without one the scenario is unsupported."""

    def __init__(self, inventory: Inventory, unsupported: StopAsUnsupported) -> None:
        self._inventory, self._unsupported = inventory, unsupported

    def __call__(self, name: str) -> str:
        if reason := get_unsupported_reason(name, self._inventory, "admin_group"):
            self._unsupported(reason)
        return self._inventory.relying_parties[name.lower()].admin_group or ""


@pytest.fixture
def admin_group(inventory: Inventory, unsupported: StopAsUnsupported) -> AdminGroup:
    """Return a function that looks up an application's admin group: ``admin_group("Gitea")``."""
    return AdminGroup(inventory, unsupported)


def _require_new_member(party: SsoApplication, person: SsoUser) -> Member:
    account = party.account(person)
    with blaming(ACCOUNT_DIFFERS, party.ref):
        assert account is None, f"{party.name} has an account before the first login: {account}"
    return Member(person, party)


@given(parsers.parse("a new user in the admin group of {name:S}"), target_fixture="member")
def new_administrator(
    relying_party: GetSsoApplication, admin_group: AdminGroup, people: SsoUsers, name: str
) -> Member:
    group = admin_group(name)
    return _require_new_member(relying_party(name), people.make(group))


@given(parsers.parse("a new user of {name:S}"), target_fixture="member")
def new_user(relying_party: GetSsoApplication, people: SsoUsers, name: str) -> Member:
    return _require_new_member(relying_party(name), people.make())


@given("the user has signed in as an administrator")
def was_administrator(browse: BrowserLogins, member: Member) -> None:
    is_administrator(browse.sign_in(member))


@given("the user has signed in without admin permissions", target_fixture="session")
def was_no_administrator(browse: BrowserLogins, member: Member) -> Session:
    session = browse.sign_in(member)
    is_no_administrator(session)
    return session


@when(parsers.parse("the user signs in to {name:S} in a browser"), target_fixture="session")
def signs_in(browse: BrowserLogins, member: Member) -> Session:
    return browse.sign_in(member)


@when("the user leaves the admin group and signs in with a new browser", target_fixture="session")
def leaves_admin_group(
    people: SsoUsers, admin_group: AdminGroup, browse: BrowserLogins, member: Member
) -> Session:
    people.leave(member.person, admin_group(member.party.name))
    return browse.sign_in(member)


@when("the user joins the admin group and signs in with a new browser", target_fixture="session")
def joins_admin_group(
    people: SsoUsers, admin_group: AdminGroup, browse: BrowserLogins, member: Member
) -> Session:
    people.join(member.person, admin_group(member.party.name))
    return browse.sign_in(member)


@when(
    parsers.parse("the user signs out of {name:S} and of the identity provider"), target_fixture="signed_out"
)
def signs_out(browse: BrowserLogins, session: Session) -> SignedOut | Stuck | NetworkFailure:
    return browse.sign_out(session)


@then(parsers.parse("the user is an administrator of {name:S}"))
def is_administrator(session: Session) -> None:
    with blaming(ROLE_DIFFERS, session.member.party.ref):
        assert session.has_role(administrator=True), (
            f"the user is not signed in as an administrator: {session.outcome}"
            + _explain_missing_role(session)
        )


def _explain_missing_role(session: Session) -> str:
    party = session.member.party
    if not session.has_role(administrator=False):
        return ""
    return f"; {party.name} did not grant the role to a member of the group {party.settings.admin_group}"


@then(parsers.parse("the user is not an administrator of {name:S}"))
def is_no_administrator(session: Session) -> None:
    with blaming(ROLE_DIFFERS, session.member.party.ref):
        assert session.has_role(administrator=False), (
            f"the user is not signed in as a regular user: {session.outcome}"
        )


@then(parsers.parse("the account record of {name:S} matches the user"))
def account_matches(session: Session) -> None:
    party = session.member.party
    with blaming(ACCOUNT_DIFFERS, party.ref):
        account = _get_account_fields(_find_account(session), party)
        assert account == _build_expected_fields(session), describe_mismatch(
            f"the user's account in {party.name} has unexpected values",
            account,
            _build_expected_fields(session),
        )


def _find_account(session: Session) -> Account | None:
    """Return the account from the admin API, or else the one that the application shows in the user's session."""
    party, outcome = session.member.party, session.outcome
    if party.application.has_accounts or not isinstance(outcome, Landed):
        return party.account(session.member.person)
    return Account(outcome.username, outcome.email, outcome.administrator)


def _get_account_fields(account: Account | None, party: SsoApplication) -> dict[str, object]:
    """Return the account fields that the application stores."""
    with blaming(ACCOUNT_DIFFERS, party.ref):
        assert account is not None, f"{party.name} has no account for the user"
    fields = {EMAIL: account.email, ROLE: account.administrator, SOURCE: bool(account.source)}
    return {"username": account.username, **{key: fields[key] for key in party.application.records}}


def _build_expected_fields(session: Session) -> dict[str, object]:
    """Return the expected account fields: the provider's username and email, the role shown, a login source."""
    party, person = session.member.party, session.member.person
    is_admin = isinstance(session.outcome, Landed) and session.outcome.administrator
    expected = {EMAIL: person.email, ROLE: is_admin, SOURCE: True}
    return {
        "username": party.username_of(person),
        **{key: expected[key] for key in party.application.records},
    }


@then(
    parsers.parse("{name:S} rejects the old session, and the identity provider asks for the password"),
)
def session_has_ended(signed_out: SignedOut | Stuck | NetworkFailure, member: Member) -> None:
    with blaming(SESSION_NOT_ENDED, member.party.ref):
        # The window has no session (`known`), the old credentials are rejected (`good`), and the provider
        # prompts for the password again (`asked`).
        expected = SignedOut(known=False, good=False, asked=True)
        assert signed_out == expected, (
            f"after signing out: {format_value(signed_out)}; expected: {format_value(expected)}"
        )
