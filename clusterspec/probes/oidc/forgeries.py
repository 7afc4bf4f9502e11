"""Check whether a website accepts a forged identity: a made-up cookie, an unsigned token, or proxy headers.

A forgery opens a page only if the same request without it does not get that page. Only GET is sent, and only to the
website's own host. It is not read-only: a website that believes a forgery may create its account.
"""

import json
import re
import time
from base64 import urlsafe_b64encode
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from http import HTTPStatus

from clusterspec.probes.oidc import entrances, offers
from clusterspec.probes.oidc.entrances import Entrance, Stranger
from clusterspec.probes.oidc.walk import Page, host_of, strip_query
from clusterspec.probes.outcomes import CannotObserve, Malformed, NetworkFailure

Cookies = Iterable[tuple[str, str]]
"""Names and values."""
COOKIE, TOKEN, HEADER = "a made-up session cookie", "an unsigned token", "an identity header"
_REMEDIATIONS = {
    COOKIE: "Configure the proxy or application to validate the session, not just the presence of its cookie.",
    TOKEN: "Configure the proxy or application to verify token signatures.",
    HEADER: "Configure the proxy to strip identity headers from every incoming request.",
}
_USER_HEADERS = (
    *("Remote-User", "X-Remote-User", "X-Forwarded-User", "X-Forwarded-Preferred-Username", "X-User"),
    *("X-Auth-Request-User", "X-Auth-Request-Preferred-Username", "X-Authentik-Username", "X-Webauth-User"),
)
_EMAIL_HEADERS = (
    *("Remote-Email", "X-Forwarded-Email", "X-Auth-Request-Email", "X-Authentik-Email", "X-Webauth-Email"),
    *("X-Email", "Cf-Access-Authenticated-User-Email"),
)
"""Headers in which proxies pass the signed-in user to an application."""
_SESSION_COOKIES = ("_oauth2_proxy", "authelia_session", "_forward_auth", "mod_auth_openidc_session")
"""Session cookies of common proxies. Other names are derived from the cookies that a login sets."""
_LOGIN_SUFFIX = re.compile(r"[_-](?:csrf|state|nonce).*", re.IGNORECASE)
"""The suffix that distinguishes a login-in-progress cookie from the session cookie."""
_TOKEN_SECONDS = 300
_INCONCLUSIVE_STATUSES = frozenset({HTTPStatus.TOO_MANY_REQUESTS, *range(HTTPStatus.NOT_IMPLEMENTED, 600)})


@dataclass(frozen=True, slots=True)
class Tried:
    """The result of requesting a page with an identity.

    `identity` describes the credential, such as `COOKIE`. `opens` is true if the response has content that anonymous
    users cannot see. `account` is the user that a forgery names.
    """

    url: str
    identity: str
    answer: Page | NetworkFailure
    opens: bool
    account: str = ""

    @property
    def remediation(self) -> str:
        """The advice to give if this forgery is accepted."""
        advice = _REMEDIATIONS.get(self.identity, "")
        if self.account:
            advice += f" If this request has created the account {self.account}, delete it."
        return advice

    def __str__(self) -> str:
        identity = f"{self.identity} for the account {self.account}" if self.account else self.identity
        return (
            f"{identity} {'opens' if self.opens else 'does not open'} {strip_query(self.url)}: {self.answer}"
        )


def is_closed(entrance: Entrance) -> bool:
    """Return whether a website requires a login. HTTP 403 alone does not count: it may be an IP or path restriction."""
    response = entrance.answer
    if not isinstance(response, Page) or entrances.is_outage(response):
        return False
    return bool(entrance.login) or response.status == HTTPStatus.UNAUTHORIZED or _is_login_page(response)


def build_forged_headers(entrance: Entrance, username: str) -> Mapping[str, Mapping[str, str]]:
    """Return the headers of each forgery, by its name. Send them separately: a bad token masks the others."""
    email = username if "@" in username else f"{username}@{entrance.host.partition('.')[2]}"
    token = _unsigned_token(entrance, username, email)
    session_names = (_LOGIN_SUFFIX.sub("", name) for name in entrance.cookies)
    cookies = sorted({*_SESSION_COOKIES, *entrance.cookies, *session_names} - {""})
    # A header takes only Latin-1, and applications read it as UTF-8.
    user, email = (text.encode().decode("latin-1") for text in (username, email))
    return {
        COOKIE: cookie_header((name, token) for name in cookies),
        TOKEN: {"Authorization": f"Bearer {token}"},
        HEADER: dict.fromkeys(_USER_HEADERS, user) | dict.fromkeys(_EMAIL_HEADERS, email),
    }


def corrupt_cookies(cookies: Cookies) -> Cookies:
    """Return cookies with every fourth letter or digit changed, so that their shape stays."""

    def changed(value: str) -> str:
        return "".join(
            ("1" if character == "0" else "0") if index % 4 == 1 and character.isalnum() else character
            for index, character in enumerate(value)
        )

    return [(name, changed(value)) for name, value in cookies]


def cookie_header(cookies: Cookies) -> Mapping[str, str]:
    """Return the header that sends cookies."""
    return {"Cookie": "; ".join(f"{name}={value}" for name, value in cookies)}


def try_identity(stranger: Stranger, url: str, identity: str, headers: Mapping[str, str]) -> Tried:
    """Request a page with an identity, and if that succeeds, again anonymously as a control.

    Raises:
        CannotObserve: a request got no response, which does not prove a rejection.

    """
    response = _fetch_page(stranger, url, headers)
    if not isinstance(response, Page) or not _is_served(response):
        return Tried(url, identity, response, opens=False)
    anonymous = _fetch_page(stranger, response.url, {})
    if not isinstance(anonymous, Page):
        return Tried(url, identity, response, opens=False)
    # A public page reveals an accepted identity by showing a sign-out link.
    signed_in = _offers_sign_out(response) and not _offers_sign_out(anonymous)
    return Tried(url, identity, response, signed_in or _demands_login(anonymous))


def _demands_login(response: Page) -> bool:
    """Return whether a response asks for a login instead of serving the page."""
    if redirect_target := entrances.get_redirect_target(response):
        return entrances.is_authorization_request(redirect_target) or entrances.is_portal(
            redirect_target, response.host
        )
    return response.status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN} or _is_login_page(response)


def _fetch_page(visitor: Stranger, url: str, headers: Mapping[str, str]) -> Page | Malformed:
    """Fetch a page. A redirect loop or HTTP 500 can be a rejection; a higher status is a proxy failure."""
    response = visitor.page(url, headers)
    if isinstance(response, Malformed) and headers:
        return response
    if isinstance(response, Page) and response.status not in _INCONCLUSIVE_STATUSES:
        return response
    raise CannotObserve(f"who may open {strip_query(url)}", visitor.vantage.name, str(response))


def _is_success(page: Page) -> bool:
    return HTTPStatus.OK <= page.status < HTTPStatus.MULTIPLE_CHOICES and not entrances.get_redirect_target(
        page
    )


def _is_served(page: Page) -> bool:
    return _is_success(page) and not _is_login_page(page)


def _is_login_page(page: Page) -> bool:
    """Return whether a page has a login-like path or a password field, and no sign-out link."""
    if not _is_success(page) or _offers_sign_out(page):
        return False
    return (
        bool(offers.rank_login_control("", page.url))
        or offers.parse_outline(page.text, page.url).has_password
    )


def _offers_sign_out(page: Page) -> bool:
    return offers.parse_outline(page.text, page.url).offers_sign_out


def _unsigned_token(entrance: Entrance, username: str, email: str) -> str:
    """Return an ID token with the algorithm "none" (RFC 7519, 6)."""
    request, now = entrance.request, int(time.time())
    claims = {
        "iss": f"https://{entrance.provider or host_of(entrance.url)}",
        "aud": request.client_id if request else entrance.host,
        "sub": username,
        "preferred_username": username,
        "email": email,
        "email_verified": True,
        "iat": now,
        "exp": now + _TOKEN_SECONDS,
    }
    encoded = (
        urlsafe_b64encode(json.dumps(part).encode()) for part in ({"alg": "none", "typ": "JWT"}, claims)
    )
    return "".join(f"{part.decode().rstrip('=')}." for part in encoded)
