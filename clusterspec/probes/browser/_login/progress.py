"""Track the state of one login, and determine which stage of the login a page belongs to."""

from __future__ import annotations

import time
from http import HTTPStatus
from typing import TYPE_CHECKING
from urllib.parse import parse_qs, urlsplit

from clusterspec.probes.browser import forms, page_checks
from clusterspec.probes.browser._login import controls
from clusterspec.probes.browser._login.request import IDENTITY_PROVIDER_LABEL, LoginRequest
from clusterspec.probes.browser.screens import Control, Screen, Window
from clusterspec.probes.browser.session import host_and_port_of, strip_query
from clusterspec.probes.oidc import offers
from clusterspec.probes.oidc.entrances import is_authorization_request
from clusterspec.probes.oidc.relying_party import parse_authorization_request

if TYPE_CHECKING:
    from clusterspec.probes.browser._login.traffic import Traffic


def _normalize_url(url: str) -> str:
    return strip_query(url).rstrip("/")


def _get_control_key(control: Control) -> tuple[str, str]:
    return control.type, control.label


class Progress:
    """The state of a login in progress.

    Attributes:
        has_session: Whether the window may still have the session of an earlier login.
        password_url: The page on which the password was last entered, or "".
        password_sent_at: The Unix time at which the password was last entered, or 0.
        username_host: The host to which the username was sent, or "".
        prefers_form: Whether to choose the application's own form over SSO. `Actions` also sets this if SSO leads to
            a host that may not receive the password.
        clicked_sso_button: Whether the button that `LoginRequest.button` names was clicked.
        uses_form: Whether the credentials go to the application's own form.
        last_screen: The page on which the last action was performed.
        last_form: The page on which a credential was last submitted.
        login_buttons: The keys of the application's login buttons that were clicked.
        has_static_sign_out: Whether the application has a hidden sign-out control even without a session; None if it
            has shown no page without a session.

    """

    def __init__(self, window: Window, request: LoginRequest, traffic: Traffic, *, has_session: bool) -> None:
        self.window, self.request, self.traffic, self.has_session = window, request, traffic, has_session
        self.prefers_form = request.prefers_form or request.requires_form
        self.password_url = self.username_host = ""
        self.password_sent_at = 0.0
        self.sent_password = self.sent_code = self.uses_form = self.clicked_sso_button = False
        self.last_screen = self.last_form = Screen("")
        self.login_buttons: list[str] = []
        self.has_static_sign_out: bool | None = None
        # Indexes into `window.visited`: the start of this login, the last action, and the password submission.
        self._first_visit = self._visits_before_action = self._visits_before_password = 0

    def restart(self) -> None:
        """Begin another login at the application, in the same window."""
        self.forget_credentials()
        self.has_session = self.uses_form = False
        self.login_buttons.clear()
        self._first_visit = len(self.window.visited)

    def forget_credentials(self) -> None:
        """Allow the credentials to be entered again."""
        self.sent_password = self.sent_code = False
        self.username_host = ""

    def note_action(self, screen: Screen) -> None:
        """Record the page on which an action is about to be performed."""
        self.last_screen, self._visits_before_action = screen, len(self.window.visited)
        self.traffic.reset()

    def note_password(self, url: str) -> None:
        """Record that the password is about to be sent from a URL."""
        self.sent_password, self.password_url, self.password_sent_at = True, url, time.time()
        self._visits_before_password = len(self.window.visited)

    @property
    def redirects(self) -> list[str]:
        """The pages that were requested since the last action."""
        return self.window.visited[self._visits_before_action :]

    @property
    def urls_after_password(self) -> list[str]:
        """The pages that were requested since the password was sent."""
        return self.window.visited[self._visits_before_password :] if self.sent_password else []

    @property
    def status(self) -> int:
        """The HTTP status of the page, or 0 if it predates the password and so says nothing about the login."""
        return self.window.status if self.urls_after_password or not self.sent_password else 0

    @property
    def has_outage(self) -> bool:
        """Whether the server failed after the password was sent. Some APIs reject a password with HTTP 500."""
        is_unavailable = self.traffic.rejection.startswith(("HTTP 502", "HTTP 503", "HTTP 504"))
        return is_unavailable or bool(self.window.failure) or self.status >= HTTPStatus.INTERNAL_SERVER_ERROR

    @property
    def authorization_url(self) -> str:
        """The first authorization request, or "". With `prompt=none`, a page only checks for an existing session."""
        urls = filter(is_authorization_request, self.window.visited[self._first_visit :])
        return next((url for url in urls if parse_qs(urlsplit(url).query).get("prompt") != ["none"]), "")

    @property
    def callback(self) -> str:
        """The redirect URI of the authorization request, or ""."""
        return _normalize_url(parse_authorization_request(self.authorization_url).redirect_uri)

    @property
    def has_returned(self) -> bool:
        """Whether the browser has reached the callback since the authorization request."""
        if not self.callback:
            return False
        visited = self.window.visited
        later_urls = visited[visited.index(self.authorization_url, self._first_visit) + 1 :]
        return self.callback in map(_normalize_url, later_urls)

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
        return host_and_port_of(url) == host_and_port_of(self.request.url)

    def is_at_provider(self, screen: Screen) -> bool:
        """Return whether a page belongs to an identity provider or a portal that may receive the password."""
        if not self.request.is_allowed(screen.url):
            return False
        # If both share a host, only the authorization request and its callback distinguish them.
        return not self.is_on_application(screen.url) or (
            bool(self.callback) and self.is_on_application(self.authorization_url) and not self.has_returned
        )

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
        if self.traffic.challenge_url or page_checks.is_login_page(screen, self.redirects):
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
        return screen.has_sign_out and not self.has_static_sign_out

    def looks_signed_out(self, screen: Screen) -> bool:
        """Return whether a page of the application asks for a login or offers one."""
        if self.asks_for_credentials(screen):
            return True
        offers_sign_out = any(offers.is_sign_out(button.label, button.url) for button in screen.buttons)
        if self.has_new_sign_out(screen) or offers_sign_out:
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
