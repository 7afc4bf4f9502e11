"""Check that every path protected by a policy, middleware or annotation requires a login."""

from collections.abc import Iterator
from dataclasses import replace
from http import HTTPStatus
from urllib.parse import urlsplit

from clusterspec.check.diagnosis.website_rules import LOGIN_NOT_ASKED, PATH_WITHOUT_LOGIN
from clusterspec.check.health.ingress.hosts import Path, PublishedHost
from clusterspec.check.tracing.requests import FailedRequest, attach_request_path
from clusterspec.check.websites.browser import describe_response, is_unusable, looks_like_a_proxy
from clusterspec.check.websites.outcome import NO_RESPONSE, HostNotChecked, HostPassed, HostResult
from clusterspec.check.websites.survey import WebsiteSurvey
from clusterspec.core.findings.finding import Finding
from clusterspec.probes.web.barriers import NO_BARRIER, Barrier, classify_external_redirect
from clusterspec.probes.web.exchange import Endpoint
from clusterspec.probes.web.http import REDIRECTS, Response
from clusterspec.probes.web.pages import Page

_MAX_PATHS = 20


def check_login_required(survey: WebsiteSurvey, host: PublishedHost) -> Iterator[HostResult]:
    """Yield a result for each protected path of a host, and for each rule that bypasses a protected path."""
    public_paths = [Path(host.routes[0], path) for path in survey.visitor.public_paths.get(host.name, ())]
    paths = [
        path
        for path in host.paths
        if (path.logins or _find_bypassed_rule(host, path))
        and not path.redirects
        and not any(
            public_path.matches(path.sample) and len(public_path.value) >= len(path.sample)
            for public_path in public_paths
        )
    ]
    testable = [path for path in paths if path.sample and path.protocol == "http"][:_MAX_PATHS]
    if len(testable) < len(paths):
        yield HostNotChecked(
            host.name,
            "some protected paths were skipped because they match on patterns or headers, or there are too many",
        )
    if testable and not survey.answering(host):
        yield HostNotChecked(host.name, NO_RESPONSE, blocked=True)
    for path in testable:
        for endpoint in _list_endpoints(survey, host, path):
            yield from _check_path(survey, host, endpoint, path)


def _find_bypassed_rule(host: PublishedHost, path: Path) -> Path | None:
    """Return the protected rule that an unprotected rule bypasses: it covers the same path and Service."""
    covering_rules = (
        protected
        for protected in host.protected
        if protected.matches(path.sample or path.value) and {*protected.backends} & {*path.backends}
    )
    return None if path.guards else next(covering_rules, None)


def _list_endpoints(survey: WebsiteSurvey, host: PublishedHost, path: Path) -> Iterator[Endpoint]:
    """Yield the endpoints for a path. Plain HTTP listeners count too: they may expose what HTTPS protects."""
    for endpoint in survey.answering(host):
        if path in host.served:
            yield endpoint
        else:
            yield from (replace(endpoint, port=listener.port, tls=False) for listener in path.listeners[:1])


def _check_path(
    survey: WebsiteSurvey, host: PublishedHost, endpoint: Endpoint, path: Path
) -> Iterator[HostResult]:
    page = survey.page(endpoint, path.sample)
    failure = FailedRequest(host, endpoint, path, describe_response(page))
    bypassed = _find_bypassed_rule(host, path)
    barrier = _find_barrier(page, host.name) if isinstance(page, Page) else NO_BARRIER
    if barrier.evidence:
        yield HostPassed(host.name, f"{failure.url} at {endpoint}: {barrier.evidence}")
    elif barrier.doubt:
        yield HostNotChecked(host.name, f"a protected path returns {barrier.doubt}", blocked=True)
    elif (
        not isinstance(page, Page)
        or is_unusable(page)
        or not _is_served(survey, endpoint, path, page.response)
    ):
        if not bypassed:
            yield HostNotChecked(host.name, NO_RESPONSE, blocked=True)
    elif bypassed:
        message = f"{failure.url} is served without a login, although {bypassed.logins[0]} protects {bypassed.value}"
        # A separate route for one path is the usual way to make a deliberate exception.
        is_intended = bypassed.route != path.route and path.sample != bypassed.sample
        cause = Finding.of(
            PATH_WITHOUT_LOGIN, path.route, message, level="warning" if is_intended else "problem"
        )
        yield attach_request_path(cause, failure)
    elif endpoint.vantage is not survey.visitor.internet and len(path.logins) < len(path.guards):
        yield HostNotChecked(
            host.name, "the workstation's IP address may be exempt from the login", blocked=True
        )
    else:
        guard = path.logins[0]
        message = f"{failure.url} returns {failure.seen} to an anonymous user, despite its {guard.setting}"
        yield attach_request_path(Finding.of(LOGIN_NOT_ASKED, guard.object, message), failure)


def _find_barrier(page: Page, host: str) -> Barrier:
    """Return a page's login barrier. A redirect to another host that shows no login is classified by URL."""
    last_url = page.redirects[-1] if page.response.status in REDIRECTS and page.redirects else page.url
    if page.asks or urlsplit(last_url).hostname == host:
        return page.barrier
    return classify_external_redirect(last_url)


def _is_served(survey: WebsiteSurvey, endpoint: Endpoint, path: Path, response: Response) -> bool:
    """Whether the request reached the application. The application's own 404 also proves that."""
    if response.status < HTTPStatus.BAD_REQUEST:
        return not looks_like_a_proxy(response)
    pod = survey.pod(endpoint, path) if path.logins and not looks_like_a_proxy(response) else None
    direct = pod.front if pod else None
    return isinstance(direct, Response) and (direct.status, direct.body) == (response.status, response.body)
