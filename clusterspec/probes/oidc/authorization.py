"""Send authorization requests to any OIDC provider, with valid and foreign redirect URIs.

The provider's pages are unknown, so only the status, OAuth's `error` parameter and the redirect target are evaluated.

A foreign redirect URI points to a host that does not belong to the client, so the provider must reject it.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from http import HTTPStatus
from urllib.parse import parse_qs, urlsplit

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.probes.describe import describe
from clusterspec.probes.oidc import codes, offers, pages
from clusterspec.probes.oidc.entrances import (
    BROWSER_HEADERS,
    MAX_REDIRECTS,
    Stranger,
    get_redirect_target,
    is_outage,
)
from clusterspec.probes.oidc.relying_party import Start, parse_authorization_request
from clusterspec.probes.oidc.walk import Page, host_of, strip_query
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.web import redirects

REDIRECT_URI_OPEN = Rule(
    "RedirectUriOpen",
    summary="An identity provider accepts a redirect URI that does not belong to the application.",
    remediation="Register exactly the redirect URI that the application sends.",
    failing="The client has the redirect URI `*`.",
    harmless="The provider shows an error page for the foreign URI.",
)


FOREIGN_HOST = "clusterspec-foreign.invalid"
"""A hostname that never resolves (RFC 6761, 6.4) and is never requested."""
_MAX_EXCERPT = 200
_INTERACTION_ERRORS = frozenset({"login_required", "interaction_required", "consent_required"})
"""The responses to `prompt=none` without a session (OpenID Connect Core, 3.1.2.6)."""


@dataclass(frozen=True, slots=True)
class Reply:
    """The provider's final response to an authorization request.

    `error` is the OAuth error code in a redirect, and `leaves_to` the target of a redirect that leaves the provider.
    Both may be "".
    """

    page: Page | NetworkFailure
    error: str = ""
    leaves_to: str = field(default="", repr=False)

    @property
    def is_outage(self) -> bool:
        """Whether the provider is unreachable or returns a server error."""
        return is_outage(self.page)

    @property
    def refuses(self) -> bool:
        """Whether the provider rejected the request. HTTP 401 is a login prompt, as with Kerberos."""
        if isinstance(self.page, NetworkFailure) or self.is_outage:
            return False
        rejected = self.page.status >= HTTPStatus.BAD_REQUEST and self.page.status != HTTPStatus.UNAUTHORIZED
        return rejected or self.error not in {"", *_INTERACTION_ERRORS}

    @property
    def has_form(self) -> bool:
        """Whether the page has an input field."""
        return isinstance(self.page, Page) and offers.parse_outline(self.page.text, self.page.url).has_field

    def __str__(self) -> str:
        if isinstance(self.page, NetworkFailure):
            return str(self.page)
        if self.error:
            return f"the error {describe(self.error, _MAX_EXCERPT)} from {self.page.host}"
        if self.leaves_to or not self.refuses:
            return str(self.page)
        words = pages.extract_text(self.page.text, "main", "body") or " ".join(self.page.text.split())
        return f"HTTP {self.page.status} from {strip_query(self.page.url)}: {describe(words, _MAX_EXCERPT)}"


@dataclass(frozen=True, slots=True)
class ForeignRedirect:
    """The result of trying foreign redirect URIs for one client.

    `accepted` is a foreign URI to which the provider redirected, or "". `undecided` is the reason why the test was
    inconclusive, or "".
    """

    client_id: str
    provider: str
    accepted: str = ""
    undecided: str = ""

    @property
    def findings(self) -> tuple[Finding, ...]:
        """A finding if the provider accepted a foreign URI."""
        if not self.accepted:
            return ()
        return (Finding.of(REDIRECT_URI_OPEN, Ref("Client", "", self.client_id), str(self)),)

    def __str__(self) -> str:
        result = self.undecided or "refuses all foreign redirect URIs"
        if self.accepted:
            result = f"redirects to {self.accepted}"
        return f"for the client {self.client_id!r}, {self.provider} {result}"


def follow_authorization(stranger: Stranger, login: str, session: Mapping[str, str] | None = None) -> Reply:
    """Open an authorization request or a portal, and follow the redirects until they leave the provider.

    `login` is the URL to open. `session` optionally holds the request headers of a signed-in user.

    Raises:
        CannotObserve: the request could not be sent, or a rate limit or bot filter blocked it.

    """
    walker, redirect_uri = stranger.walker(), strip_query(parse_authorization_request(login).redirect_uri)

    def fetch_page(url: str) -> Page | NetworkFailure:
        page = walker.get(url, {**BROWSER_HEADERS, **(session or {})})
        if isinstance(page, Page) and (
            page.status == HTTPStatus.TOO_MANY_REQUESTS or "cf-mitigated" in page.headers
        ):
            raise CannotObserve(f"a login at {page.host}", stranger.vantage.name, str(page))
        return page

    last = redirects.follow(
        login,
        fetch_page,
        lambda redirect: (
            urlsplit(redirect.target)[:2] == urlsplit(redirect.url)[:2]
            and strip_query(redirect.target) != redirect_uri
        ),
        requests=MAX_REDIRECTS,
        target=lambda _, page: get_redirect_target(page),
    )
    if isinstance(last, NetworkFailure):
        return Reply(last)
    parameters = (parse_qs(f"{url.query}&{url.fragment}") for url in map(urlsplit, last.locations))
    error = next((query["error"][0] for query in parameters if "error" in query), "")
    return Reply(last.answer, error, last.target)


def try_foreign_redirects(
    stranger: Stranger, login: str, session: Mapping[str, str] | None = None
) -> ForeignRedirect:
    """Repeat a client's request with foreign redirect URIs, six times at most.

    Each of two passes sends the client's own URI first, as a control: a provider may register the first URI it gets.
    A redirect to a foreign URI fails the test. The first pass uses `prompt=none`, with which a provider has to redirect
    at once to a URI that it accepts, so a redirect for the control alone passes. If the provider ignores `prompt`, the
    second pass requires it to reject each foreign URI, with an error or by not showing the control's login form.
    The arguments are the same as for `follow_authorization`.

    Raises:
        CannotObserve: a request was blocked or unanswered, or the valid request fails too, so rejections prove nothing.

    """
    request = parse_authorization_request(login)
    client, provider = request.client_id, request.host
    if urlsplit(request.redirect_uri).scheme not in {"http", "https"}:
        return ForeignRedirect(client, provider, undecided="gets no redirect URI from the browser")

    def authorize(**changed_params: str) -> Reply:
        url = codes.replace_query_params(request.location, **changed_params)
        return follow_authorization(stranger, url, session)

    for is_interactive in (False, True):
        prompt = {} if is_interactive else {"prompt": "none"}
        control = authorize(**prompt)
        if is_interactive and (control.is_outage or control.refuses):
            raise _build_error(stranger, request, f"the unmodified authorization request returns {control}")
        replies = {uri: authorize(redirect_uri=uri, **prompt) for uri in _foreign_uris(request.redirect_uri)}
        for uri, foreign in replies.items():
            if host_of(foreign.leaves_to) == host_of(uri):
                return ForeignRedirect(client, provider, accepted=uri)
            if _is_unanswered(foreign):
                raise _build_error(stranger, request, str(foreign))
        if strip_query(control.leaves_to) == strip_query(request.redirect_uri):
            return ForeignRedirect(client, provider)
        if is_interactive and all(_is_rejected(foreign, control) for foreign in replies.values()):
            return ForeignRedirect(client, provider)
    return ForeignRedirect(client, provider, undecided="checks a redirect URI only after a login, if at all")


def _foreign_uris(client_uri: str) -> tuple[str, ...]:
    """Return URIs on an unrelated host and on a host that would pass a prefix comparison."""
    parts = urlsplit(client_uri)
    return tuple(f"https://{host}{parts.path}" for host in (FOREIGN_HOST, f"{parts.hostname}.{FOREIGN_HOST}"))


def _is_unanswered(foreign: Reply) -> bool:
    """Return whether the provider was not reached. HTTP 500 may be its own error page; higher codes are a proxy's."""
    return isinstance(foreign.page, NetworkFailure) or foreign.page.status > HTTPStatus.INTERNAL_SERVER_ERROR


def _is_rejected(foreign: Reply, control: Reply) -> bool:
    return foreign.refuses or foreign.is_outage or (control.has_form and not foreign.has_form)


def _build_error(visitor: Stranger, request: Start, reason: str) -> CannotObserve:
    what = f"the redirect URIs of the client {request.client_id!r} at {request.host}"
    return CannotObserve(what, visitor.vantage.name, reason)
