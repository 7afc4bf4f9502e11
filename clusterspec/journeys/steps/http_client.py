"""Sends a scenario's HTTP requests, and decides for each redirect which credentials it may carry.

`HttpClient.send` follows redirects itself, one request ("hop") at a time, and builds each hop's headers again:

* A password or a secret header goes only to the hosts that may receive it. Any other host is an error on the first
  hop, and gets a redirected request without the secret.
* Cookies come from the user's browser and from earlier responses. A user with basic authentication or a token header
  normally sends none.
* Tokens captured from the user's browser go with the cookies, but only to the origin of the first hop.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from pathlib import Path
from urllib.parse import unquote, urljoin, urlsplit

import pytest
from requests import Request as CookieRequest
from requests.cookies import RequestsCookieJar

from clusterspec.core.redaction import names
from clusterspec.core.text import encode_base64
from clusterspec.journeys.steps import placeholders
from clusterspec.journeys.steps.journey import Account, Actor, Journey, SecretWithheld, require_allowed
from clusterspec.probes import refusals, sent
from clusterspec.probes.outcomes import CannotObserve, Malformed, NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import MAX_BODY_BYTES, read_available
from clusterspec.probes.web.csrf import is_csrf_rejection
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory.users import get_origin

READING_METHODS = ("GET", "HEAD", "OPTIONS", "PROPFIND")
METHOD_OVERRIDE_HEADERS = frozenset({"x-http-method-override", "x-http-method", "x-method-override"})
_CSRF_HEADER = re.compile(r"[cx]srf|anti.?forgery|authenticity|crumb|request.?(?:verification.?)?token")
_NON_USER_HEADER = re.compile(r"cookie|proxy-authorization|cf-access-client-\w+")
"""Headers whose secret is the session itself, or is meant for a proxy."""
_CONTENT_HEADERS = frozenset({"accept", "accept-language", "content-type"})
_DENIALS = frozenset({HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN})
_MAX_REDIRECTS = 10
_TIMEOUT_SECONDS = 30.0
_MIN_SESSION_COOKIE_LENGTH = 16
"""Shorter cookies hold preferences such as "en-US", whose redaction would garble the report."""


def is_secret_name(name: str) -> bool:
    """Return whether a header, a saved value or the last field of a selector has the name of a secret."""
    name = re.sub(r"(?:\W|\[-?\d+\])*$", "", name)
    # A bare "key" or "session" is too often an ordinary identifier, which a later step puts in a URL.
    return names.is_credential(name) or name.lower().endswith(("cookie", "authorization"))


@dataclass(frozen=True, slots=True)
class Body:
    """A request body. `passwords` holds the values of the inventory's credentials that it contains."""

    content: bytes = field(repr=False)
    content_type: str
    passwords: tuple[str, ...] = field(repr=False)


@dataclass(frozen=True, slots=True)
class Request:
    """A request of a scenario. Without an `actor`, it carries no credential and no cookie."""

    method: str
    url: str
    actor: Actor | None
    vantage: Vantage
    roots: Path | None
    body: Body | None = None
    follows_redirects: bool = False

    def __str__(self) -> str:
        return f"{self.method} {self.url.partition('?')[0]}"


@dataclass(slots=True)
class Exchange:
    """A request and its response. `final_url` is the URL that responded, after any redirects."""

    request: Request
    response: Response = field(repr=False)
    final_url: str = field(repr=False)
    is_status_checked: bool = False
    """Whether a step has accepted this status, which permits negative checks on an error response."""
    can_write: bool = False
    """Whether the request may change data, so that a `within` clause must not repeat it."""
    lacks_login: bool = False
    """Whether a named user sent the request with nothing that could identify them, so a denial proves nothing."""


class HttpClient:
    """The HTTP state of one scenario: each user's cookies and basic authentication, and the last response."""

    def __init__(self, journey: Journey) -> None:
        self.basic_accounts: dict[str, Account] = {}
        self.cookie_users: set[str] = set()
        """The users who send cookies even with basic authentication or a token."""
        self._journey = journey
        self._last: Exchange | None = None
        self._jars = defaultdict[tuple[str, bool], RequestsCookieJar](RequestsCookieJar)
        """Cookies by user, and by whether that user has a browser session."""
        self._header_origins: dict[tuple[str, str], str] = {}
        """For a secret header written as plain text, by name and value: the only origin that may receive it."""
        self._requested_urls: set[str] = set()

    @property
    def last(self) -> Exchange:
        """The last request that got a response."""
        if self._last is None:
            raise LookupError("no earlier step has sent a request")
        return self._last

    def has_cookies(self, user: str) -> bool:
        """Return whether a server has set a cookie for this user."""
        return any(jar for (owner, _), jar in self._jars.items() if owner == user)

    def send(self, request: Request) -> Exchange | NetworkFailure:
        """Send a request once, and follow its redirects if it asks for that."""
        hop, seconds = request, 0.0
        header_names = {name for name, _ in self._expand_headers(request, is_redirect=False)}
        can_write = request.method not in READING_METHODS or bool(header_names & METHOD_OVERRIDE_HEADERS)
        lacks_login = header_names <= _CONTENT_HEADERS and self._lacks_login(request)
        sends_cookies = self._sends_cookies(request.actor)
        for _ in range(_MAX_REDIRECTS + 1):
            response = self._send_hop(hop, request, sends_cookies=sends_cookies)
            if not isinstance(response, Response):
                return response
            seconds += response.seconds
            if (next_hop := _build_redirect(hop, response)) is None:
                self._last = Exchange(
                    request,
                    replace(response, seconds=seconds),
                    hop.url,
                    can_write=can_write,
                    lacks_login=lacks_login,
                )
                return self._last
            hop = next_hop
        return Malformed(f"more than {_MAX_REDIRECTS} redirects")

    def _lacks_login(self, request: Request) -> bool:
        actor = request.actor
        if not actor or not actor.name or (request.body and request.body.passwords):
            return False
        has_login = (
            actor.get_cookie_header or actor.name in self.basic_accounts or self.has_cookies(actor.name)
        )
        return not has_login

    def _sends_cookies(self, actor: Actor | None) -> bool:
        """Return whether a user's requests carry cookies.

        API clients send none. A session cookie could replace their credential, or make the server require a CSRF
        token, as Harbor does. A CSRF token is only valid with its cookie, so setting one asks for cookies.
        """
        if actor is None:
            return False
        templates = self._get_header_templates(actor)
        if actor.name in self.cookie_users or any(map(_CSRF_HEADER.search, templates)):
            return True
        return actor.name not in self.basic_accounts and not any(
            is_secret_name(name) or self._has_secret(template)
            for name, template in templates.items()
            if not _NON_USER_HEADER.fullmatch(name)
        )

    def _get_header_templates(self, actor: Actor | None) -> dict[str, str]:
        """Return a user's headers as written. An empty value removes a header that is set for all users."""
        users = ("", actor.name if actor else "")
        templates = {
            name: text for (user, name), text in sorted(self._journey.headers.items()) if user in users
        }
        return {name: text for name, text in templates.items() if text}

    def _has_secret(self, template: str) -> bool:
        return any(map(self._journey.is_secret, placeholders.list_names(template)))

    def _get_page_tokens(self, actor: Actor | None, url: str) -> dict[str, str]:
        """Return the token headers of a user's browser, except those that the scenario has set or removed."""
        if actor is None or actor.get_token_headers is None:
            return {}
        overridden_names = {name for user, name in self._journey.headers if user in {"", actor.name}}
        return {
            name: value
            for name, value in actor.get_token_headers(url).items()
            if name not in overridden_names
        }

    def _send_hop(
        self, request: Request, original_request: Request, *, sends_cookies: bool
    ) -> Response | NetworkFailure:
        actor, is_redirect = request.actor, request is not original_request
        headers = {"content-type": request.body.content_type} if request.body else {}
        headers |= self._expand_headers(request, is_redirect=is_redirect)
        account = self.basic_accounts.get(actor.name) if actor else None
        if account and (not is_redirect or account.allows(request.url)):
            headers["authorization"] = _build_basic_header(account, request.url)
        # Cookies from before a browser sign-in must not replace the new session.
        jar = self._jars[actor.name, bool(actor.get_cookie_header)] if actor else RequestsCookieJar()
        if sends_cookies:
            if actor and actor.get_cookie_header and (cookies := actor.get_cookie_header(request.url)):
                headers.setdefault("cookie", _merge_cookies(cookies, jar, request.url))
            if get_origin(request.url) == get_origin(original_request.url):
                headers |= self._get_page_tokens(actor, request.url)
            response = _send_unless_refused(request, headers, jar)
        else:
            # New cookies are kept, because a later step may ask for them.
            received = RequestsCookieJar()
            response = _send_unless_refused(request, headers, received)
            for cookie in received:
                jar.set_cookie(cookie)
        self._requested_urls.add(unquote(request.url))
        self._redact_session_cookies(jar)
        return response

    def _redact_session_cookies(self, jar: RequestsCookieJar) -> None:
        for cookie in jar:
            value = cookie.value or ""
            if len(value) >= _MIN_SESSION_COOKIE_LENGTH and not self._is_return_address(value):
                sent.announce_secret(f"cookie {cookie.name}", value)

    def _is_return_address(self, cookie_value: str) -> bool:
        """Return whether a cookie only holds a requested URL, to which the user returns after a login."""
        address = unquote(cookie_value)
        return address.startswith(("/", "http")) and any(
            url.endswith(address) for url in self._requested_urls
        )

    def _expand_headers(self, request: Request, *, is_redirect: bool) -> Iterator[tuple[str, str]]:
        """Yield the headers. A secret that the host may not receive is an error, but is dropped on a redirect."""
        journey, origin = self._journey, get_origin(request.url)
        for name, template in self._get_header_templates(request.actor).items():
            has_secret = self._has_secret(template)
            if request.actor is None and (has_secret or is_secret_name(name)):
                continue
            try:
                value = journey.expand_text(template, destination=request.url).strip()
                if is_secret_name(name) and not has_secret:
                    # No hosts are configured for this value, so it stays with the first origin that receives it.
                    first_origin = self._header_origins.setdefault((name, value), origin)
                    require_allowed(f"the header {name}", request.url, [first_origin], "its first use")
                    sent.announce_secret(name, value.rpartition(" ")[2])
            except SecretWithheld:
                if is_redirect:
                    continue
                raise
            if not value.isprintable():
                raise ValueError(
                    f"the value of the header {name} contains a line break or a control character"
                )
            yield name, value.encode().decode("latin-1")  # http.client encodes headers as Latin-1.


def _build_basic_header(account: Account, url: str) -> str:
    require_allowed(f"the password of {account.name}", url, account.hosts, f"users.{account.name}.hosts")
    encoded = encode_base64(f"{account.username}:{account.password.reveal()}")
    sent.announce_secret(account.password.name, encoded)
    return f"Basic {encoded}"


def _merge_cookies(browser_cookies: str, jar: RequestsCookieJar, url: str) -> str:
    """Return the browser's Cookie header, updated with the cookies that HTTP steps have received."""
    prepared = CookieRequest("GET", url, cookies=jar).prepare()
    pairs = f"{browser_cookies}; {prepared.headers.get('Cookie', '')}".split("; ")
    return "; ".join({pair.partition("=")[0]: pair for pair in pairs if pair}.values())


def _send_unless_refused(
    request: Request, headers: Mapping[str, str], jar: RequestsCookieJar
) -> Response | NetworkFailure:
    """Send a request. Raise CannotObserve if the server has already refused its credential in this run."""
    not_sent = CannotObserve(str(request), request.vantage.name, refusals.NOT_SENT_AGAIN)

    def send() -> Response | NetworkFailure:
        response = http.request(
            request.vantage,
            request.method,
            request.url,
            verify=request.roots,
            headers=headers,
            body=request.body.content if request.body else None,
            timeout=_TIMEOUT_SECONDS,
            max_bytes=MAX_BODY_BYTES,
            jar=jar,
        )
        # The probe replays an earlier refusal, which must not pass a check for the status 401.
        if isinstance(response, Response) and refusals.NOT_SENT_AGAIN.encode() in read_available(response):
            raise not_sent
        return response

    if not (request.body and request.body.passwords) or any(map(is_secret_name, headers)):
        return send()
    # The probe only recognizes credentials in headers, and this is a login with the password in its body.
    credential = refusals.Credential(str(request), "\n".join(request.body.passwords))
    with refusals.track_attempt(credential) as attempt:
        if attempt.earlier:
            raise not_sent
        response = send()
        if isinstance(response, Response) and response.status in _DENIALS and not is_csrf_rejection(response):
            attempt.refusal = refusals.Refusal(response.status)
        attempt.accepted = isinstance(response, Response) and response.status < HTTPStatus.BAD_REQUEST
        return response


def _build_redirect(request: Request, response: Response) -> Request | None:
    """Return the request that a redirect asks for, or None if the response is final."""
    is_redirect = response.status in http.REDIRECTS and "location" in response.headers
    if not (request.follows_redirects and is_redirect):
        return None
    try:
        url = urljoin(request.url, response.headers["location"])
        is_same_origin = get_origin(url) == get_origin(request.url)
    except ValueError:
        return None
    if urlsplit(url).scheme not in {"http", "https"} or re.search(r"[@\\]", urlsplit(url).netloc):
        return None
    if request.method in READING_METHODS and (is_same_origin or not request.body):
        return replace(request, url=url)
    is_moved = response.status in {HTTPStatus.MOVED_PERMANENTLY, HTTPStatus.FOUND}
    if response.status == HTTPStatus.SEE_OTHER or (is_moved and request.method == "POST"):
        return replace(request, url=url, method="GET", body=None)
    # Any other redirect would repeat a write, or take the body to another server.
    return None


@pytest.fixture
def journey_http(journey: Journey) -> HttpClient:
    """Return the HTTP client of this scenario's library steps."""
    return HttpClient(journey)
