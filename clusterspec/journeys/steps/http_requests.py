"""Library steps that prepare and send HTTP requests."""

import re
from collections.abc import Sequence
from contextlib import AbstractContextManager
from http import HTTPStatus
from pathlib import Path
from urllib.parse import urlencode, urlsplit

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import UNEXPECTED_ANSWER
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.sentences import VANTAGE_BY_PHRASE
from clusterspec.journeys.steps import placeholders
from clusterspec.journeys.steps.declaration import ACTOR, Arguments, Effect, capture_quoted, library_step
from clusterspec.journeys.steps.http_client import (
    METHOD_OVERRIDE_HEADERS,
    READING_METHODS,
    Body,
    Exchange,
    HttpClient,
    Request,
)
from clusterspec.journeys.steps.journey import Journey, get_credential_name
from clusterspec.journeys.steps.mismatch import Mismatch
from clusterspec.probes.web.barriers import is_login_endpoint
from clusterspec.probes.web.csrf import is_csrf_rejection

_SESSION_PATH = re.compile(r"(?i)(?:log|sign)[-_]?(?:in|on|out|off)|session|auth")
_ALREADY_REMOVED = frozenset({HTTPStatus.NOT_FOUND, HTTPStatus.GONE})
_NOT_CARRIED_OUT = frozenset(
    {HTTPStatus.MOVED_PERMANENTLY, HTTPStatus.TEMPORARY_REDIRECT, HTTPStatus.PERMANENT_REDIRECT}
)
"""These redirects ask for the request to be sent elsewhere, whereas 302 and 303 can follow a successful write."""


def blame_host(request: Request) -> AbstractContextManager[None]:
    """Attribute a failure in the block to the host of a request."""
    return blaming(UNEXPECTED_ANSWER, Ref("Host", "", urlsplit(request.url).hostname or ""))


@library_step(
    rf"the base URL is {capture_quoted('url')}",
    area="HTTP",
    effect=Effect.READS,
    examples=['Given the base URL is "{extra.git.url}"'],
)
def set_base_url(journey: Journey, url: str) -> None:
    """Set the URL to which later steps append a path that begins with `/`. Signing in also sets it."""
    journey.set_base_url(journey.expand_url(url))


def _validate_header(arguments: Arguments) -> None:
    if not re.fullmatch(r"[A-Za-z0-9_.-]+", arguments["header"]):
        raise ValueError(f'"{arguments["header"]}" is not the name of a header')


@library_step(
    rf"the request header {capture_quoted('header')} is {capture_quoted('value')}(?: for {capture_quoted('user')})?",
    area="HTTP",
    effect=lambda arguments: (
        Effect.WRITES if arguments["header"].lower() in METHOD_OVERRIDE_HEADERS else Effect.READS
    ),
    validate=_validate_header,
    examples=[
        'Given the request header "Authorization" is "token {credentials.git-token}"',
        'Given the request header "Accept-Language" is "de" for "alice"',
    ],
)
def set_header(journey: Journey, header: str, value: str, user: str | None) -> None:
    """Add a header to all later requests, or only to one user's. An empty value removes the header."""
    journey.headers[user or "", header.lower()] = value


@library_step(
    rf"{capture_quoted('user')} uses basic authentication",
    area="HTTP",
    effect=Effect.READS,
    examples=['Given "alice" uses basic authentication'],
)
def use_basic_authentication(journey: Journey, journey_http: HttpClient, user: str) -> None:
    """Send the username and password from `[users]` with this user's later requests."""
    journey_http.basic_accounts[journey.act_as(user).name] = journey.load_account(user)


@library_step(
    rf"{ACTOR} also sends? cookies",
    area="HTTP",
    effect=Effect.READS,
    examples=['Given "alice" also sends cookies'],
)
def _allow_cookies(journey: Journey, journey_http: HttpClient, user: str | None) -> None:
    """Send this user's cookies and browser session even with basic authentication or a token in a header.

    Use it for an API behind a login proxy, or for a form behind basic authentication.
    """
    journey_http.cookie_users.add(journey.act_as(user).name)


def _validate_body(arguments: Arguments) -> None:
    body_format, docstring, table = arguments["body_format"], arguments["docstring"], arguments["datatable"]
    if (body_format == "form") != bool(table) or any(row.count("\t") != 1 for row in table.splitlines()):
        raise ValueError("a form needs `with the form:` and a table with two columns, name and value")
    if (body_format in {"JSON", "text"}) != bool(docstring):
        raise ValueError(
            'a body needs `with the JSON:` or `with the text:`, and its content between lines of """'
        )
    if body_format == "JSON":
        placeholders.expand_json(docstring, lambda _name: "")


def _build_body(
    journey: Journey, url: str, body_format: str, text: str, rows: Sequence[Sequence[str]]
) -> Body:
    passwords: list[str] = []

    def lookup(name: str) -> object:
        value = journey.get_value(name, url)
        if get_credential_name(name):
            passwords.append(str(value))
        return value

    if body_format == "JSON":
        content, content_type = placeholders.expand_json(text, lookup), "application/json"
    elif body_format == "form":
        fields = [
            (journey.expand_text(name), placeholders.expand_text(value, lookup)) for name, value in rows
        ]
        content, content_type = urlencode(fields), "application/x-www-form-urlencoded"
    else:
        content, content_type = placeholders.expand_text(text, lookup), "text/plain; charset=utf-8"
    return Body(content.encode(), content_type, tuple(passwords))


@library_step(
    rf"(?:{ACTOR}|(?P<anonymous>an anonymous user)) sends? (?P<method>[A-Z]+) to {capture_quoted('url')}"
    rf"(?: from (?P<place>{'|'.join(VANTAGE_BY_PHRASE)}))?(?P<follows> following redirects)?"
    r"(?: with the (?P<body_format>JSON|text|form):?)?",
    area="HTTP",
    effect=lambda arguments: Effect.READS if arguments["method"] in READING_METHODS else Effect.WRITES,
    validate=_validate_body,
    examples=[
        'When the client sends GET to "/api/v1/version"',
        'When an anonymous user sends GET to "/explore" from the workstation following redirects',
        'When "alice" sends POST to "/api/v1/user/repos" with the JSON:\n"""\n{"name": "test-{unique}"}\n"""',
        'When she sends POST to "/api/v1/markdown/raw" with the text:\n"""\n# Notes\n"""',
        'When she sends POST to "/api/v1/markdown" with the form:\n| text | Notes {unique} |',
    ],
)
def send_request(
    journey: Journey,
    journey_http: HttpClient,
    record: Recorder,
    trusted_roots: Path | None,
    user: str | None,
    anonymous: str | None,
    method: str,
    url: str,
    place: str | None,
    follows: str | None,
    body_format: str | None,
    docstring: str = "",
    datatable: Sequence[Sequence[str]] = (),
) -> None:
    """Send one request. It fails without a response in 30 seconds, and reads at most 16 MiB of the body.

    A user sends their cookies and their page's token, unless they use basic authentication or a token. `an anonymous
    user` sends no cookie and no credential. Every method except GET, HEAD, OPTIONS and PROPFIND counts as a write.
    Redirects are only followed on request, and never if that would repeat a write.
    """
    if user:
        # An unknown user must not pass as one who is denied access.
        _ = journey.sentence.inventory.users[user]
    actor = None if anonymous else journey.act_as(user)
    url, vantage = journey.expand_url(url), journey.sentence.vantage(place)
    body = _build_body(journey, url, body_format, docstring, datatable) if body_format else None
    request = Request(method, url, actor, vantage, trusted_roots, body, bool(follows))
    exchange = journey_http.send(request)
    with blame_host(request):
        if not isinstance(exchange, Exchange):
            raise Mismatch(f"{request} gets a response", record(str(request), exchange, vantage))
        status = exchange.response.status
        # The body is not recorded, because it may contain a token that no step has identified yet.
        record(str(request), f"HTTP {status} in {exchange.response.seconds * 1000:.0f} ms", vantage)
        is_error = status >= HTTPStatus.BAD_REQUEST and status not in _ALREADY_REMOVED
        if journey.is_cleaning_up and (is_error or status in _NOT_CARRIED_OUT):
            cause = " from the server's CSRF protection" if is_csrf_rejection(exchange.response) else ""
            raise Mismatch(f"{request} succeeds", f"HTTP {status}{cause}")
        if journey.is_cleaning_up and _was_sent_to_login(exchange):
            raise Mismatch(f"{request} succeeds", "a redirect to a login page")


def _was_sent_to_login(exchange: Exchange) -> bool:
    """Return whether a request was redirected to a login page, unless it was meant to sign in or out."""
    target = exchange.response.headers.get("location", exchange.final_url)
    return is_login_endpoint(target) and not _SESSION_PATH.search(urlsplit(exchange.request.url).path)
