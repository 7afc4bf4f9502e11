"""The parameters and the possible outcomes of a login."""

from collections.abc import Callable
from dataclasses import dataclass, field

from clusterspec.probes.browser.outcomes import Arrived, NeedsPerson, Refused, Stuck
from clusterspec.probes.outcomes import NetworkFailure

Outcome = Arrived | NeedsPerson | Refused | Stuck | NetworkFailure
IDENTITY_PROVIDER_LABEL = "the identity provider"
BASE_WAIT_SECONDS = 5.0
"""Seconds to wait for an idle page to change. Clear evidence shortens the wait, and no evidence extends it."""


@dataclass(frozen=True, slots=True)
class LoginRequest:
    """Describes who signs in, where and how. `success_text` and each later field override a heuristic.

    Attributes:
        url: The page of the application at which the login starts.
        is_allowed: Returns whether the password and one-time codes may be sent to a URL.
        totp_seed: The seed of the second factor, or "".
        prefers_form: Whether to use the application's own form even if the page also offers SSO.
        button: The label of the SSO button to use. If it is set, the application's own form is never used.
        requires_form: Whether a login that does not use the application's own form fails.
        provider: The host of the identity provider, if the login must use SSO.
        success_text: A text that only a signed-in user sees.
        refusal_text: A text that says that the credentials were rejected.
        denial_text: A text that says that the authenticated user lacks access.
        username_field: The label or name of a field, as are `password_field` and `code_field`.
        buttons: The labels of the buttons to click whenever a page of the login shows them.

    """

    url: str
    username: str
    password: str = field(repr=False)
    is_allowed: Callable[[str], bool] = field(repr=False)
    totp_seed: str = field(default="", repr=False)
    prefers_form: bool = False
    button: str = ""
    requires_form: bool = False
    provider: str = ""
    success_text: str = ""
    refusal_text: str = ""
    denial_text: str = ""
    username_field: str = ""
    password_field: str = ""
    code_field: str = ""
    buttons: tuple[str, ...] = ()
