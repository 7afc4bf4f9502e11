"""Steps that sign a test account in to every website in a real browser, with any identity provider.

A foreign redirect goes to a URI that is not registered for the OIDC client.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

import pytest
from pytest_bdd import given, scenarios, then, when

from clusterspec.check.websites import entrances
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.identity import FORGED_IDENTITY_ACCEPTED, TEST_ACCOUNT_REFUSED
from clusterspec.journeys.rules.shared import LOGIN_NOT_COMPLETED
from clusterspec.journeys.shared.entrances import FollowLogins, Logins, Website
from clusterspec.journeys.shared.people import BrowserWindows, SsoUsers
from clusterspec.journeys.shared.record import Recorder, no_findings
from clusterspec.journeys.shared.relying_parties import SecretFile
from clusterspec.journeys.steps.journey import Journey
from clusterspec.journeys.subjects import first_name_ref
from clusterspec.journeys.wiring import CredentialFile
from clusterspec.probes.browser import any_login
from clusterspec.probes.browser.any_login import IDENTITY_PROVIDER_LABEL, Account, Outcome
from clusterspec.probes.browser.outcomes import Arrived, NeedsPerson, Refused
from clusterspec.probes.browser.session import Visitor
from clusterspec.probes.oidc import authorization, forgeries
from clusterspec.probes.oidc.forgeries import Cookies
from clusterspec.probes.oidc.walk import host_of, strip_query
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.inventory import Inventory, signin
from clusterspec.target.inventory.views import to_plain_inventory

scenarios("identity/any_account.feature")


@dataclass(frozen=True, slots=True)
class Session:
    """The result of a login to a website, with the browser's cookies for the website and the provider."""

    website: Website
    outcome: Outcome
    cookies: Cookies
    provider_cookies: Cookies

    def __repr__(self) -> str:
        return f"{strip_query(self.website.entrance.url)}: {self.outcome}"


@given("the test account", target_fixture="account")
def the_account(inventory: Inventory, credential: CredentialFile, request: pytest.FixtureRequest) -> Account:
    return _get_or_create_account(inventory, credential, request)


def _get_or_create_account(
    inventory: Inventory, credential: CredentialFile, request: pytest.FixtureRequest
) -> Account:
    """Return the account that `sign_in.account` names, or else create one through the provider's admin API.

    The name is a plain username if the credential `test-account` holds a password, and otherwise a key of `[users]`.
    """
    plain_inventory = to_plain_inventory(inventory)
    provider = signin.provider_of(plain_inventory.sign_in, plain_inventory.identity)
    name = plain_inventory.sign_in.account if plain_inventory.sign_in else None
    if not name:
        people: SsoUsers = request.getfixturevalue("people")
        person = people.make()
        return Account(provider, person.username, person.password.reveal())
    if signin.TEST_ACCOUNT in plain_inventory.credentials:
        return Account(provider, name, SecretFile(credential(signin.TEST_ACCOUNT)).reveal())
    journey: Journey = request.getfixturevalue("journey")
    user = journey.load_account(name)
    seed = user.totp_seed.reveal() if user.totp_seed else ""
    return Account(provider, user.username, user.password.reveal(), totp_seed=seed, is_allowed=user.allows)


@when(
    "the account signs in to every website of its identity provider, each in a new browser window",
    target_fixture="sessions",
)
def account_signs_in(
    account: Account, follow_logins: FollowLogins, windows: BrowserWindows, record: Recorder
) -> Sequence[Session]:
    logins = follow_logins()
    reason = f"no published host redirects to {account.provider}; add a URL that does to sign_in.websites"
    return list(
        _sign_in_everywhere(
            account, _select_websites(logins) or logins.end_without_logins(reason), windows, record
        )
    )


def _select_websites(logins: Logins) -> list[Website]:
    """Return the websites in `sign_in.websites`, or else one per host that uses the identity provider."""
    provider_entrances = entrances.list_provider_logins(
        [website.entrance for website in logins.websites], logins.provider
    )
    required = [website for website in logins.websites if website.promised]
    websites = required or [website for website in logins.websites if website.entrance in provider_entrances]
    if logins.inventory.sign_in and logins.inventory.sign_in.account:
        return websites
    # Only the inventory's relying parties support deleting the account of a temporary user.
    parties = {host_of(party.redirect_uri) for party in logins.inventory.relying_parties.values()}
    return [website for website in websites if website.entrance.host in parties]


def _sign_in_everywhere(
    account: Account, websites: Sequence[Website], windows: BrowserWindows, record: Recorder
) -> Iterator[Session]:
    window_to_close: Visitor | None = None
    for website in websites:
        if window_to_close is not None:
            window_to_close.page.close()  # dozens of open applications would fill the memory
        client, url = website.stranger, website.entrance.url
        visitor = windows.open(client.vantage)
        try:
            outcome = any_login.sign_in(visitor, url, account, client.is_served)
        finally:
            windows.learn()  # register the browser's secrets for redaction
        record(f"the login to {strip_query(url)}", outcome, client.vantage)
        yield Session(
            website,
            outcome,
            _read_cookies(visitor, url),
            _read_cookies(visitor, website.entrance.login or url),
        )
        if account.in_doubt:  # the password was not accepted, and another attempt could lock the account
            return
        # The window of a failed login stays open, so that the report gets its screenshot.
        window_to_close = visitor if isinstance(outcome, Arrived) else None


def _read_cookies(visitor: Visitor, url: str) -> Cookies:
    return [(cookie.get("name", ""), cookie.get("value", "")) for cookie in visitor.context.cookies(url)]


@then("the login to each of these websites succeeds")
def account_arrives(sessions: Sequence[Session], account: Account) -> None:
    no_findings(_find_rejections(sessions, account))
    _require_completed_logins(sessions)


def _find_rejections(sessions: Sequence[Session], account: Account) -> Iterator[Finding]:
    for session in sessions:
        if isinstance(session.outcome, Refused) and session.outcome.by == IDENTITY_PROVIDER_LABEL:
            yield Finding.of(
                TEST_ACCOUNT_REFUSED,
                Ref("IdentityProvider", "", account.provider),
                (
                    "the provider rejected the test account at the login of "
                    f"{session.website.entrance.host}; the account is not tried again in this run: "
                    f"{session.outcome.message!r}"
                ),
            )


def _require_completed_logins(sessions: Sequence[Session]) -> None:
    """Fail if a login did not complete. This is an assertion, not a finding, so that its root cause is traced."""
    failed = [session for session in sessions if not isinstance(session.outcome, Arrived | NeedsPerson)]
    with blaming(
        LOGIN_NOT_COMPLETED, first_name_ref("Host", (session.website.entrance.host for session in failed))
    ):
        assert not failed, "\n".join(map(repr, failed))
    for session in sessions:
        if isinstance(session.outcome, NeedsPerson):
            reason = f"{session.outcome}; the test account may need only a password, and TOTP if [users] has its seed"
            subject = f"a login to {session.website.entrance.host}"
            raise CannotObserve(subject, session.website.stranger.vantage.name, reason)


@then("altered session cookies give access to no website")
def altered_sessions_are_refused(sessions: Sequence[Session], record: Recorder) -> None:
    no_findings(finding for session in sessions for finding in _check_altered_cookies(session, record))


def _check_altered_cookies(session: Session, record: Recorder) -> Iterator[Finding]:
    """Yield a finding if a website accepts altered session cookies.

    The real cookies are the positive control. A session is skipped if they do not work outside the browser.
    """
    client, url = session.website.stranger, session.website.entrance.url
    control = forgeries.try_identity(client, url, "its session", forgeries.cookie_header(session.cookies))
    record(f"the cookies for {strip_query(url)}, outside the browser", str(control), client.vantage)
    if control.opens:
        headers = forgeries.cookie_header(forgeries.corrupt_cookies(session.cookies))
        altered = forgeries.try_identity(client, url, forgeries.COOKIE, headers)
        record(f"the altered cookies for {strip_query(url)}", str(altered), client.vantage)
        if altered.opens:
            yield Finding.of(
                FORGED_IDENTITY_ACCEPTED,
                session.website.object,
                str(altered),
                remediation=altered.remediation,
            )


@then("the provider redirects to no unregistered redirect URI, even while the account is signed in")
def foreign_redirects_are_refused(sessions: Sequence[Session], record: Recorder) -> None:
    no_findings(finding for session in sessions for finding in _check_foreign_redirect(session, record))


def _check_foreign_redirect(session: Session, record: Recorder) -> Sequence[Finding]:
    """Try unregistered redirect URIs while signed in, because some providers check them only after the login."""
    client, entrance = session.website.stranger, session.website.entrance
    if entrance.request is None:
        return ()
    with_session = forgeries.cookie_header(session.provider_cookies)
    result = authorization.try_foreign_redirects(client, entrance.login, with_session)
    record(f"foreign redirect URIs in the login of {entrance.host}", str(result), client.vantage)
    return result.findings
