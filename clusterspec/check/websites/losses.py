"""Check that everything that was served in the previous run is still served.

Each run stores a `Served` entry for each `part` of a URL: the page, its assets ("files"), its login and its OIDC
callback. This module fetches the current entries of each host, and reports those whose state has become worse. A host
or path that has no route any more, and that nothing links to, is assumed to be removed on purpose.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from urllib.parse import urlsplit

from clusterspec.check.diagnosis.website_rules import LOGIN_ADDED, LOGIN_GONE, NO_LONGER_SERVED, UNPUBLISHED
from clusterspec.check.health.ingress.hosts import ROUTE_KINDS, PublishedHost
from clusterspec.check.websites import answers, files, served, sign_in
from clusterspec.check.websites.browser import PageResult, describe_response
from clusterspec.check.websites.served import Served, State
from clusterspec.check.websites.sign_in import LoginFlowResult
from clusterspec.check.websites.survey import WebsiteSurvey
from clusterspec.check.websites.visits import front_page
from clusterspec.core import text
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.probes.oidc.walk import host_of, strip_query
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.web.exchange import Endpoint
from clusterspec.probes.web.http import REDIRECTS
from clusterspec.probes.web.pages import Page

_MAX_PATHS = 20
_MAX_FILES = 3
_MAX_CONCURRENT_HOSTS = 16
_REPORTING_PERIOD = timedelta(days=7)
"""A regression is reported for this long. After that it is assumed to be intended."""
_WORSE_STATES: Mapping[State, Collection[State]] = {
    "open": ("refused", "answers", "missing", "fails"),
    "login": ("refused", "answers", "missing", "fails"),
    "answers": ("missing", "fails"),
}
"""For each working state, the states that are a regression from it.

"open" means served without a login, and "answers" an error from the application itself. "unclear" never counts.
"""


@dataclass(frozen=True, slots=True)
class ServedComparison:
    """The result of a comparison. `served` is the baseline for the next run."""

    served: tuple[Served, ...] = ()
    findings: tuple[Finding, ...] = ()


def compare(
    survey: WebsiteSurvey, ways: Sequence[LoginFlowResult], before: Sequence[Served], down: Collection[str]
) -> ServedComparison:
    """Request every path of the responding hosts and compare the results with the previous run.

    `ways` are the login flows that this run followed, and `before` holds the previous run's entries. The hosts in
    `down` are skipped, because their failure is already explained.
    """
    endpoints = {
        name: endpoint
        for name, host in survey.hosts.items()
        if name not in down
        for endpoint in survey.answering(host)[:1]
    }
    comparisons = map_concurrently(
        lambda name: _HostComparison(survey, endpoints[name], ways, before).compare(),
        endpoints,
        most=_MAX_CONCURRENT_HOSTS,
    )
    entries = [entry for host in comparisons.values() for entry in host.served]
    findings = [finding for host in comparisons.values() for finding in host.findings]
    sees_all_routes = not survey.snapshot.namespace and survey.snapshot.unread.keys().isdisjoint(ROUTE_KINDS)
    removed_hosts: list[str] = []
    for previous in before:
        if sees_all_routes and previous.host not in survey.hosts:
            removed_hosts.append(previous.host)
        elif previous.host not in endpoints:
            entries.append(previous)  # The host was not requested, so its entry remains the baseline.
    findings += (
        Finding.of(UNPUBLISHED, Ref("Host", "", name), "no route serves this host any more")
        for name in dict.fromkeys(removed_hosts)
    )
    return ServedComparison(tuple(entries), tuple(findings))


class _HostComparison:
    """Requests the paths of one host and compares the responses with the previous run."""

    def __init__(
        self,
        survey: WebsiteSurvey,
        endpoint: Endpoint,
        login_flows: Sequence[LoginFlowResult],
        before: Sequence[Served],
    ) -> None:
        self._survey, self._endpoint, self._host = survey, endpoint, survey.hosts[endpoint.name]
        self._login_flows = [flow for flow in login_flows if flow.entrance.host == endpoint.name]
        self._previous_entries = {
            previous.key: previous for previous in before if previous.host == endpoint.name
        }
        self._front_page_path = front_page(self._host)[1]
        self._other_hosts_by_title = {
            previous.title: previous
            for previous in before
            if previous.host != endpoint.name and previous.title
        }
        self._routed_paths = _list_routed_paths(self._host)
        self._current_entries = {entry.key: entry for entry in self._fetch_all()}

    def compare(self) -> ServedComparison:
        taken = self._survey.snapshot.taken
        next_baseline, findings = dict(self._current_entries), list[Finding]()
        for key, previous in self._previous_entries.items():
            latest = self._current_entries.get(key)
            if latest is None:
                if (previous.host, previous.path, "page") in self._current_entries:
                    next_baseline[key] = previous  # Only the page was observed, not this part of it.
                continue
            finding = self._find_regression(previous, latest)
            if finding is None:
                continue
            lost_at = text.parse_utc_time(previous.lost)
            if finding.warning:
                findings.append(finding)  # Reported once: the new state becomes the baseline.
            elif lost_at is None:
                # The working state stays the baseline, marked as `lost`.
                findings.append(finding)
                next_baseline[key] = replace(previous, lost=previous.lost or text.format_timestamp(taken))
            elif taken - lost_at < _REPORTING_PERIOD:
                findings.append(replace(finding, since=previous.lost))
                next_baseline[key] = previous
        retained = (
            entry
            for entry in next_baseline.values()
            if entry.lost or entry.part != "page" or entry.path in self._routed_paths
        )
        return ServedComparison(
            tuple(retained),
            tuple(replace(host_finding, hosts=(self._host.name,)) for host_finding in findings),
        )

    def _fetch_all(self) -> Iterator[Served]:
        previous_paths = (
            previous.path for previous in self._previous_entries.values() if previous.part == "page"
        )
        for path in dict.fromkeys((*self._routed_paths[:_MAX_PATHS], *previous_paths)):
            yield from self._fetch_path(path)
        for login_flow in self._login_flows:
            yield from self._record_login(login_flow)

    def _fetch_path(self, path: str) -> Iterator[Served]:
        rule = self._host.path_for(path)
        if rule and answers.is_idle(self._survey.snapshot, rule):
            return
        page = self._survey.page(self._endpoint, path)
        is_served_by_host = isinstance(page, Page) and page.served and host_of(page.url) == self._host.name
        state, seen = self._classify_response(page)
        if state == "open" and rule and rule.logins and not is_served_by_host:
            state = "login"
        services = " ".join(sorted(str(backend.service) for backend in rule.backends)) if rule else ""
        title = served.hash_title(page) if is_served_by_host else ""
        yield Served(self._host.name, path, "page", state, seen, services, title)
        if path == self._front_page_path and is_served_by_host and isinstance(page, Page):
            yield from self._check_assets(page)

    def _classify_response(self, page: PageResult) -> tuple[State, str]:
        """Classify a response. Redirects to unpublished sibling hosts are followed, since they may be broken."""
        state = served.classify_response(page)
        anonymous_client = sign_in.create_anonymous_client(self._survey, self._host)
        if isinstance(page, Page) and state == "open" and page.response.status in REDIRECTS:
            target = page.redirects[-1] if page.redirects else ""
            if host_of(target) not in self._survey.hosts and anonymous_client.may_ask(host_of(target)):
                final_page = anonymous_client.page(target)
                seen = f"a redirect to {strip_query(target)}, and there {final_page}"
                if isinstance(final_page, NetworkFailure):
                    return "fails", seen
                return served.classify_status(final_page.status), seen
        return state, describe_response(page)

    def _check_assets(self, page: Page) -> Iterator[Served]:
        """Check the scripts and style sheets that the page uses now, since their names change with each version."""
        paths = files.list_asset_paths(page)[:_MAX_FILES]
        failures = [failure for path in paths if (failure := self._describe_asset_failure(path))]
        if failures:
            # A working application may refer to a single missing file.
            state: State = "missing" if len(failures) == len(paths) else "unclear"
            yield Served(self._host.name, self._front_page_path, "files", state, failures[0])
        elif paths:
            yield Served(self._host.name, self._front_page_path, "files", "open", "they are served")

    def _describe_asset_failure(self, path: str) -> str:
        page = self._survey.page(self._endpoint, path)
        if served.classify_response(page) not in {"open", "unclear"}:
            return f"{strip_query(path)} returns {describe_response(page)}"
        is_page = served.hash_title(page) and path.partition("?")[0].endswith((".js", ".css"))
        return f"{strip_query(path)} returns an HTML page" if is_page else ""

    def _record_login(self, login_flow: LoginFlowResult) -> Iterator[Served]:
        entrance, request, callback = login_flow.entrance, login_flow.entrance.request, login_flow.callback
        host, path = self._host.name, urlsplit(entrance.url).path
        is_reported = any(isinstance(result, Finding) for result in login_flow.results)
        had_login = (host, path, "login") in self._previous_entries
        if entrance.login:
            seen = strip_query(entrance.login)
            if request:
                seen += f" as {request.client_id}, back to {strip_query(request.redirect_uri)}"
            yield Served(host, path, part="login", state="login", seen=seen)
        elif had_login and not is_reported and not isinstance(entrance.answer, NetworkFailure):
            yield Served(host, path, part="login", state="missing", seen=str(entrance))
        if request and callback and not isinstance(callback, NetworkFailure):
            state = "unclear" if is_reported else served.classify_status(callback.status)
            seen = f"{strip_query(request.redirect_uri)} returns HTTP {callback.status}"
            yield Served(host, path, part="callback", state=state, seen=seen)

    def _find_regression(self, previous: Served, latest: Served) -> Finding | None:
        rule, url = self._host.path_for(previous.path), self._endpoint.url(previous.path)
        route = rule.route if rule else self._host.routes[0]
        if previous.part == "page":
            if remaining_use := self._describe_remaining_use(previous):
                return Finding.of(NO_LONGER_SERVED, route, remaining_use)
            return self._compare_page(previous, latest, route)
        if latest.state != "missing" or previous.state not in _WORSE_STATES:
            return None
        if previous.part == "login":
            return Finding.of(LOGIN_GONE, route, f"{latest.seen}; previously it led to {previous.seen}")
        subject = f"the login callback of {url}" if previous.part == "callback" else f"the files of {url}"
        message = f"{subject} worked in an earlier run; now {latest.seen}"
        return Finding.of(NO_LONGER_SERVED, route, message, affects=(previous.host,))

    def _compare_page(self, previous: Served, latest: Served, route: Ref) -> Finding | None:
        url, is_routed = self._endpoint.url(previous.path), previous.path in self._routed_paths
        message = f"{url} returns {latest.seen} instead of {previous.seen}"
        down_hosts = (previous.host,) if previous.path == self._front_page_path else ()
        if latest.state in _WORSE_STATES.get(previous.state, ()):
            if is_routed:
                return Finding.of(NO_LONGER_SERVED, route, message, affects=down_hosts)
            return self._report_removed_path(previous, route, message)
        has_lost_login = previous.state == "login" and latest.state == "open"
        if has_lost_login and (is_routed or self._is_exposed_by_wider_rule(previous, latest)):
            message = f"{url} returns {latest.seen} to an anonymous user instead of {previous.seen}"
            return Finding.of(LOGIN_GONE, route, message)
        if previous.state == "open" and latest.state == "login" and is_routed:
            return Finding.of(LOGIN_ADDED, route, message)
        has_new_title = previous.title not in {"", latest.title}
        other = self._other_hosts_by_title.get(latest.title)
        if is_routed and has_new_title and other and other.services != previous.services:
            message = f"{url} now serves the page of {other.host}"
            return Finding.of(NO_LONGER_SERVED, route, message, affects=down_hosts)
        return None

    def _report_removed_path(self, previous: Served, route: Ref, message: str) -> Finding:
        """Report a path that lost its route. If all new paths of its Service fail, assume a typo, not a move."""
        new_entries = [
            entry for key, entry in self._current_entries.items() if key not in self._previous_entries
        ]
        # Only the entries of pages name Services.
        new_pages = [
            entry for entry in new_entries if previous.services and entry.services == previous.services
        ]
        if new_pages and all(latest.state in {"missing", "fails"} for latest in new_pages):
            message += f". Its Service is now at {new_pages[0].path}, which returns {new_pages[0].seen}"
            return Finding.of(NO_LONGER_SERVED, route, message)
        return Finding.of(
            UNPUBLISHED, Ref("Host", "", previous.host), f"no route matches {previous.path} any more"
        )

    def _describe_remaining_use(self, previous: Served) -> str:
        """Describe an unrouted path whose Service still exists and that the front page still requests, or ""."""
        if (
            previous.path in {"/", *self._routed_paths}
            or previous.state in {"refused", "fails"}
            or not self._is_unrouted_service(previous.services)
        ):
            return ""
        front = self._survey.page(self._endpoint, self._front_page_path or "/")
        if not (isinstance(front, Page) and front.served):
            return ""
        scripts = (
            self._survey.page(self._endpoint, path) for path in files.list_asset_paths(front)[:_MAX_FILES]
        )
        for source in (page for page in (front, *scripts) if isinstance(page, Page) and page.served):
            for path in files.find_quoted_paths(previous.path, source)[:1]:
                answer = self._survey.page(self._endpoint, path)
                # A single-page application returns its front page for every path, which is not an API response.
                is_front = isinstance(answer, Page) and answer.response.body == front.response.body
                has_failed = served.classify_response(answer) in {"missing", "fails"}
                if has_failed or (is_front and not previous.title):
                    seen = "the front page" if is_front else describe_response(answer)
                    return (
                        f"no route leads from {previous.path} to {previous.services} any more, but "
                        f"{strip_query(source.url)} requests {path}, which returns {seen}"
                    )
        return ""

    def _is_unrouted_service(self, services: str) -> bool:
        """Whether `services` names a single existing Service that no route uses."""
        paths = (path for host in self._survey.hosts.values() for path in host.served)
        routed = {str(backend.service) for path in paths for backend in path.backends}
        unrouted = {str(service) for service in self._survey.snapshot.of("Service")} - routed
        return services in unrouted

    def _is_exposed_by_wider_rule(self, previous: Served, latest: Served) -> bool:
        """Whether a wider rule now leads to the same Service, which has a page of its own at the path."""
        page = self._survey.page(self._endpoint, previous.path)
        front = self._survey.page(self._endpoint, self._front_page_path or "/")
        if latest.services != previous.services or not (isinstance(page, Page) and isinstance(front, Page)):
            return False
        return page.served and page.response.body != front.response.body


def _list_routed_paths(host: PublishedHost) -> list[str]:
    """Return a path for each rule, the shortest first."""
    samples = {path.sample for path in host.served if path.protocol == "http" and path.sample}
    return sorted(samples, key=lambda sample: (len(sample), sample))
