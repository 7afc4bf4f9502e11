"""Run a login: poll the page, act on it, and finish when a verdict has stayed the same for long enough.

Each poll first tries an action, such as entering the password (`_try_action`). If there is none, `_assess` returns a
verdict: the outcome if the page stays as it is, and how long to wait before accepting that outcome (`_is_final`). For
example, "Invalid password" is final after `BRIEF`, but a form with no reaction only after `LONG`. With the default
`patience`, `BRIEF` is 1 s, `NORMAL` 5 s and `LONG` 15 s. Every action restarts the timers and the page timeout.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import ExitStack
from functools import cache
from http import HTTPStatus
from urllib.parse import urlsplit

from clusterspec.probes import deadlines, refusals
from clusterspec.probes.browser._login import controls, verdicts
from clusterspec.probes.browser._login.actions import Actions
from clusterspec.probes.browser._login.credentials import AlreadyRefused, Credentials
from clusterspec.probes.browser._login.progress import Progress
from clusterspec.probes.browser._login.request import IDENTITY_PROVIDER_LABEL, LoginRequest, Outcome
from clusterspec.probes.browser._login.traffic import Traffic
from clusterspec.probes.browser._login.verdicts import BRIEF, NORMAL, NOW, Verdict
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.outcomes import Arrived, NeedsPerson, Refused, Stuck
from clusterspec.probes.browser.screens import Screen, Window
from clusterspec.probes.browser.session import PAGE_TIMEOUT_SECONDS, host_and_port_of, strip_query
from clusterspec.probes.oidc import offers
from clusterspec.probes.outcomes import NetworkFailure

_MAX_ACTIONS = 16
_LONGEST_POLL_SECONDS = 0.3
"""The most that one poll adds to the idle time. A longer poll was blocked by the page's scripts or a busy host."""
_BUSY_ALLOWANCE = 2.0
"""The extra wait before the verdict on a page that never becomes idle, as a multiple of `patience`."""


class Engine:
    """One login. Each poll of the page leads to an action, an outcome or another poll.

    `patience` is the base wait in seconds for an idle page to change. `is_built_in` marks the login of a temporary
    user at a provider that has an adapter.
    """

    def __init__(
        self,
        window: Window,
        request: LoginRequest,
        cleanup: ExitStack,
        patience: float,
        *,
        has_session: bool = False,
        is_built_in: bool = False,
    ) -> None:
        self._window, self._request, self._patience = window, request, patience
        self._credentials = Credentials(request, None if is_built_in else cleanup)
        self.progress = Progress(window, request, Traffic(window, cleanup), has_session=has_session)
        self._actions = Actions(self.progress, self._credentials, is_known_provider=is_built_in)
        self._has_reopened = False
        self._is_public: Callable[[str], bool] = lambda _url: True
        self._detect_end: Callable[[Screen | None], Outcome | None] = lambda _screen: None

    def run(self, is_public: Callable[[str], bool] | None = None) -> Outcome:
        """Open the application and follow its login to the end.

        With `is_public`, reaching a page that anonymous users cannot open is a success, even if it asks for a login.
        """
        progress, self._is_public = self.progress, cache(is_public or self._is_public)
        self._window.visited.clear()
        try:
            self._actions.open(self._request.url)
            outcome = self._follow_pages()
        except BrowserError as error:
            if progress.sent_password and "Download is starting" in error.message:
                return self._accept_download()
            outcome = self._window.visitor.failure(error)
        except AlreadyRefused:
            is_application_login = progress.uses_form or progress.traffic.challenge_url
            server = host_and_port_of(self._request.url) if is_application_login else IDENTITY_PROVIDER_LABEL
            return Refused(server, refusals.NOT_SENT_AGAIN)
        if isinstance(outcome, Arrived):
            self._window.activity.ignore_events_before(progress.password_sent_at)
        self._record_password_result(outcome)
        if blocked_urls := self._credentials.blocked_urls:
            reason = f"a credential was withheld from {blocked_urls[0]}, which is not among the user's hosts"
            return Stuck(strip_query(progress.password_url), "", reason)
        if isinstance(outcome, Arrived) and self._request.requires_form and progress.is_accepted:
            is_elsewhere = not progress.is_on_application(progress.password_url)
            return self._report_bypass(progress.password_url) if is_elsewhere else outcome
        return outcome

    def resume(self, has_ended: Callable[[Screen | None], Outcome | None]) -> Outcome:
        """Follow a login that has already begun, until `has_ended` returns an outcome before or after a poll."""
        self._detect_end = has_ended
        return self._follow_pages()

    def _record_password_result(self, outcome: Outcome) -> None:
        progress = self.progress
        is_denied = isinstance(outcome, Refused) and outcome.access_denied
        is_accepted = progress.is_accepted or is_denied or isinstance(outcome, Arrived)
        if progress.sent_password and (is_accepted or not isinstance(outcome, NeedsPerson)):
            is_outage = isinstance(outcome, NetworkFailure) or progress.has_outage
            self._credentials.record_result(progress.password_url, accepted=is_accepted, is_outage=is_outage)

    def _accept_download(self) -> Outcome:
        """End a login that leads to a file, such as a calendar. Chromium downloads no error response."""
        self._credentials.record_result(self.progress.password_url, accepted=True)
        url, text = strip_query(self._request.url), self._request.success_text
        return (
            Stuck(url, "", f"the URL leads to a file, not to a page with {text!r}") if text else Arrived(url)
        )

    def _follow_pages(self) -> Outcome:
        for _ in range(_MAX_ACTIONS):
            if outcome := self._poll_until_action_or_outcome():
                return outcome
        reason = f"the login did not finish within {_MAX_ACTIONS} pages"
        return Stuck(strip_query(self._window.page.url), "", reason)

    def _poll_until_action_or_outcome(self) -> Outcome | None:
        """Return the login's outcome, or None after performing an action."""
        window, traffic = self._window, self.progress.traffic
        previous: Screen | None = None
        verdict = Verdict(Stuck(strip_query(window.page.url), "", "the page does not finish loading"), NORMAL)
        # These three durations are multiples of `patience`.
        unchanged_for = 0.0  # the URL and the controls are the same; the text may change
        idle_for = 0.0  # unchanged, and not loading either
        verdict_held_for = 0.0  # the verdict is the same, even if the page changes
        started_at, deadline = time.monotonic(), deadlines.Deadline(PAGE_TIMEOUT_SECONDS)
        while (polled_at := time.monotonic()) < started_at + deadline.limit:
            traffic.wait_for_document()
            if outcome := self._detect_end(None):
                return outcome
            # A page whose last script never loads can still be usable.
            if traffic.is_navigating and time.monotonic() < started_at + 2 * self._patience:
                continue
            visit_count, screen = len(window.visited), window.read_screen()
            # The status and the history must describe the page that was read.
            if screen is None or visit_count != len(window.visited):
                previous = None
                continue
            if outcome := self._detect_end(screen):
                return outcome
            elapsed = min(time.monotonic() - polled_at, _LONGEST_POLL_SECONDS) / self._patience
            is_new_document = previous is None and bool(self.progress.redirects) and not window.is_loading
            is_unchanged, previous = screen == previous, screen
            is_busy = traffic.is_navigating or window.is_awaiting_content or verdicts.is_placeholder(screen)
            idle_for = idle_for + elapsed if is_unchanged and not is_busy else 0.0
            unchanged_for = unchanged_for + elapsed if is_unchanged else 0.0
            if traffic.is_navigating and unchanged_for < BRIEF:
                continue
            # Act on a new page that has fully loaded, or on a stable one. After `NORMAL`, ignore pending requests.
            is_ready = is_new_document or (is_unchanged and not window.is_changing) or unchanged_for >= NORMAL
            if self._try_action(screen, verdict.outcome, idle_for, is_ready=is_ready):
                return None
            last_verdict, verdict = verdict, self._assess(screen)
            verdict_held_for = (
                verdict_held_for + elapsed if verdict == last_verdict and not traffic.is_navigating else 0.0
            )
            if self._is_final(verdict, idle_for, verdict_held_for):
                return None if self._try_reopening(screen, verdict.outcome) else verdict.outcome
        deadline.record_expiry()
        return verdict.outcome

    def _try_action(self, screen: Screen, outcome: Outcome, idle_for: float, *, is_ready: bool) -> bool:
        """Perform the first action that applies, and return whether one did. `outcome` is the last poll's verdict.

        Links are followed at once, and forms are used when the page `is_ready`. Guesses wait for an idle page: a new
        login for `BRIEF`, and repeating the last action or clicking plain text for `NORMAL`.
        """
        progress, actions = self.progress, self._actions
        if progress.traffic.challenge_url:
            return actions.try_challenge(screen)
        # The scenario's own success or failure text has appeared, so only the verdict remains.
        if verdicts.match_requested_texts(progress, screen):
            return False
        if idle_for >= NORMAL and actions.try_again(screen):
            return True
        if progress.is_unanswered(screen) and idle_for < NORMAL:
            return False
        if actions.try_link(screen) or (is_ready and actions.try_page(screen)):
            return True
        is_stalled = idle_for >= NORMAL and isinstance(outcome, Stuck | NeedsPerson)
        return (idle_for >= BRIEF and self._try_new_login(screen, idle_for)) or (
            is_stalled and actions.try_page(controls.add_text_buttons(screen, self._request))
        )

    def _try_new_login(self, screen: Screen, idle_for: float) -> bool:
        """Begin again if a saved session has ended, or if the application has its own login behind a proxy's."""
        progress = self.progress
        if not progress.is_back(screen) or progress.uses_form or self._request.provider:
            return False
        is_saved_session = self._relies_on_saved_session
        has_failed = progress.status >= HTTPStatus.BAD_REQUEST
        # A script may show the login button until it has loaded the session.
        is_signed_out = progress.asks_for_credentials(screen) or (
            idle_for >= NORMAL and progress.looks_signed_out(screen)
        )
        if is_saved_session:
            if not (is_signed_out or has_failed):  # the session still works
                return False
        else:  # a login page without an error means that the first login only passed a proxy
            is_behind_proxy = is_signed_out and self._actions.may_have_proxy and not has_failed
            if not is_behind_proxy or verdicts.find_errors(progress, screen):
                return False
            self._actions.may_have_proxy = False
        self._actions.finish_stage()
        progress.restart()
        return True

    @property
    def _relies_on_saved_session(self) -> bool:
        return not (self.progress.sent_password or self.progress.has_returned)

    def _assess(self, screen: Screen) -> Verdict:
        """Return the page's verdict, with a longer wait if a retry or a new login should be tried first."""
        progress = self.progress
        if self._actions.bypasses_form(screen) and screen.fields:
            return Verdict(self._report_bypass(screen.url), BRIEF)
        verdict = verdicts.assess(progress, screen)
        # The last action submitted a form, but the page sent no request.
        is_unsent = progress.last_form is progress.last_screen and not (
            progress.traffic.has_sent or progress.redirects
        )
        if isinstance(verdict.outcome, Refused) and verdict.wait == BRIEF and is_unsent:
            return Verdict(verdict.outcome, NORMAL)  # `try_again` comes first
        if progress.is_back(screen) and not isinstance(verdict.outcome, Arrived):
            if self._relies_on_saved_session and isinstance(verdict.outcome, Refused):
                return Verdict(verdict.outcome, verdicts.LONG)  # `_try_new_login` comes first
            is_own_login = progress.status < HTTPStatus.BAD_REQUEST and progress.looks_signed_out(screen)
            if is_own_login and not self._is_public(strip_query(screen.url)):  # the proxy has let the user in
                return Verdict(Arrived(strip_query(screen.url), screen.title), NORMAL)
        return verdict

    def _is_final(self, verdict: Verdict, idle_for: float, verdict_held_for: float) -> bool:
        """Whether a verdict has lasted for its `wait` while the page was idle.

        If the page never becomes idle, a verdict with at most a `NORMAL` wait is final `_BUSY_ALLOWANCE` later.
        """
        if verdict.wait == NOW:
            if not isinstance(verdict.outcome, Arrived) or self._is_session_certain(idle_for):
                return not self.progress.traffic.is_navigating
        elif min(idle_for, verdict_held_for) >= verdict.wait:
            return True
        return verdict.wait <= NORMAL and verdict_held_for >= verdict.wait + _BUSY_ALLOWANCE

    def _is_session_certain(self, idle_for: float) -> bool:
        # A hidden sign-out control proves a session at once only if the application was seen without one.
        is_proven = self._request.success_text or self.progress.has_static_sign_out is False
        is_settled = not self._window.is_awaiting_content and idle_for > 0
        return is_settled or bool(is_proven and not self._window.is_changing)

    def _try_reopening(self, screen: Screen, outcome: Outcome) -> bool:
        """Open the start page again if the user wants to be there, or if only that page can confirm the login."""
        progress, start_url = self.progress, self._request.url
        if not isinstance(outcome, Arrived) or self._has_reopened or self._request.success_text:
            return False
        is_elsewhere = strip_query(screen.url) != strip_query(start_url)
        # Some applications show their login page to signed-in users too.
        is_deep_link = urlsplit(start_url).path not in {"", "/"} and not offers.rank_login_control(
            "", start_url
        )
        # A page that has not been reloaded since the login may keep its session only in memory.
        may_be_error_page = (
            bool(progress.urls_after_password)
            and (progress.uses_form or bool(progress.login_buttons))
            and (is_elsewhere or not self._window.was_redirected)
            and controls.is_bare(screen)
            and not screen.has_sign_out
        )
        has_lost_deep_link = is_deep_link and is_elsewhere and bool(progress.login_buttons)
        self._has_reopened = may_be_error_page or has_lost_deep_link
        if self._has_reopened:
            self._actions.open(start_url)
        return self._has_reopened

    def _report_bypass(self, url: str) -> Stuck:
        reason = f"the login goes through {host_and_port_of(url)} instead of the application's own form"
        return Stuck(strip_query(url), "", reason)
