"""Sign a configured user in to an application by OIDC, forward auth, HTTP authentication or its own form."""

from __future__ import annotations

from contextlib import ExitStack
from typing import TYPE_CHECKING

from clusterspec.probes.browser._login.engine import Engine
from clusterspec.probes.browser._login.request import PATIENCE_SECONDS, LoginRequest, Outcome

if TYPE_CHECKING:
    from clusterspec.probes.browser.screens import Window

__all__ = ["LoginRequest", "sign_in"]


def sign_in(
    window: Window, request: LoginRequest, *, has_session: bool = False, patience: float = PATIENCE_SECONDS
) -> Outcome:
    """Sign in. If the window `has_session` from an earlier login, only sign in again if that session has ended.

    Raises:
        CannotObserve: The login could not be attempted; see `Vantage.dial` and `refusals.track_attempt`.
        ValueError: The TOTP seed is malformed.

    """
    with ExitStack() as cleanup:
        return Engine(window, request, cleanup, patience, has_session=has_session).run()
