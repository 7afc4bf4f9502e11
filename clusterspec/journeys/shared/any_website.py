"""Reusable steps that check any application's website.

The docstrings of the steps are the usage examples that `clusterspec explain` prints.
"""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from http import HTTPStatus
from ipaddress import ip_address
from pathlib import Path
from urllib.parse import urlsplit

from pytest_bdd import given, parsers, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import (
    NONE_EXISTS,
    UNEXPECTED_ANSWER,
    UNEXPECTED_CERTIFICATE,
    UNEXPECTED_DNS_ANSWER,
)
from clusterspec.journeys.shared.certificates import PORT
from clusterspec.journeys.shared.names import TimeoutsByName
from clusterspec.journeys.shared.sentences import (
    FROM_WITHIN_SUFFIX,
    WITHIN_SUFFIX,
    Sentence,
    capture_argument,
)
from clusterspec.journeys.wiring import GetHealthSnapshot, Wait
from clusterspec.probes.oidc.walk import host_of
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.probes.web import http, pages
from clusterspec.probes.web.bodies import MAX_BODY_BYTES
from clusterspec.probes.web.body_text import body_has_words
from clusterspec.probes.web.csrf import CSRF_EXPLANATION, is_csrf_rejection
from clusterspec.probes.web.http import Response
from clusterspec.probes.web.pages import Page
lazy from clusterspec.check.websites import checks, promises
lazy from clusterspec.check.websites.visitor import WebsiteClient
lazy from clusterspec.probes.nameservers import dns, lookup
lazy from clusterspec.probes.pki import tls
lazy from clusterspec.probes.pki.tls import Handshake

_DEFAULT_TIMEOUT = "website_answers"
_POLL_INTERVAL_SECONDS = 10.0
"""The pause between two rounds of requests to a host."""
_PUBLISH_ADVICE = "Publish the host with an Ingress or a route, or correct its name in the scenario."
_URL = capture_argument("url")
_ANSWERS = parsers.re(rf'{_URL} answers(?: with "(?P<text>.+)")?{FROM_WITHIN_SUFFIX}')
_STATUS = parsers.re(rf"{_URL} answers with the status (?P<status>\d\d\d){FROM_WITHIN_SUFFIX}")
_REDIRECTS = parsers.re(rf"{_URL} redirects to {capture_argument('location')}{FROM_WITHIN_SUFFIX}")
_LOGIN = parsers.re(rf"{_URL} requires a login(?: at {capture_argument('provider')})?{FROM_WITHIN_SUFFIX}")
_RESOLVES = parsers.re(
    rf"the name {capture_argument('name')} resolves(?: to {capture_argument('addresses')})?"
    rf"(?: at the name server {capture_argument('server')})?{FROM_WITHIN_SUFFIX}"
)
_CERTIFICATE = parsers.re(
    rf"the certificate of {capture_argument('host')} is valid(?: for (?P<days>\d+) more days?)?{FROM_WITHIN_SUFFIX}"
)
_WORKS = parsers.re(rf"the host {capture_argument('host')} works for a visitor{WITHIN_SUFFIX}")


def _has_redirect(page: Page | NetworkFailure, location: str) -> bool:
    """Return whether the page redirected to this URL. The query is ignored unless the URL has one."""
    redirects = page.redirects if isinstance(page, Page) else ()
    return location.rstrip("/") in {
        text.rstrip("/") for redirect in redirects for text in (redirect, redirect.partition("?")[0])
    }


def _has_content(page: Page | NetworkFailure, text: str = "") -> bool:
    return (
        isinstance(page, Page)
        and page.served
        and not page.interception.evidence
        and body_has_words(page.response, text)
    )


def _fetch_content(vantage: Vantage, url: str, roots: Path | None, text: str) -> Page | NetworkFailure:
    """Fetch a page. Raise CannotObserve if it has the expected content but might be a login page."""
    page = pages.visit(vantage, url, roots)
    if isinstance(page, Page) and _has_content(page, text) and page.interception.doubt:
        raise CannotObserve(f"whether the application serves {url}", vantage.name, str(page))
    return page


def _fetch_status(
    vantage: Vantage, url: str, roots: Path | None, status: int
) -> Response | Page | NetworkFailure:
    """Request a URL for a status check, and normally return the response or the network failure.

    If the expected 2xx status comes from a login page, return a `Page` instead, which fails the check. Raise
    CannotObserve if it is unclear whether the response is a login page.
    """
    response = http.get(vantage, url, verify=roots, max_bytes=MAX_BODY_BYTES)
    if not isinstance(response, Response) or response.status != status:
        return response
    if status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN} and is_csrf_rejection(response):
        raise CannotObserve(f"whether {url} denies access", vantage.name, CSRF_EXPLANATION)
    page = Page(url, response)
    if page.interception.doubt:
        raise CannotObserve(f"whether the application serves {url}", vantage.name, str(page))
    return page if page.served and page.interception.evidence else response


def _ends_at_provider(page: Page, provider: str) -> bool:
    return not provider or provider.lower() == urlsplit((page.url, *page.redirects)[-1]).hostname


def _fetch_login(vantage: Vantage, url: str, roots: Path | None, provider: str) -> Page | NetworkFailure:
    """Fetch a page, following redirects to other hosts.

    Raises CannotObserve if it is unclear whether the page requires a login.
    """
    page = pages.visit(vantage, url, roots, abroad=True)
    if (
        isinstance(page, Page)
        and _ends_at_provider(page, provider)
        and page.barrier.kind in {"denied", "unclear"}
    ):
        hint = "" if page.barrier.doubt else "; it offers no login, so use `answers with the status 403`"
        raise CannotObserve(f"whether {url} requires a login", vantage.name, f"{page}{hint}")
    return page


def _resolve_addresses(
    vantage: Vantage, sentence: Sentence, name: str, server: str | None
) -> tuple[str, ...] | NetworkFailure:
    if server is None:
        return lookup.addresses(vantage, sentence.text(name))
    return lookup.resolve_at_server(vantage, sentence.text(name), *sentence.address(server, dns.PORT))


def _has_addresses(resolved: tuple[str, ...] | NetworkFailure, expected: str) -> bool:
    """Return whether a hostname resolved to exactly the `expected` addresses, or to any address if that is empty.

    Only the IP versions that occur in `expected` are compared.
    """
    if not isinstance(resolved, tuple):
        return False
    expected_addresses = set(map(ip_address, expected.replace(",", " ").split()))
    if not expected_addresses:
        # DNS blockers return the unspecified address for a blocked name.
        return any(not ip_address(address).is_unspecified for address in resolved)
    versions = {address.version for address in expected_addresses}
    return {
        address for address in map(ip_address, resolved) if address.version in versions
    } == expected_addresses


def _is_valid_for(handshake: Handshake | NetworkFailure, days: int) -> bool:
    return (
        isinstance(handshake, Handshake)
        and handshake.verified
        and handshake.not_after > datetime.now(UTC) + timedelta(days)
    )


@given(_ANSWERS)
@then(_ANSWERS)
def url_answers(
    eventually: Wait,
    sentence: Sentence,
    trusted_roots: Path | None,
    url: str,
    text: str | None,
    place: str | None,
    within: str | None,
) -> None:
    """Then "https://wiki.example.org/healthz" answers.

    Then "https://wiki.{cluster.domain}/" answers with "Welcome" from the public internet.
    """
    vantage, url, text = sentence.vantage(place), sentence.url(url), sentence.expand_nonempty(text)
    with blaming(UNEXPECTED_ANSWER, Ref("Host", "", host_of(url))):
        eventually(
            lambda: _fetch_content(vantage, url, trusted_roots, text),
            lambda page: _has_content(page, text),
            expected=f"{url} answers with a status 2xx{f' and “{text}”' if text else ''}, "
            "not a login page (for that, use `requires a login`)",
            timeouts=sentence.timeouts(within, _DEFAULT_TIMEOUT),
            vantage=vantage.name,
        )


@then(_STATUS)
def url_has_status(
    eventually: Wait,
    sentence: Sentence,
    trusted_roots: Path | None,
    url: str,
    status: str,
    place: str | None,
    within: str | None,
) -> None:
    """Then "https://wiki.example.org/metrics" answers with the status 404 from the VPS."""
    vantage, url = sentence.vantage(place), sentence.url(url)
    with blaming(UNEXPECTED_ANSWER, Ref("Host", "", host_of(url))):
        eventually(
            lambda: _fetch_status(vantage, url, trusted_roots, int(status)),
            lambda answer: isinstance(answer, Response) and answer.status == int(status),
            expected=f"{url} answers with the status {status}",
            timeouts=sentence.timeouts(within, _DEFAULT_TIMEOUT),
            vantage=vantage.name,
        )


@then(_REDIRECTS)
def url_redirects(
    eventually: Wait,
    sentence: Sentence,
    trusted_roots: Path | None,
    url: str,
    location: str,
    place: str | None,
    within: str | None,
) -> None:
    """Then "http://wiki.example.org/" redirects to "https://wiki.example.org/"."""
    vantage, url, location = sentence.vantage(place), sentence.url(url), sentence.url(location)
    with blaming(UNEXPECTED_ANSWER, Ref("Host", "", host_of(url))):
        eventually(
            lambda: pages.visit(vantage, url, trusted_roots),
            lambda page: _has_redirect(page, location),
            expected=f"{url} redirects to {location}",
            timeouts=sentence.timeouts(within, _DEFAULT_TIMEOUT),
            vantage=vantage.name,
        )


@then(_LOGIN)
def url_requires_login(
    eventually: Wait,
    sentence: Sentence,
    trusted_roots: Path | None,
    url: str,
    provider: str | None,
    place: str | None,
    within: str | None,
) -> None:
    """Then "https://wiki.example.org/admin" requires a login.

    Then "https://wiki.example.org/admin" requires a login at "sso.example.org".
    """
    vantage, url, provider = sentence.vantage(place), sentence.url(url), sentence.expand_nonempty(provider)
    with blaming(UNEXPECTED_ANSWER, Ref("Host", "", host_of(url))):
        eventually(
            lambda: _fetch_login(vantage, url, trusted_roots, provider),
            lambda page: (
                isinstance(page, Page) and page.barrier.kind == "login" and _ends_at_provider(page, provider)
            ),
            expected=f"{url} requires a login{f' at {provider}' if provider else ''}",
            timeouts=sentence.timeouts(within, _DEFAULT_TIMEOUT),
            vantage=vantage.name,
        )


@given(_RESOLVES)
@then(_RESOLVES)
def name_resolves(
    eventually: Wait,
    sentence: Sentence,
    name: str,
    addresses: str | None,
    server: str | None,
    place: str | None,
    within: str | None,
) -> None:
    """Then the name "wiki.example.org" resolves.

    Then the name "wiki.example.org" resolves to "{vips.ingress}" at the name server "{vips.dns}".
    """
    vantage, expected = sentence.vantage(place), sentence.expand_nonempty(addresses)
    with blaming(UNEXPECTED_DNS_ANSWER, Ref("Host", "", sentence.text(name))):
        eventually(
            lambda: _resolve_addresses(vantage, sentence, name, server),
            lambda resolved: _has_addresses(resolved, expected),
            expected=f"{sentence.text(name)} resolves to {expected or 'an address'}",
            timeouts=sentence.timeouts(within, _DEFAULT_TIMEOUT),
            vantage=vantage.name,
        )


@then(_CERTIFICATE)
def certificate_is_valid(
    eventually: Wait,
    sentence: Sentence,
    trusted_roots: Path | None,
    host: str,
    days: str | None,
    place: str | None,
    within: str | None,
) -> None:
    """Then the certificate of "wiki.example.org" is valid.

    Then the certificate of "wiki.example.org:8443" is valid for 14 more days.
    """
    vantage, (name, port) = sentence.vantage(place), sentence.address(host, PORT)
    validity = f"is valid for {days} more days" if days else "has not expired"
    with blaming(UNEXPECTED_CERTIFICATE, Ref("Host", "", name)):
        eventually(
            lambda: tls.handshake(vantage, name, port, name, trusted_roots),
            lambda handshake: _is_valid_for(handshake, int(days or 0)),
            expected=f"the certificate of {name} is trusted, covers that host, and {validity}",
            timeouts=sentence.timeouts(within, _DEFAULT_TIMEOUT),
            vantage=vantage.name,
        )


def _check_host(survey: checks.WebsiteSurvey, name: str) -> tuple[Finding, ...] | str:
    if not survey.hosts:
        return f"no Ingress and no route publishes {name}"
    findings = checks.check_all_requirements(survey)
    if not findings and not (outcome := checks.check_requirement(survey, promises.HOSTS_RESPOND)).is_decided:
        raise CannotObserve(name, survey.names[name].vantage.name, outcome.undecided[0].why)
    return findings


@then(_WORKS)
def host_works(
    eventually: Wait,
    sentence: Sentence,
    timeouts: TimeoutsByName,
    judged_objects: GetHealthSnapshot,
    website_visitor: WebsiteClient,
    trusted_roots: Path | None,
    host: str,
    within: str | None,
) -> None:
    """Then the host "wiki.example.org" works for a visitor."""
    name, visitor = sentence.text(host), replace(website_visitor, roots=trusted_roots)
    limit = sentence.timeouts(within, _DEFAULT_TIMEOUT)
    with blaming(NONE_EXISTS, Ref("Host", "", name), _PUBLISH_ADVICE):
        eventually(
            lambda: _check_host(checks.WebsiteSurvey(judged_objects(), visitor, [name]), name),
            lambda findings: findings == (),
            expected=f"{name} passes every website check",
            timeouts=Timeouts(
                (timeouts[limit] if isinstance(limit, str) else limit).within, _POLL_INTERVAL_SECONDS
            ),
        )
