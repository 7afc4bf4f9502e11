"""Library steps that check the last HTTP response, or save a part of it.

A server error, an error page or a CSRF rejection must not pass a check by accident. A scenario that expects an error
checks the status first. That sets `Exchange.is_status_checked`, which permits negative checks of the content.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass
from http import HTTPStatus

import jmespath
from jmespath.exceptions import JMESPathError, JMESPathTypeError

from clusterspec.core.redaction.excerpts import hide_possible_secrets
from clusterspec.journeys.shared.sentences import WITHIN_SUFFIX
from clusterspec.journeys.steps import placeholders
from clusterspec.journeys.steps.comparisons import COMPARISON, Comparison, search_field
from clusterspec.journeys.steps.csrf_checks import CSRF_ADVICE, is_csrf_check
from clusterspec.journeys.steps.declaration import Arguments, Effect, capture_quoted, library_step
from clusterspec.journeys.steps.field_filters import OTHER_SPELLING
from clusterspec.journeys.steps.http_client import Exchange, HttpClient, is_secret_name
from clusterspec.journeys.steps.http_requests import blame_host
from clusterspec.journeys.steps.journey import Journey
from clusterspec.journeys.steps.mismatch import Mismatch
from clusterspec.journeys.steps.response_text import compare_part, is_only_refuted_by_reading
from clusterspec.journeys.wiring import Wait
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.web.bodies import read_available
from clusterspec.probes.web.body_text import decode_body, require_complete
from clusterspec.probes.web.csrf import CSRF_EXPLANATION, is_csrf_rejection
from clusterspec.probes.web.error_text import extract_page_text
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory.users import get_origin

CANNOT_REPEAT_MESSAGE = (
    "`within` would repeat a request that can write; send a GET and wait for its response instead"
)
_PART = rf"the response (?P<response_part>status|body|header|field|text matching)(?: {capture_quoted('selector')})?"
_EXCERPT_LENGTH = 200
_JSON_MEMBER = re.compile(r'("[\w-]+"\s*:\s*)"(?:[^"\\]|\\.)*"')
_HIDDEN = "(not shown)"


@dataclass(frozen=True, slots=True)
class ResponseCheck:
    """The result of a check, as it appears in the report. `response` has only the status."""

    passed: bool
    response: Response
    detail: str = ""

    def __str__(self) -> str:
        return f"HTTP {self.response.status}{self.detail}"


@dataclass(frozen=True, slots=True)
class _Part:
    """A part of a response. `selector` is a header name, a JMESPath expression or a regular expression."""

    kind: str
    selector: str

    def read(self, response: Response) -> object:
        """Return the value, or None if it is missing. The value of a truncated body is the part that was read.

        Raises ValueError if the body has another format, and CannotObserve if it exceeds a limit.
        """
        if self.kind == "field":
            try:
                document = response.json()
            except ValueError:
                raise ValueError("a body that is not JSON") from None
            try:
                return search_field(self.selector, document)
            except JMESPathTypeError, TypeError:
                raise ValueError("JSON of another structure") from None
        if self.kind == "text matching":
            require_complete(response)
            match = re.search(self.selector, decode_body(response))
            return match and match[1 if match.re.groups else 0]
        if self.kind == "header":
            return response.headers.get(self.selector.lower())
        return response.status if self.kind == "status" else decode_body(response)

    def __str__(self) -> str:
        return f'the {self.kind} "{self.selector}"' if self.selector else f"the {self.kind}"


def _parse_part(kind: str, selector: str | None, lookup: placeholders.Lookup) -> _Part:
    needs_selector = kind not in {"status", "body"}
    if bool(selector) != needs_selector:
        raise ValueError(f"`the response {kind}` {'takes no' if selector else 'needs an'} argument in quotes")
    if kind == "field":
        return _Part(kind, placeholders.expand_jmespath(selector or "", lookup))
    escape = str if kind == "header" else re.escape
    return _Part(kind, placeholders.expand_text(selector or "", lookup, escape))


def _validate_part(arguments: Arguments) -> None:
    part = _parse_part(arguments["response_part"], arguments["selector"], lambda _name: "x")
    try:
        if part.kind == "field":
            jmespath.compile(part.selector)
        elif part.kind == "text matching":
            re.compile(part.selector)
    except JMESPathError:
        raise ValueError(
            f'"{arguments["selector"]}" is not a JMESPath expression, such as items[0].name or data.\\"my-key\\"'
        ) from None
    except re.error as error:
        raise ValueError(f'"{arguments["selector"]}" is not a regular expression: {error}') from None


def _format_excerpt(journey: Journey, value: object) -> str:
    """Shorten a value for the report. Secrets are hidden first, because a truncated one cannot be recognized."""
    text = journey.hide_secrets(placeholders.format_value(value))[: 50 * _EXCERPT_LENGTH]
    text = _JSON_MEMBER.sub(lambda match: match[1] + _HIDDEN if is_secret_name(match[1]) else match[0], text)
    text = " ".join(hide_possible_secrets(text).split())
    text = text if len(text) <= _EXCERPT_LENGTH else f"{text[:_EXCERPT_LENGTH]} …"
    return f"“{text}”" if isinstance(value, str) else text


def _describe_status(journey: Journey, response: Response) -> str:
    if location := response.headers.get("location"):
        return f" to {_format_excerpt(journey, re.split('[?#]', location)[0])}"
    is_error = response.status >= HTTPStatus.BAD_REQUEST
    return f": {_quote_body(journey, response)}" if is_error and read_available(response) else ""


def _quote_body(journey: Journey, response: Response) -> str:
    # Secrets are hidden first, because one that looks like markup would be cut apart.
    return _format_excerpt(journey, extract_page_text(journey.hide_secrets(decode_body(response))))


def _is_intended(exchange: Exchange) -> bool:
    """Return whether the response is a success, or has a status that the scenario expects."""
    return exchange.is_status_checked or exchange.response.status < HTTPStatus.MULTIPLE_CHOICES


def _evaluate(journey: Journey, exchange: Exchange, part: _Part, comparison: Comparison) -> ResponseCheck:
    """Check one part of a response, and note in `exchange` whether the scenario has accepted its status.

    A CSRF rejection looks like a denied permission but proves nothing about one. A check that would pass on it
    raises CannotObserve, unless the scenario or the check is about CSRF.
    """
    response = exchange.response
    # Headers and saved values (no operand) are exempt: they can supply the CSRF token for the next attempt.
    may_prove_denial = part.kind != "header" and comparison.operand is not None
    is_csrf_rejected = may_prove_denial and not exchange.is_status_checked and is_csrf_rejection(response)
    if part.kind == "status":
        passed, detail = _evaluate_status(journey, exchange, comparison)
    else:
        passed, detail = _evaluate_content(journey, exchange, part, comparison)
    if is_csrf_rejected and not (journey.is_csrf_scenario or is_csrf_check(part.kind, comparison)):
        if passed:
            raise CannotObserve(
                f"the permissions for {exchange.request}",
                exchange.request.vantage.name,
                f"{CSRF_EXPLANATION} (HTTP {response.status}); {CSRF_ADVICE}",
            )
        detail += f"; {CSRF_EXPLANATION}"
    if part.kind == "status" or is_csrf_rejected:
        exchange.is_status_checked = passed
    return ResponseCheck(passed, Response(response.status), "" if passed else detail)


def _evaluate_status(journey: Journey, exchange: Exchange, comparison: Comparison) -> tuple[bool, str]:
    status, detail = exchange.response.status, _describe_status(journey, exchange.response)
    holds = comparison.holds(status)
    # An outage must not pass `is not 200` or `is at least 400`.
    expects_outage = comparison.verb == "matches" or (
        not comparison.is_negative and str(comparison.operand).startswith("5")
    )
    if holds and status >= HTTPStatus.INTERNAL_SERVER_ERROR and not expects_outage:
        return False, f"{detail}; a server error only passes a step that expects it"
    if exchange.lacks_login and status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}:
        return False, f"{detail}; the user sent no credential, so sign in first or write `an anonymous user`"
    return holds, detail


def _evaluate_content(
    journey: Journey, exchange: Exchange, part: _Part, comparison: Comparison
) -> tuple[bool, str]:
    response = exchange.response
    try:
        actual = part.read(response)
    except ValueError as error:
        return False, f" with {error}: {_quote_body(journey, response)}"
    if comparison.is_negative and not _is_intended(exchange):
        return False, ", which does not prove an absence; if this status is intended, check it first"
    if compare_part(response, part.kind, part.selector, actual, comparison):
        return True, ""
    return False, _describe_mismatch(journey, response, part, actual, comparison)


def _describe_mismatch(
    journey: Journey, response: Response, part: _Part, actual: object, comparison: Comparison
) -> str:
    if actual is None:
        if comparison.verb == "does not exist":
            return f" with {part} in another spelling"
        is_error = response.status >= HTTPStatus.BAD_REQUEST
        return f" without {part}{_describe_status(journey, response) if is_error else ''}"
    # The note comes first, because reports shorten a long reason at its end.
    note = f"; {OTHER_SPELLING}" if is_only_refuted_by_reading(actual, comparison) else ""
    shown = _HIDDEN if is_secret_name(part.selector) else _format_excerpt(journey, actual)
    return f"{note}, and {part} is {shown}"


def _resend(
    client: HttpClient, evaluate: Callable[[Exchange], ResponseCheck]
) -> ResponseCheck | NetworkFailure:
    previous = client.last
    if previous.can_write:
        raise ValueError(CANNOT_REPEAT_MESSAGE)
    exchange = client.send(previous.request)
    if not isinstance(exchange, Exchange):
        return exchange
    exchange.is_status_checked = (
        previous.is_status_checked and previous.response.status == exchange.response.status
    )
    return evaluate(exchange)


@library_step(
    rf"{_PART} {COMPARISON}{WITHIN_SUFFIX}",
    area="HTTP",
    effect=Effect.READS,
    validate=_validate_part,
    examples=[
        "Then the response status is 200",
        'Then the response header "Content-Type" contains "json"',
        'Then the response body does not contain "error"',
        'Then the response field "owner.login" is "alice"',
        'Then the response field "size" is at least 0 within 30 seconds',
    ],
)
def check_response(
    journey: Journey,
    journey_http: HttpClient,
    eventually: Wait,
    response_part: str,
    selector: str | None,
    comparison: str,
    within: str | None,
) -> None:
    """Check the last response. A field is a [JMESPath](https://jmespath.org/tutorial.html) expression.

    `within` repeats the request until the check passes, and is refused after a write. A negative comparison needs a
    2xx status, or an earlier check of the status, so that an error page does not pass it. A CSRF rejection passes only
    in a [scenario about CSRF](your-scenarios.md#csrf-rejections).
    """
    part = _parse_part(response_part, selector, journey.get_value)
    condition = journey.parse_comparison(comparison)
    request = journey_http.last.request
    expected = f"{part} of {request} {condition}"
    if (check := _evaluate(journey, journey_http.last, part, condition)).passed:
        return
    with blame_host(request):
        if not within:
            raise Mismatch(expected, check)
        eventually(
            lambda: _resend(journey_http, lambda exchange: _evaluate(journey, exchange, part, condition)),
            lambda latest: isinstance(latest, ResponseCheck) and latest.passed,
            expected=expected,
            timeouts=journey.sentence.timeouts(within, "website_answers"),
            vantage=request.vantage.name,
        )


@library_step(
    r"the response (?P<response_part>time) is (?:at most|less than) (?P<limit>\d+(?:\.\d+)?) (?P<unit>ms|seconds?)",
    area="HTTP",
    effect=Effect.READS,
    examples=["Then the response time is at most 30 seconds"],
)
def check_response_time(journey_http: HttpClient, limit: str, unit: str) -> None:
    """Limit the time from connecting to the last byte, in `ms` or `seconds`. An unchecked error status fails."""
    exchange = journey_http.last
    milliseconds = exchange.response.seconds * 1000
    with blame_host(exchange.request):
        if milliseconds > float(limit) * (1 if unit == "ms" else 1000) or not _is_intended(exchange):
            raise Mismatch(
                f"{exchange.request} succeeds in at most {limit} {unit}",
                f"HTTP {exchange.response.status} in {milliseconds:.0f} ms",
            )
    require_complete(exchange.response)  # The last byte has not arrived yet.


@library_step(
    rf"{_PART} is saved as (?P<secret>the secret )?{capture_quoted('save_as')}(?: for {capture_quoted('host')})?",
    area="HTTP",
    effect=Effect.READS,
    validate=_validate_part,
    examples=[
        'Then the response field "id" is saved as "id"',
        'Then the response text matching "test-(\\w+)" is saved as "suffix"',
        'Then the response field "sha1" is saved as the secret "token" for "api.example.org"',
    ],
)
def save_response_part(
    journey: Journey,
    journey_http: HttpClient,
    response_part: str,
    selector: str | None,
    secret: str | None,
    save_as: str,
    host: str | None,
) -> None:
    """Save a field, a header, the body or the first group of a match as `{NAME}`. An empty value fails.

    A secret is redacted, and is only sent to the server that issued it and to the host after `for`. A value is also
    a secret if its name or its field ends in a word such as `token` or `password`.
    """
    part, exchange = _parse_part(response_part, selector, journey.get_value), journey_http.last
    with blame_host(exchange.request):
        if not (check := _evaluate(journey, exchange, part, Comparison("is not empty"))).passed:
            raise Mismatch(f"{part} of {exchange.request} has a value", check)
    is_secret = secret or host or is_secret_name(save_as) or is_secret_name(part.selector)
    hosts = [get_origin(exchange.final_url), *([journey.sentence.text(host)] if host else [])]
    journey.save(save_as, part.read(exchange.response), secret_for=hosts if is_secret else None)
