"""Track the state of one login, and determine which stage of the login a page belongs to."""

import re
from copy import copy
from http import HTTPStatus
from itertools import takewhile
from typing import NamedTuple
from urllib.parse import parse_qs, urljoin, urlsplit

from clusterspec.probes.browser import forms, page_checks
from clusterspec.probes.browser.login_engine import controls
from clusterspec.probes.browser.login_engine.observation import Observation
from clusterspec.probes.browser.login_engine.request import IDENTITY_PROVIDER_LABEL, LoginRequest
from clusterspec.probes.browser.screens import Control, Screen
from clusterspec.probes.browser.session import host_and_port_of, strip_query
from clusterspec.probes.oidc import offers
from clusterspec.probes.oidc.entrances import is_authorization_request, is_portal
from clusterspec.probes.oidc.relying_party import parse_authorization_request

_LOGIN_STEP_PATH = re.compile(
    r"(?<![a-z])(?:(?:log|sign)[-_]?in|auth|authori[sz]e|oauth2?|oidc|saml2?|sso|consent|approval|grant|flows?"
    r"|interaction|2fa|mfa)(?![a-z])",
    re.IGNORECASE,
)
_MAX_COMPARISONS = 3


class Comparison(NamedTuple):
    """The result of opening a URL without and with the session.

    Attributes:
        problem: Why the two pages do not prove a working session, or "".
        is_denied: Whether the server recognized the session, and refused the page.

    """

    problem: str = ""
    is_denied: bool = False


def _normalize_url(url: str) -> str:
    return strip_query(url).rstrip("/")


def _resolve_callback(authorization_url: str) -> str:
    redirect_uri = parse_authorization_request(authorization_url).redirect_uri
    return redirect_uri and _normalize_url(urljoin(authorization_url, redirect_uri))


def _is_response_to(authorization_url: str, url: str) -> bool:
    """Return whether a URL is the callback. A request may leave out its redirect URI, but gets its state back."""
    query, request = (parse_qs(urlsplit(each).query) for each in (url, authorization_url))
    has_code = "code" in query and query.get("state") == request.get("state")
    return has_code or _normalize_url(url) == _resolve_callback(authorization_url)


def _get_control_key(control: Control) -> tuple[str, str]:
    return control.type, control.label


class Progress:
    """The state of a login in progress: the latest observation, and what the login has done.

    Attributes:
        seen: The latest observation.
        has_session: Whether the window may still have the session of an earlier login.
        password_url: The page on which the password was last entered, or "".
        username_host: The host to which the username was sent, or "".
        prefers_form: Whether to choose the application's own form over SSO. `Actions` also sets this if SSO leads to
            a host that may not receive the password.
        clicked_sso_button: Whether the button that `LoginRequest.button` names was clicked.
        uses_form: Whether the credentials go to the application's own form.
        uses_prompt: Whether the password went to an HTTP authentication prompt.
        last_screen: The page on which the last action was performed.
        last_form: The page on which a credential was last submitted.
        login_buttons: The keys of the application's login buttons that were clicked.
        signed_out_page: An observation of the application without a session, or None if there is none.
        comparisons: The comparisons since the last action, each with the page that the window showed at the time.

    """

    def __init__(self, request: LoginRequest, *, has_session: bool) -> None:
        self.request, self.has_session, self.seen = request, has_session, Observation()
        self.prefers_form = request.prefers_form or request.requires_form
        self.password_url = self.username_host = ""
        self.sent_password = self.sent_code = self.uses_form = self.uses_prompt = self.clicked_sso_button = (
            False
        )
        self.last_screen = self.last_form = Screen("")
        self.login_buttons: list[str] = []
        self.signed_out_page: Observation | None = None
        self.comparisons: list[tuple[Screen, Comparison]] = []
        # Indexes into `seen.visited`: the start of this login, the last action, and the password submission.
        self._first_visit = self._visits_before_action = self._visits_before_password = 0

    def copy_for_tab(self) -> Progress:
        """Return the state of a new tab with the same session, which recognizes the login's fields and buttons."""
        tab = copy(self)
        tab.seen = Observation()
        tab._first_visit = tab._visits_before_action = tab._visits_before_password = 0  # noqa: SLF001 - a copy
        return tab

    def restart(self) -> None:
        """Begin another login at the application, in the same window."""
        self.forget_credentials()
        self.has_session = self.uses_form = self.uses_prompt = False
        self.comparisons = []
        self.login_buttons.clear()
        self._first_visit = len(self.seen.visited)

    def forget_credentials(self) -> None:
        """Allow the credentials to be entered again."""
        self.sent_password = self.sent_code = False
        self.username_host = ""

    def note_action(self, screen: Screen, visit_count: int) -> None:
        """Record the page on which an action is about to be performed, and how many pages were requested before."""
        self.last_screen, self._visits_before_action, self.comparisons = screen, visit_count, []
        # A proxy's own page has an error status.
        if (
            self.is_on_application(screen.url)
            and not self.sent_password
            and self.status < HTTPStatus.BAD_REQUEST
        ):
            self.signed_out_page = self.seen

    def note_password(self, url: str) -> None:
        """Record that the action sends the password from a URL."""
        self.sent_password, self.password_url = True, url
        self._visits_before_password = self._visits_before_action

    @property
    def screen(self) -> Screen:
        """The latest page; it is empty during a navigation."""
        return self.seen.screen or Screen("")

    @property
    def redirects(self) -> tuple[str, ...]:
        """The pages that were requested since the last action."""
        return self.seen.visited[self._visits_before_action :]

    @property
    def urls_after_password(self) -> tuple[str, ...]:
        """The pages that were requested since the password was sent."""
        return self.seen.visited[self._visits_before_password :] if self.sent_password else ()

    @property
    def status(self) -> int:
        """The HTTP status of the page, or 0 if it predates the password and so says nothing about the login."""
        return self.seen.status if self.urls_after_password or not self.sent_password else 0

    @property
    def has_outage(self) -> bool:
        """Whether the server failed after the password was sent. Some APIs reject a password with HTTP 500."""
        rejection = self.seen.credential_rejection or self.seen.rejection
        is_unavailable = rejection.startswith(("HTTP 502", "HTTP 503", "HTTP 504", "no response"))
        return is_unavailable or bool(self.seen.failure) or self.status >= HTTPStatus.INTERNAL_SERVER_ERROR

    @property
    def relies_on_saved_session(self) -> bool:
        """Whether this login has neither sent the password nor been through a provider."""
        return not (self.sent_password or self.has_returned)

    @property
    def comparison(self) -> Comparison | None:
        """The latest comparison, or None if there is none or it failed on another page and can be repeated."""
        if not self.comparisons:
            return None
        screen, result = self.comparisons[-1]
        is_outdated = result.problem and screen != self.screen and len(self.comparisons) < _MAX_COMPARISONS
        return None if is_outdated else result

    def _list_authorizations(self) -> list[tuple[str, bool]]:
        """Return each authorization request, and whether the browser has reached its callback since."""
        visited = self.seen.visited[self._first_visit :]
        return [
            (url, any(_is_response_to(url, later_url) for later_url in visited[index + 1 :]))
            for index, url in enumerate(visited)
            # With `prompt=none`, a page only checks for an existing session.
            if is_authorization_request(url) and parse_qs(urlsplit(url).query).get("prompt") != ["none"]
        ]

    @property
    def authorization_url(self) -> str:
        """The first authorization request, or ""."""
        return next((url for url, _ in self._list_authorizations()), "")

    @property
    def pending_authorization(self) -> str:
        """The latest authorization request if it has not reached its callback yet, or ""."""
        return next((url for url, is_done in self._list_authorizations()[-1:] if not is_done), "")

    @property
    def callback(self) -> str:
        """The absolute redirect URI of the first authorization request, or ""."""
        return _resolve_callback(self.authorization_url)

    @property
    def has_returned(self) -> bool:
        """Whether the browser has reached the callback of the first authorization request."""
        return any(is_done for _, is_done in self._list_authorizations()[:1])

    @property
    def is_accepted(self) -> bool:
        """Whether the provider redirected the browser without an error after the password was submitted."""
        provider, callback = host_and_port_of(self.password_url), self.callback
        for url in () if self.uses_form else self.urls_after_password:
            if host_and_port_of(url) != provider or _normalize_url(url) == callback:
                return "error" not in parse_qs(urlsplit(url).query)
        return False

    @property
    def may_use_form(self) -> bool:
        """Whether the password may be typed into the application's own form."""
        return not (self.request.button or self.request.provider) and self.request.is_allowed(
            self.request.url
        )

    def is_on_application(self, url: str) -> bool:
        """Return whether a URL has the application's host."""
        return bool(url) and host_and_port_of(url) == host_and_port_of(self.request.url)

    def is_at_provider(self, screen: Screen) -> bool:
        """Return whether a page belongs to an identity provider or a portal that may receive the password."""
        if not self.request.is_allowed(screen.url):
            return False
        if not self.is_on_application(screen.url):
            return True
        # If both share a host, only an authorization request that has not reached its callback distinguishes them.
        return self.is_on_application(self.pending_authorization) and (
            not (self.sent_password or self.has_session)
            or self._follows_form(screen)
            or self.is_login_step(screen)
            or page_checks.is_login_page(screen)
        )

    def is_login_step(self, screen: Screen) -> bool:
        """Return whether a page is shown to be a step of a pending login at a provider, so that it may be clicked.

        Any other page may be an application, even on the provider's host.
        """
        if not self.request.url:  # an adapter allows only the paths of its provider's flow
            return self.request.is_allowed(screen.url)
        url, authorization_url = urlsplit(screen.url), self.pending_authorization
        names_client = "client_id" in parse_qs(url.query)
        if self.is_on_application(screen.url):
            folder = urljoin(authorization_url, ".")
            is_in_folder = screen.url.startswith(folder) and not self.request.url.startswith(folder)
            return bool(authorization_url) and (
                names_client or (is_in_folder and not self._follows_form(screen))
            )
        urls_since_application = takewhile(
            lambda each: not self.is_on_application(each), reversed(self.seen.visited)
        )
        is_pending = authorization_url or (
            not self.has_returned and any(map(self._is_portal_request, urls_since_application))
        )
        return bool(is_pending) and bool(
            names_client
            or self._follows_form(screen)
            or self._is_portal_request(screen.url)
            or _LOGIN_STEP_PATH.search(url.path)
        )

    def _follows_form(self, screen: Screen) -> bool:
        """Return whether a page is the direct response to a form, or has the URL of the last one."""
        return self.seen.is_submission or strip_query(screen.url) == strip_query(self.last_form.url)

    def _is_portal_request(self, url: str) -> bool:
        """Return whether a URL requests a login without OAuth: by SAML, or with the application as its return URL."""
        query = urlsplit(url).query
        return "saml" in url.lower() or is_portal(f"?{query}", host_and_port_of(self.request.url))

    def is_back(self, screen: Screen) -> bool:
        """Return whether a page belongs to the application, at a stage at which the user may be signed in."""
        return (
            self.is_on_application(screen.url)
            and (self.sent_password or self.has_session or self.has_returned)
            and not self.is_at_provider(screen)
        )

    def is_at_callback(self, screen: Screen) -> bool:
        """Return whether the browser is on a callback page where a script may still redeem the code."""
        has_oauth_response = not {"code", "error"}.isdisjoint(parse_qs(urlsplit(screen.url).query))
        return has_oauth_response and bool(urlsplit(self.callback).path)

    def is_unanswered(self, screen: Screen) -> bool:
        """Return whether a page shows no reaction to the last action."""
        before = self.last_screen
        return (
            not self.redirects
            and (screen.url, screen.lines) == (before.url, before.lines)
            and set(map(_get_control_key, screen.controls)) <= set(map(_get_control_key, before.controls))
        )

    def shows_last_form(self, screen: Screen) -> bool:
        """Return whether a page has the fields that were submitted last."""
        fields = list(map(_get_control_key, screen.fields))
        return bool(fields) and fields == list(map(_get_control_key, self.last_form.fields))

    def asks_for_credentials(self, screen: Screen) -> bool:
        """Return whether a page of the application is a login page, or still a page of its own login form."""
        if self.seen.challenge_url or page_checks.is_login_page(screen, self.redirects):
            return True
        password = controls.classify_fields(screen, self.request).password
        if not self.sent_password:
            return password is not None and forms.asks_for_login(screen, ())
        code_fields = controls.find_code_fields(screen, self.request)
        submitted_keys = map(_get_control_key, self.last_form.fields)
        repeats_password = password is not None and _get_control_key(password) in submitted_keys
        asks_only_for_code = bool(code_fields) and code_fields == screen.fields
        return self.uses_form and (repeats_password or asks_only_for_code)

    def has_new_sign_out(self, screen: Screen) -> bool:
        """Return whether a page has a sign-out control that the application does not have without a session."""
        before = (self.signed_out_page or Observation()).screen or Screen("")
        is_newly_visible = controls.shows_sign_out(screen) and not controls.shows_sign_out(before)
        return is_newly_visible or (screen.has_sign_out and not before.has_sign_out)

    def looks_signed_out(self, screen: Screen) -> bool:
        """Return whether a page of the application asks for a login or offers one."""
        if self.asks_for_credentials(screen):
            return True
        if self.has_new_sign_out(screen):
            return False
        if not self.sent_password and self.status == HTTPStatus.UNAUTHORIZED:
            return True
        # Among the many controls of an application, "Login" may also be a tab or a filter.
        trusts_label = bool(self.login_buttons) or not self.sent_password or controls.is_bare(screen)
        for button in screen.buttons:
            if forms.get_button_key(button) in self.login_buttons:
                return True
            is_sign_in = offers.SIGN_IN.fullmatch(button.label)
            if is_sign_in and (trusts_label or offers.rank_login_control("", button.url)):
                return True
        return False

    def name_server(self, screen: Screen) -> str:
        """Return a label for the server of a page: the application's host, or "the identity provider"."""
        is_application = self.is_on_application(screen.url) and not self.is_at_provider(screen)
        return host_and_port_of(screen.url) if is_application else IDENTITY_PROVIDER_LABEL
