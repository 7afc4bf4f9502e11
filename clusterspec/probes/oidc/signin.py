"""The results of a login at an identity provider, and the interface to its login pages."""

from dataclasses import dataclass, field
from typing import Protocol
from urllib.parse import parse_qs, urlencode, urlsplit, urlunsplit

from clusterspec.probes.oidc.walk import LoginSession, Page, strip_query
from clusterspec.probes.outcomes import NetworkFailure

REASON_CREDENTIALS, REASON_DISABLED, REASON_FORBIDDEN, REASON_REDIRECT_URI = (
    "credentials",
    "disabled",
    "forbidden",
    "redirect_uri",
)
"""Why a provider refuses a login."""


@dataclass(frozen=True, slots=True)
class LoginPage:
    """The provider's login page."""

    page: Page

    def __str__(self) -> str:
        return f"the sign-in page of {self.page.host}"


@dataclass(frozen=True, slots=True)
class Callback:
    """The redirect from the provider to the relying party (RFC 6749 4.1.2). Code and state are not shown."""

    url: str = field(repr=False)

    @property
    def redirect_uri(self) -> str:
        """The URL without its query."""
        return strip_query(self.url)

    @property
    def code(self) -> str:
        """The authorization code; "" if there is none."""
        return self._get_param("code")

    @property
    def state(self) -> str:
        """The state of the authorization request."""
        return self._get_param("state")

    @property
    def error(self) -> str:
        """The error code (4.1.2.1); "" if there is none."""
        return self._get_param("error")

    def with_query(self, **changed: str) -> str:
        """Return the URL with some of its parameters changed."""
        parts = urlsplit(self.url)
        query = {name: values[0] for name, values in parse_qs(parts.query).items()} | changed
        return urlunsplit((parts.scheme, parts.netloc, parts.path, urlencode(query), ""))

    def _get_param(self, name: str) -> str:
        return parse_qs(urlsplit(self.url).query).get(name, [""])[0]

    def __str__(self) -> str:
        what = f"the error {self.error} {self._get_param('error_description')}" if self.error else "a code"
        return f"back to {self.redirect_uri} with {what}"


@dataclass(frozen=True, slots=True)
class Denied:
    """The provider denied a login and did not redirect back to the application.

    `why` is one of the `REASON_*` constants, or "" for any other reason.
    """

    why: str
    status: int = field(compare=False)
    message: str = field(compare=False)

    def __str__(self) -> str:
        return f"the provider refuses with HTTP {self.status}: {self.message or 'no message'}"


class Pages(Protocol):
    """The login pages of one kind of provider."""

    def asks(self, walker: LoginSession, page: Page) -> bool | NetworkFailure:
        """Return whether a page asks for the user's credentials."""
        ...

    def submit(
        self, walker: LoginSession, page: Page, username: str, password: str
    ) -> Page | Denied | NetworkFailure:
        """Submit the login page; return the next page, which may redirect to the relying party."""
        ...

    def refusal(self, page: Page) -> Denied:
        """Parse the reason for a denial from a page that is neither the login page nor a redirect."""
        ...
