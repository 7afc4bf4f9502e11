"""Detect whether an anonymous request was stopped by a "barrier": a login page, SSO redirect or rejection.

A password field or a path named /login is not enough evidence, because unprotected admin pages have both. A page is
"sparse" if it has little text and no application UI, and "bare" if it also has no content text at all.
"""

import re
from collections.abc import Sequence
from http import HTTPStatus
from typing import Literal, NamedTuple
from urllib.parse import parse_qs, urlsplit

from clusterspec.probes.web.bodies import read_available, read_excerpt
from clusterspec.probes.web.csrf import is_csrf_rejection
from clusterspec.probes.web.http import Response
from clusterspec.probes.web.login_forms import LOGIN_WORDS, Layout, parse_layout

_AUTHORIZATION_PARAMETERS = (
    {"client_id", "response_type"},
    {"client_id", "request_uri"},
    {"client_id", "request"},
    {"SAMLRequest"},
)
"""Sets of query parameters that identify an OAuth 2.0, OIDC (RFC 6749, 9126 and 9101) or SAML login request."""
_LOGIN_SEGMENT = r"(?:^|[/_-])(?:(?:log|sign)[-_]?(?:in|on)|sso|auth|authorize|sessions?/new)(?:\.\w+)?"
_LOGIN_ENDPOINT = re.compile(rf"{_LOGIN_SEGMENT}/?$", re.IGNORECASE)
_LOGIN_PATH = re.compile(rf"{_LOGIN_SEGMENT}(?:[/?]|$)|/oauth2/start|/if/flow/", re.IGNORECASE)
_LOGIN_HOST = re.compile(r"(?:auth|authelia|authentik|idp?|login|sso)\.")
_RETURN_PARAMETER = re.compile(r"next|continue|(?:redirect|return)[-_]?(?:to|ur[il])?", re.IGNORECASE)
_CREDENTIALS_MISSING = re.compile(
    r"authenticat|credentials|signed in|logged in|system:anonymous|missing client token"
    r'|"errors":\s*\["permission denied"',
    re.IGNORECASE,
)
"""APIs such as those of Kubernetes, Gitea and Vault return 403, not 401, for a request without credentials."""
_MAX_LOGIN_TEXT = 1500
"""The most visible characters that a login page may have outside its form, for notices and a language menu."""
_MAX_ERROR_LENGTH = 1000


class Barrier(NamedTuple):
    """The classification of one response.

    Attributes:
        kind: "none" if no barrier was detected, "login" if a login is certainly required, "denied" if access was
            refused for an unknown reason, or "unclear" if the page may be either a login page or the content.
        description: A phrase for messages, such as "a login page".

    """

    kind: Literal["none", "login", "denied", "unclear"]
    description: str = ""

    @property
    def evidence(self) -> str:
        """The description if the content was certainly withheld; otherwise ""."""
        return self.description if self.kind in {"login", "denied"} else ""

    @property
    def doubt(self) -> str:
        """The description if it is unclear whether the content was withheld; otherwise ""."""
        return self.description if self.kind == "unclear" else ""


NO_BARRIER = Barrier("none")
_LOGIN_PAGE = Barrier("login", "a login page")


def detect_barrier(requested_url: str, redirects: Sequence[str], response: Response) -> Barrier:
    """Classify the final response to an anonymous request. `redirects` lists every Location, followed or not."""
    if provider := _find_provider(requested_url, redirects):
        return Barrier("login", f"a sign-in at {provider}")
    if response.status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}:
        return _classify_rejection(response)
    if not HTTPStatus.OK <= response.status < HTTPStatus.MULTIPLE_CHOICES:
        return NO_BARRIER
    return _classify_page(requested_url, redirects, response)


def _classify_rejection(response: Response) -> Barrier:
    if is_csrf_rejection(response):
        return Barrier("unclear", "a CSRF rejection, which says nothing about a login")
    is_login = response.status == HTTPStatus.UNAUTHORIZED or _demands_credentials(response)
    return Barrier("login" if is_login else "denied", "a rejection")


def _classify_page(requested_url: str, redirects: Sequence[str], response: Response) -> Barrier:
    layout = _parse_html(response)
    # The missing part may have a login form. A page that exceeds the size limit is too large to be a login page.
    if response.truncation and not response.truncation.is_too_large and _may_be_html(response):
        return Barrier("unclear", "an incomplete page, which may be a login page")
    return classify_layout(requested_url, redirects, layout)


def classify_layout(requested_url: str, redirects: Sequence[str], layout: Layout) -> Barrier:
    """Classify a page by its layout and the redirects that led to it, for HTTP responses and browsers alike."""
    if provider := _find_provider(requested_url, redirects):
        return Barrier("login", f"a sign-in at {provider}")
    if redirects and not is_same_page(requested_url, redirects[-1]):
        return _classify_redirect_target(redirects[-1], layout)
    if layout.login_form and is_login_endpoint(requested_url) and not layout.shows_application:
        return _LOGIN_PAGE
    return _classify_content(layout)


def classify_external_redirect(target_url: str) -> Barrier:
    """Classify a redirect to another host by its URL. The other host may serve the same content to anyone."""
    description = f"a redirect to {urlsplit(target_url).hostname}"
    if _is_login_url(target_url) or _is_authorization_request(target_url):
        return Barrier("login", description)
    return Barrier("unclear", f"{description}, which may not be a login")


def is_login_endpoint(url: str) -> bool:
    """Return whether the path ends like that of a login page: /user/login, but not /login/history."""
    return bool(_LOGIN_ENDPOINT.search(urlsplit(url).path))


def is_same_page(first_url: str, second_url: str) -> bool:
    """Return whether two URLs have the same host and path, apart from a trailing slash."""
    first, second = urlsplit(first_url), urlsplit(second_url)
    return (first.hostname, first.path.rstrip("/")) == (second.hostname, second.path.rstrip("/"))


def _is_login_url(url: str) -> bool:
    parts = urlsplit(url)
    # `rd` is the return URL of ingress-nginx, oauth2-proxy and Authelia.
    return "rd" in parse_qs(parts.query) or bool(
        _LOGIN_PATH.search(parts.path)
        or _LOGIN_PATH.search(parts.fragment)
        or _LOGIN_HOST.match(parts.hostname or "")
    )


def _is_authorization_request(url: str) -> bool:
    """Return whether a URL starts a login. With `prompt=none`, a site only checks for an existing session."""
    query = parse_qs(urlsplit(url).query)
    return query.get("prompt") != ["none"] and any(
        names <= query.keys() for names in _AUTHORIZATION_PARAMETERS
    )


def _find_provider(requested_url: str, redirects: Sequence[str]) -> str:
    """Return the host of an authorization request, unless the provider sent the client back without a login."""
    provider = ""
    for location in redirects:
        if _is_authorization_request(location):
            provider = provider or urlsplit(location).hostname or ""
        elif "code" in parse_qs(urlsplit(location).query) or is_same_page(requested_url, location):
            provider = ""
    return provider


def _parse_html(response: Response) -> Layout:
    return parse_layout(read_available(response) if _may_be_html(response) else b"")


def _may_be_html(response: Response) -> bool:
    return "html" in response.headers.get("content-type", "html").lower()


def _demands_credentials(response: Response) -> bool:
    """Return whether a 403 asks for a login. An IP allowlist or a directory without an index also returns 403."""
    layout, message = _parse_html(response), read_excerpt(response)[:_MAX_ERROR_LENGTH]
    if "www-authenticate" in response.headers or layout.login_form or layout.has_login_button:
        return True
    if message.lstrip().startswith("<"):
        return layout.has_login_title
    return bool(_CREDENTIALS_MISSING.search(message) or LOGIN_WORDS.search(message))


def _is_sparse(layout: Layout) -> bool:
    return layout.text_length <= _MAX_LOGIN_TEXT and not layout.shows_application


def _classify_redirect_target(url: str, layout: Layout) -> Barrier:
    """Classify the page after a redirect. The redirect itself suggests a login, so less evidence is needed."""
    is_login_url = _is_login_url(url)
    has_return_url = any(map(_RETURN_PARAMETER.fullmatch, parse_qs(urlsplit(url).query)))
    is_bare = _is_sparse(layout) and not layout.text_length
    if layout.login_form and (is_login_url or has_return_url or is_bare):
        return _LOGIN_PAGE
    offers_login = layout.has_login_button or layout.has_login_link or layout.has_login_title
    # Grafana and Authelia draw their forms with a script.
    may_draw_form = layout.has_script and not layout.has_article and (is_bare or is_login_endpoint(url))
    if is_login_url and _is_sparse(layout) and (offers_login or may_draw_form):
        return _LOGIN_PAGE
    barrier = _classify_content(layout)
    if barrier == NO_BARRIER and (is_login_url or has_return_url or (is_bare and offers_login)):
        return Barrier("unclear", "a redirect to a possible login page without a login form")
    return barrier


def _classify_content(layout: Layout) -> Barrier:
    form, is_sparse = layout.login_form, _is_sparse(layout)
    is_bare = is_sparse and not layout.text_length
    if is_sparse and layout.has_login_title and (form or layout.has_login_button):
        return _LOGIN_PAGE
    if form and is_bare and form.is_labelled_login and not form.is_marginal:
        return _LOGIN_PAGE
    if form:
        return Barrier("unclear", "a password form that may not protect the page")
    if is_sparse and (_LOGIN_PATH.search(layout.redirect) or "client_id=" in layout.redirect):
        return Barrier("unclear", "a page that redirects the browser to a login")
    if (is_sparse and layout.has_login_title and not layout.has_article) or (
        is_bare and layout.has_login_button
    ):
        return Barrier("unclear", "a possible login page without a login form")
    return NO_BARRIER
