"""Sign a configured user in to an application by OIDC, forward auth, HTTP authentication or its own form."""

from contextlib import ExitStack

from clusterspec.probes.browser.login_engine.comparison import compare_sessions
from clusterspec.probes.browser.login_engine.driver import Driver
from clusterspec.probes.browser.login_engine.engine import Engine
from clusterspec.probes.browser.login_engine.observation import Observation
from clusterspec.probes.browser.login_engine.progress import Progress
from clusterspec.probes.browser.login_engine.request import BASE_WAIT_SECONDS, LoginRequest, Outcome
from clusterspec.probes.browser.outcomes import Arrived
from clusterspec.probes.browser.screens import Window

_signed_out_pages: dict[tuple[str, str], Observation] = {}
"""How each URL looks without a session, by URL and success text. It saves a comparison for each saved session."""


def sign_in(
    window: Window, request: LoginRequest, *, has_session: bool = False, base_wait: float = BASE_WAIT_SECONDS
) -> Outcome:
    """Sign in. If the window `has_session` from an earlier login, only sign in again if that session has ended.

    Raises:
        CannotObserve: The login could not be attempted; see `Vantage.dial` and `refusals.track_attempt`.
        ValueError: The TOTP seed is malformed.

    """
    window.visited.clear()
    key = (request.url, request.success_text)
    with ExitStack() as cleanup:
        engine = Engine(Driver(window, request, cleanup), cleanup, base_wait, has_session=has_session)
        progress = engine.progress
        progress.signed_out_page = _signed_out_pages.get(key) if has_session else None
        outcome = engine.run()
    if isinstance(outcome, Arrived) and (progress.signed_out_page or progress.sent_password):
        _signed_out_pages[key] = progress.signed_out_page or Observation()  # a visitor sees no page of it
    return outcome


def explain_lost_session(window: Window, request: LoginRequest, base_wait: float = BASE_WAIT_SECONDS) -> str:
    """Return why the session of a login is not shown to work any longer, or "". The window's page stays as it is."""
    with ExitStack() as cleanup:
        driver, progress = Driver(window, request, cleanup), Progress(request, has_session=True)
        comparison = compare_sessions(driver, progress, base_wait)
    # A user who has lost access to the whole application is recognized only by the message that the scenario names.
    return "" if comparison.is_denied and request.denial_text else comparison.problem
