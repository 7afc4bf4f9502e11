"""Shared steps and fixtures that perform SSO logins from the public internet without a browser."""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path

import pytest
from pytest_bdd import given, parsers, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.shared import CODE_NOT_ISSUED, INVALID_LOGIN_NOT_REJECTED, LOGIN_NOT_STARTED
from clusterspec.journeys.shared.people import SsoUser, SsoUsers
from clusterspec.journeys.shared.rate_limits import retry_rate_limited
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.wiring import CredentialFile, StopAsUnsupported, Wait
from clusterspec.probes.oidc import codes
from clusterspec.probes.oidc.relying_party import Access, Account, Refusal, SignedIn, Start
from clusterspec.probes.oidc.signin import Callback, Denied
from clusterspec.probes.oidc.walk import LoginSession, Page, host_of
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.products.application import Application
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import SYSTEM_CLOCK, Timeouts
from clusterspec.target.inventory import Acme, Identity, Inventory, RelyingParty
from clusterspec.target.inventory.applications import get_application, get_unsupported_reason


@dataclass(frozen=True, slots=True)
class SecretFile:
    """A secret that is read from a file only when `reveal` is called."""

    file: Path

    def reveal(self) -> str:
        return self.file.read_text(encoding="utf-8").strip()


class WrongSecret:
    """A deliberately wrong password or client secret. It cannot match, because the real values are random."""

    def reveal(self) -> str:
        return "this is not it"


@dataclass(frozen=True, slots=True)
class SsoApplication:
    """An application that uses SSO.

    Attributes:
        settings: The application's OIDC settings in the inventory.
        application: The adapter for the product's login flow and API.
        access: A function that returns the admin credentials for the API, or None if the adapter uses none.

    """

    settings: RelyingParty
    application: Application
    internet: Vantage
    roots: Path | None
    access: Callable[[], Access | None]
    eventually: Wait

    @property
    def name(self) -> str:
        """The product's name, "Gitea"."""
        return self.application.name

    @property
    def host(self) -> str:
        """The application's public hostname."""
        return host_of(self.settings.redirect_uri)

    @property
    def ref(self) -> Ref:
        """A reference to the application's host, for use in findings."""
        return Ref("Host", "", self.host)

    @property
    def client_ref(self) -> Ref:
        """The application's OIDC client at the identity provider."""
        return Ref("Client", "", self.settings.client_id)

    def name_of(self, person: SsoUser) -> str:
        """Return the value of the OIDC claim that the application uses as the username."""
        return person.email if self.settings.username_claim == "email" else person.username

    def username_of(self, person: SsoUser) -> str:
        """Return the user's name as the application writes it: "anna", or "@anna:example.org"."""
        domain = self.host.partition(".")[2]
        return self.application.username.format(name=self.name_of(person), domain=domain)

    def account(self, person: SsoUser) -> Account | None:
        """Return and record the user's account in the application, or None if none can be found.

        The request is retried, because a replicated application returns errors during a leader election.
        """
        if not self.application.has_accounts:
            return None
        name, access = self.name_of(person), self.access()
        return self.eventually(
            lambda: self.application.api.account(self.internet, self.host, name, access, self.roots),
            lambda _: True,
            expected=f"{self.name} responds to a request for the user's account",
            timeouts="service_answers",
            vantage=self.internet.name,
        )

    def visitor(self) -> LoginSession:
        """Return an HTTP client without cookies."""
        return LoginSession(self.internet, self.roots)

    def begin(self, visitor: LoginSession) -> Start | Page | NetworkFailure:
        """Start a login."""
        return self.application.api.begin(visitor, self.settings)

    def finish(self, visitor: LoginSession, url: str) -> SignedIn | Refusal | NetworkFailure:
        """Complete a login by requesting the callback URL to which the identity provider redirected."""
        return self.application.api.finish(visitor, url)


@dataclass(frozen=True, slots=True)
class LoginAttempt:
    """A login attempt.

    Attributes:
        party: The application that the user is signing in to.
        visitor: The HTTP client that holds the attempt's cookies.
        provider_answer: The identity provider's redirect to the application, its denial, or a network failure.
        answered_at: The time of that answer, in seconds on the `SYSTEM_CLOCK` clock.
        outcome: The application's response to the redirect, or None if there is none yet.
        repeat: A function that repeats the login from the start.

    """

    party: SsoApplication
    visitor: LoginSession
    provider_answer: Callback | Denied | NetworkFailure
    answered_at: float
    outcome: SignedIn | Refusal | NetworkFailure | None = None
    repeat: Callable[[], LoginAttempt] | None = field(default=None, compare=False, repr=False)

    @property
    def callback(self) -> Callback:
        """The redirect to the relying party, with a code."""
        with blaming(CODE_NOT_ISSUED, self.party.client_ref):
            assert isinstance(self.provider_answer, Callback), (
                f"the identity provider does not redirect back to the application: {self.provider_answer}"
            )
            assert self.provider_answer.code, (
                f"the identity provider issued no authorization code: {self.provider_answer}"
            )
        return self.provider_answer

    def follow_redirect(self) -> SignedIn | Refusal | NetworkFailure:
        """Follow the redirect back to the relying party, and sign in again if that is rate-limited."""

        def finish(attempt: LoginAttempt) -> SignedIn | Refusal | NetworkFailure:
            return attempt.party.finish(attempt.visitor, attempt.callback.url)

        return retry_rate_limited(
            finish(self), lambda: finish(self.repeat() if self.repeat else self), self.party.eventually
        )

    def follow_changed_redirect(self, **changed: str) -> LoginAttempt:
        """Follow the redirect to the relying party with changed parameters."""
        return replace(self, outcome=self.party.finish(self.visitor, self.callback.with_query(**changed)))


class GetSsoApplication:
    """Returns a relying party by its name, such as "Gitea"."""

    def __init__(
        self,
        inventory: Inventory,
        internet: Vantage,
        acme: Acme,
        credential: CredentialFile,
        unsupported: StopAsUnsupported,
        eventually: Wait,
    ) -> None:
        self._inventory, self._internet, self._acme = inventory, internet, acme
        self._credential, self._unsupported, self._eventually = credential, unsupported, eventually

    def __call__(self, name: str) -> SsoApplication:
        """Return a relying party. If the inventory does not list it, the scenario is unsupported."""
        if reason := get_unsupported_reason(name, self._inventory):
            self._unsupported(reason)
        settings, application = (
            self._inventory.relying_parties[name.lower()],
            get_application(self._inventory, name.lower()),
        )
        roots, eventually = self._acme.chosen.roots, self._eventually
        access = partial(self._get_admin_access, settings, application)
        return SsoApplication(settings, application, self._internet, roots, access, eventually)

    def another(self, name: str) -> SsoApplication:
        """Return any relying party other than this one."""
        others = [slug for slug in self._inventory.relying_parties if slug != name.lower()]
        return self(others[0]) if others else self._unsupported("the inventory has only one relying party")

    def _get_admin_access(self, settings: RelyingParty, application: Application) -> Access | None:
        if not application.credential:
            return None
        username = settings.administrator or application.administrator
        return Access(username, SecretFile(self._credential(application.credential)))


@pytest.fixture
def relying_party(
    inventory: Inventory,
    internet: Vantage,
    acme: Acme,
    credential: CredentialFile,
    unsupported: StopAsUnsupported,
    eventually: Wait,
) -> GetSsoApplication:
    """``relying_party("Gitea")``: a relying party of the inventory."""
    return GetSsoApplication(inventory, internet, acme, credential, unsupported, eventually)


class SignIn:
    """Starts a login at an application and authenticates at the provider, without following the redirect back."""

    def __init__(self, identity: Identity, record: Recorder) -> None:
        self._identity, self._record = identity, record

    def __call__(
        self, party: SsoApplication, person: SsoUser, *, wrong_password: bool = False, extra_scope: str = ""
    ) -> LoginAttempt:
        """Sign a user in. `extra_scope` is requested in addition to the scopes of the application."""
        visitor = party.visitor()
        start = self._record(f"the start of a login to {party.name}", party.begin(visitor), party.internet)
        with blaming(LOGIN_NOT_STARTED, party.ref):
            assert isinstance(start, Start), (
                f"a login to {party.name} does not redirect to the provider: {start}"
            )
        password = WrongSecret() if wrong_password else person.password
        scopes = " ".join((*start.scopes, extra_scope))
        url = codes.replace_query_params(start.location, scope=scopes) if extra_scope else start.location
        outcome = codes.sign_in(visitor, self._identity.kind, url, person.username, password)
        self._record("the provider's answer", outcome, party.internet)
        repeat = partial(self, party, person, wrong_password=wrong_password, extra_scope=extra_scope)
        return LoginAttempt(party, visitor, outcome, SYSTEM_CLOCK.now(), repeat=repeat)


@pytest.fixture
def sign_in(inventory: Inventory, record: Recorder) -> SignIn:
    """``sign_in(party, person)``: sign a user in at the identity provider."""
    return SignIn(inventory.identity, record)


AwaitCodeExpiry = Callable[[float], None]


@pytest.fixture
def await_code_expiry(inventory: Inventory, eventually: Wait) -> AwaitCodeExpiry:
    """Return a function that waits until an authorization code has expired, given the time when it was issued."""
    lifetime = inventory.identity.code_lifetime

    def wait(since: float) -> None:
        eventually(
            lambda: round(SYSTEM_CLOCK.now() - since, 1),
            lambda _age: True,
            expected=f"the authorization code is older than {lifetime} s",
            # Sleep through `hold` rather than `within`, because fault-injection tests shorten the `within` deadline.
            timeouts=Timeouts(
                within=1.0, every=1.0, hold=max(0.0, since + lifetime + 1 - SYSTEM_CLOCK.now())
            ),
        )

    return wait


@given("a user in the allowed group", target_fixture="person")
def allowed_user(people: SsoUsers) -> SsoUser:
    return people.make()


@given("a user outside the allowed group", target_fixture="person")
def outside_user(people: SsoUsers) -> SsoUser:
    return people.make(outside=True)


@given("a disabled user", target_fixture="person")
def disabled_user(people: SsoUsers) -> SsoUser:
    return people.make(enabled=False)


@then(parsers.parse("{name:S} has not admitted the user"))
def is_not_admitted(attempt: LoginAttempt, person: SsoUser) -> None:
    session = attempt.party.application.api.session(attempt.visitor, attempt.party.host)
    with blaming(INVALID_LOGIN_NOT_REJECTED, attempt.party.ref):
        account = attempt.party.account(person)
        assert (session, account) == ("", None), (
            f"after a rejected login, {attempt.party.name} has the session {format_value(session)} and "
            f"the account {format_value(account)}; expected neither"
        )
