"""Run a login: poll the page, act on it, and finish when a verdict has stayed the same for long enough.

Each poll first tries an action, such as entering the password (`_try_action`). If there is none, `_assess` returns a
verdict: the outcome if the page stays as it is, and how long to wait before accepting that outcome (`_is_final`). For
example, "Invalid password" is final after `BRIEF`, but a form with no reaction only after `LONG`. Every action restarts
the timers and the page timeout.

All pages, requests and times come from a `Driver`, so a recording can take the place of the browser.
"""

from collections.abc import Callable
from contextlib import ExitStack
from functools import cache
from http import HTTPStatus
from urllib.parse import urlsplit

from clusterspec.probes import deadlines, refusals
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.login_engine import controls, verdicts
from clusterspec.probes.browser.login_engine.actions import Actions
from clusterspec.probes.browser.login_engine.comparison import compare_sessions
from clusterspec.probes.browser.login_engine.credentials import AlreadyRefused, Credentials
from clusterspec.probes.browser.login_engine.progress import Progress
from clusterspec.probes.browser.login_engine.request import IDENTITY_PROVIDER_LABEL, Outcome
from clusterspec.probes.browser.login_engine.verdicts import Verdict
from clusterspec.probes.browser.login_engine.waits import BRIEF, BUSY_ALLOWANCE, LONG, NORMAL, NOW, IdleTimer
from clusterspec.probes.browser.outcomes import Arrived, NeedsPerson, Refused, Stuck
from clusterspec.probes.browser.session import PAGE_TIMEOUT_SECONDS, host_and_port_of, strip_query
from clusterspec.probes.oidc import offers
from clusterspec.probes.outcomes import NetworkFailure
lazy from clusterspec.probes.browser.login_engine.driver import Driver
lazy from clusterspec.probes.browser.screens import Screen

_MAX_ACTIONS = 16


class Engine:
    """One login. Each poll of the page leads to an action, an outcome or another poll.

    `base_wait` is the base wait in seconds for an idle page to change.
    """

    def __init__(
        self, driver: Driver, cleanup: ExitStack, base_wait: float, *, has_session: bool = False
    ) -> None:
        self._driver, self._request, self._base_wait = driver, driver.request, base_wait
        self._credentials = Credentials(driver, cleanup)
        self.progress = Progress(driver.request, has_session=has_session)
        self._actions = Actions(driver, self.progress, self._credentials)
        self._has_reopened = False
        self._is_public: Callable[[str], bool] = lambda _url: True
        self._detect_end: Callable[[Screen | None], Outcome | None] = lambda _screen: None

    def run(self, is_public: Callable[[str], bool] | None = None) -> Outcome:
        """Open the application and follow its login to the end.

        With `is_public`, reaching a page that anonymous users cannot open is a success, even if it asks for a login.
        """
        progress, self._is_public = self.progress, cache(is_public or self._is_public)
        try:
            self._driver.open(self._request.url)
            outcome = self._follow_pages()
        except BrowserError as error:
            if progress.sent_password and "Download is starting" in error.message:
                return self._accept_download()
            outcome = self._driver.classify_error(error)
        except AlreadyRefused:
            is_application_login = progress.uses_form or progress.seen.challenge_url
            server = host_and_port_of(self._request.url) if is_application_login else IDENTITY_PROVIDER_LABEL
            return Refused(server, refusals.NOT_SENT_AGAIN)
        if isinstance(outcome, Arrived):
            self._driver.forget_login_messages()
        self._record_password_result(outcome)
        if blocked_urls := self._driver.blocked_urls:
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
        return Stuck(self._last_url, "", reason)

    @property
    def _last_url(self) -> str:
        return strip_query((self._request.url, *self.progress.seen.visited)[-1])

    def _poll_until_action_or_outcome(self) -> Outcome | None:
        """Return the login's outcome, or None after performing an action."""
        driver, progress, timer = self._driver, self.progress, IdleTimer(self._base_wait)
        verdict: Verdict | None = None
        verdict_held_for = 0.0  # the verdict is the same, even if the page changes
        started_at, deadline = driver.read_clock(), deadlines.Deadline(PAGE_TIMEOUT_SECONDS)
        while (polled_at := driver.read_clock()) < started_at + deadline.limit:
            progress.seen = driver.wait_for_document()
            if outcome := self._detect_end(None):
                return outcome
            # A page whose last script never loads can still be usable.
            if progress.seen.is_navigating and driver.read_clock() < started_at + 2 * self._base_wait:
                continue
            seen = progress.seen = driver.observe()
            if (screen := seen.screen) is None:
                timer.previous = None
                continue
            if outcome := self._detect_end(screen):
                return outcome
            is_new_document = timer.previous is None and bool(progress.redirects) and not seen.is_loading
            is_stable = screen == timer.previous and not seen.is_changing
            timer.add_poll(seen, screen, driver.read_clock() - polled_at)
            if seen.is_navigating and timer.unchanged_for < BRIEF:
                continue
            # Act on a new page that has fully loaded, or on a stable one. After `NORMAL`, ignore pending requests.
            is_ready = is_new_document or is_stable or timer.unchanged_for >= NORMAL
            if self._try_action(screen, verdict, timer.idle_for, is_ready=is_ready):
                return None
            last_verdict, verdict = verdict, self._assess(screen)
            is_held = verdict == last_verdict and not seen.is_navigating
            verdict_held_for = verdict_held_for + timer.elapsed if is_held else 0.0
            if self._is_final(verdict, timer.idle_for, verdict_held_for):
                return self._conclude(screen, verdict)
        deadline.record_expiry()
        return verdict.outcome if verdict else Stuck(self._last_url, "", "the page does not finish loading")

    def _conclude(self, screen: Screen, verdict: Verdict) -> Outcome | None:
        """Return the outcome of a final verdict, or None if a comparison or the start page must come first."""
        progress, start_url = self.progress, self._request.url
        if verdict.needs_comparison:
            comparison = compare_sessions(
                self._driver, progress, self._base_wait, is_open=progress.relies_on_saved_session
            )
            progress.comparisons.append((screen, comparison))
            return None
        # A login button forgets the page that the user asked for.
        is_deep_link = urlsplit(start_url).path not in {"", "/"} and not offers.rank_login_control(
            "", start_url
        )
        has_lost_page = (
            is_deep_link and progress.login_buttons and strip_query(screen.url) != strip_query(start_url)
        )
        if (
            isinstance(verdict.outcome, Arrived)
            and has_lost_page
            and not (self._has_reopened or self._request.success_text)
        ):
            self._has_reopened = True
            self._driver.open(start_url)
            return None
        return verdict.outcome

    def _try_action(
        self, screen: Screen, verdict: Verdict | None, idle_for: float, *, is_ready: bool
    ) -> bool:
        """Perform the first action that applies, and return whether one did. `verdict` is that of the last poll.

        Links are followed at once, and forms are used when the page `is_ready`. Guesses wait for an idle page: a new
        login for `BRIEF`, and repeating the last action or clicking plain text for `NORMAL`.
        """
        progress, actions = self.progress, self._actions
        if progress.seen.challenge_url:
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
        is_stalled = (
            idle_for >= NORMAL and verdict is not None and isinstance(verdict.outcome, Stuck | NeedsPerson)
        )
        return (idle_for >= BRIEF and self._try_new_login(screen, idle_for)) or (
            is_stalled and actions.try_page(controls.add_text_buttons(screen, self._request))
        )

    def _try_new_login(self, screen: Screen, idle_for: float) -> bool:
        """Begin again if a saved session has ended, or if the application has its own login behind a proxy's."""
        progress = self.progress
        if not progress.is_back(screen) or progress.uses_form or self._request.provider:
            return False
        is_saved_session = progress.relies_on_saved_session
        has_failed = progress.status >= HTTPStatus.BAD_REQUEST
        # A script may show the login button until it has loaded the session.
        is_signed_out = progress.asks_for_credentials(screen) or (
            idle_for >= NORMAL and progress.looks_signed_out(screen)
        )
        if is_saved_session:
            is_unproven = progress.comparison and progress.comparison.problem
            if not (is_signed_out or has_failed or is_unproven):  # the session still works
                return False
        else:  # a login page without an error means that the first login only passed a proxy
            is_behind_proxy = is_signed_out and self._actions.may_have_proxy and not has_failed
            if not is_behind_proxy or verdicts.find_errors(progress, screen):
                return False
            self._actions.may_have_proxy = False
        self._actions.finish_stage()
        progress.restart()
        return True

    def _assess(self, screen: Screen) -> Verdict:
        """Return the page's verdict, with a longer wait if a retry or a new login should be tried first."""
        progress = self.progress
        if self._actions.bypasses_form(screen) and screen.fields:
            return Verdict(self._report_bypass(screen.url), BRIEF)
        verdict = verdicts.assess(progress, screen)
        # The last action submitted a form, but the page sent no request.
        is_unsent = progress.last_form is progress.last_screen and not (
            progress.seen.has_sent or progress.redirects
        )
        if isinstance(verdict.outcome, Refused) and verdict.wait == BRIEF and is_unsent:
            return verdict._replace(wait=NORMAL)  # `try_again` comes first
        if progress.is_back(screen) and not isinstance(verdict.outcome, Arrived):
            if progress.relies_on_saved_session and isinstance(verdict.outcome, Refused):
                return Verdict(verdict.outcome, LONG)  # `_try_new_login` comes first
            is_own_login = progress.status < HTTPStatus.BAD_REQUEST and progress.looks_signed_out(screen)
            if is_own_login and not self._is_public(strip_query(screen.url)):  # the proxy has let the user in
                return Verdict(Arrived(strip_query(screen.url), screen.title), NORMAL)
        return verdict

    def _is_final(self, verdict: Verdict, idle_for: float, verdict_held_for: float) -> bool:
        """Whether a verdict has lasted for its `wait` while the page was idle.

        If the page never becomes idle, a verdict with at most a `NORMAL` wait is final `BUSY_ALLOWANCE` later.
        """
        if verdict.wait == NOW:
            if not isinstance(verdict.outcome, Arrived) or self._is_session_certain(idle_for):
                return not self.progress.seen.is_navigating
        elif min(idle_for, verdict_held_for) >= verdict.wait:
            return True
        return verdict.wait <= NORMAL and verdict_held_for >= verdict.wait + BUSY_ALLOWANCE

    def _is_session_certain(self, idle_for: float) -> bool:
        progress = self.progress
        # A hidden sign-out control proves a session at once only if the application was seen without one.
        is_proven = self._request.success_text or progress.signed_out_page
        is_settled = not progress.seen.is_awaiting_content and idle_for > 0
        return is_settled or bool(progress.comparison or (is_proven and not progress.seen.is_changing))

    def _report_bypass(self, url: str) -> Stuck:
        reason = f"the login goes through {host_and_port_of(url)} instead of the application's own form"
        return Stuck(strip_query(url), "", reason)
