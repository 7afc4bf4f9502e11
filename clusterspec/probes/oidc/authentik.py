"""Log in to Authentik through the flow executor API, as its login page does.

Written from its documentation ("Flow executor (backend)") and API schema. The type of a challenge is its `component`;
the state of a flow is in the session cookies.

This module implements the `signin.Pages` protocol.
"""

import re
from collections.abc import Mapping
from typing import Any
from urllib.parse import quote, urljoin, urlsplit

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.oidc.pages import extract_text
from clusterspec.probes.oidc.relying_party import UNAUTHORIZED, match_reason
from clusterspec.probes.oidc.signin import (
    REASON_CREDENTIALS,
    REASON_DISABLED,
    REASON_FORBIDDEN,
    REASON_REDIRECT_URI,
    Denied,
)
from clusterspec.probes.oidc.walk import LoginSession, Page, host_of
from clusterspec.probes.outcomes import Malformed, NetworkFailure
from clusterspec.probes.web.csrf import is_csrf_message

_FLOW_PATH = re.compile(r"/if/flow/(?P<slug>[^/]+)/")
_MAX_STAGES = 12
_IDENTIFICATION, _PASSWORD = "ak-stage-identification", "ak-stage-password"
_REDIRECT, _DENIED = "xak-flow-redirect", "ak-stage-access-denied"
_CSRF_COOKIE, _CSRF_HEADER = "authentik_csrf", "X-authentik-CSRF"
_MESSAGE_ELEMENTS = ("pf-c-login__main-body", "pf-c-form", "title")
_REASONS_BY_MESSAGE: Mapping[str, str] = {
    "redirect_uri": REASON_REDIRECT_URI,
    "redirection uri": REASON_REDIRECT_URI,
    "redirect uri": REASON_REDIRECT_URI,
    "invalid password": REASON_CREDENTIALS,
    "failed to authenticate": REASON_CREDENTIALS,
    "inactive": REASON_DISABLED,
    "disabled": REASON_DISABLED,
    "denied": REASON_FORBIDDEN,
}


def asks(walker: LoginSession, page: Page) -> bool | NetworkFailure:
    """Return whether a page asks for credentials. All stages share one page, so the flow executor is queried."""
    if not _FLOW_PATH.search(urlsplit(page.url).path):
        return False
    challenge = _fetch_challenge(walker, page.url)
    if isinstance(challenge, NetworkFailure):
        return challenge
    return challenge.get("component") in {_IDENTIFICATION, _PASSWORD}


def submit(walker: LoginSession, page: Page, username: str, password: str) -> Page | Denied | NetworkFailure:
    """Log in by completing every stage of every flow, until a redirect leaves Authentik."""
    url, challenge = page.url, _fetch_challenge(walker, page.url)
    for _ in range(_MAX_STAGES):
        if isinstance(challenge, NetworkFailure):
            return challenge
        if challenge.get("component") == _REDIRECT:
            next_page = _follow_redirect(walker, urljoin(url, str(challenge.get("to", ""))), page.host)
            if (
                isinstance(next_page, NetworkFailure)
                or next_page.location
                or not _FLOW_PATH.search(urlsplit(next_page.url).path)
            ):
                return next_page
            url, challenge = next_page.url, _fetch_challenge(walker, next_page.url)
            continue
        answer = _build_answer(challenge, username, password)
        if answer is None or challenge.get("response_errors"):
            return _parse_denial(challenge)
        challenge = _submit_answer(walker, url, answer)
    return Malformed(f"more than {_MAX_STAGES} stages")


def refusal(page: Page) -> Denied:
    """Parse an error page into the reason why the login was denied."""
    message = extract_text(page.text, *_MESSAGE_ELEMENTS)
    is_forbidden = page.status in UNAUTHORIZED and not is_csrf_message(page.status, page.text)
    return Denied(
        match_reason(message, _REASONS_BY_MESSAGE) or (REASON_FORBIDDEN if is_forbidden else ""),
        page.status,
        message,
    )


def _follow_redirect(walker: LoginSession, url: str, host: str) -> Page | NetworkFailure:
    """Follow a flow's redirect, unless it leaves the provider."""
    redirect = Page("", 302, {"location": url})
    return walker.follow(redirect, lambda location: host_of(location) != host)


def _build_executor_url(url: str) -> str:
    url_parts = urlsplit(url)
    slug = _FLOW_PATH.search(url_parts.path)
    name = slug.group("slug") if slug else ""
    query = quote(url_parts.query, safe="")
    return f"{url_parts.scheme}://{url_parts.netloc}/api/v3/flows/executor/{name}/?query={query}"


def _fetch_challenge(walker: LoginSession, url: str) -> JsonObject | NetworkFailure:
    response = walker.get(_build_executor_url(url), {"Accept": "application/json"})
    return _parse_challenge(walker.follow(response, lambda location: "/api/v3/flows/" not in location))


def _submit_answer(walker: LoginSession, url: str, answer: Mapping[str, Any]) -> JsonObject | NetworkFailure:
    token = next((cookie.value for cookie in walker.jar if cookie.name == _CSRF_COOKIE), None)
    headers = {_CSRF_HEADER: token} if token else {}
    page = walker.post_json(_build_executor_url(url), answer, headers)
    return _parse_challenge(walker.follow(page, lambda location: "/api/v3/flows/" not in location))


def _parse_challenge(page: Page | NetworkFailure) -> JsonObject | NetworkFailure:
    if isinstance(page, NetworkFailure):
        return page
    return page.json if page.json is not None else Malformed(f"the response is not a flow challenge: {page}")


def _build_answer(challenge: JsonObject, username: str, password: str) -> dict[str, Any] | None:
    component = str(challenge.get("component", ""))
    match component:
        case "ak-stage-identification":
            fields: dict[str, Any] = {"component": component, "uid_field": username}
            return fields | ({"password": password} if challenge.get("password_fields") else {})
        case "ak-stage-password":
            return {"component": component, "password": password}
        case "ak-stage-user-login":
            return {"component": component, "remember_me": False}
        case "ak-stage-consent":
            return {"component": component, "token": str(challenge.get("token", ""))}
        case _:
            return None


def _parse_denial(challenge: JsonObject) -> Denied:
    """Parse a challenge that is unsupported or was returned with errors."""
    errors = get_mapping(challenge, "response_errors")
    error_messages = [str(error.get("string", "")) for name in errors for error in get_list(errors, name)]
    component = str(challenge.get("component", ""))
    message = "; ".join(error_messages) or str(challenge.get("error_message") or f"it asks for {component}")
    reason = match_reason(message, _REASONS_BY_MESSAGE) or (
        REASON_FORBIDDEN if component == _DENIED else REASON_CREDENTIALS if error_messages else ""
    )
    return Denied(reason, 200, message)
