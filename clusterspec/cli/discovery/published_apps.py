"""Observes each published application as an anonymous visitor, for the features that `clusterspec init` drafts.

Only a working state becomes an expectation. An error status or a missing login is never one.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Literal
from urllib.parse import quote

from clusterspec.check.health.ingress.hosts import PublishedHost
from clusterspec.check.websites import entrances
from clusterspec.cli.discovery.known import DiscoveredCluster
from clusterspec.cli.discovery.workloads import Workload, list_hostnames
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes.oidc.entrances import Stranger
from clusterspec.probes.oidc.walk import host_of
from clusterspec.probes.outcomes import NetworkFailure, Untrusted
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import pages, routes
from clusterspec.probes.web.body_text import body_has_words
from clusterspec.probes.web.pages import Page

KINDS = {**routes.PLURALS, "": ("Service",), "apps": ("DaemonSet", "Deployment", "StatefulSet")}
"""The kinds that `list_apps` needs, by API group."""
_TIMEOUT_SECONDS = 5.0
_DEFAULT_PORTS = {"https": 443, "http": 80}
_TITLE = re.compile(r"(?i)<title[^<>]{0,200}>([^<]{1,300})<")
_TITLE_WORD = re.compile(r"(?<!\S)[A-Za-z][A-Za-z0-9-]{2,}(?=[:,!]?(?:\s|$))")
_GENERIC_WORDS = frozenset(
    {
        "apache",
        "apache2",
        "caddy",
        "default",
        "error",
        "httpd",
        "maintenance",
        "nginx",
        "server",
        "test",
        "web",
    }
)
"""Workload names that also occur in the titles of placeholder pages."""
_LOGIN_PROXIES = frozenset({"authelia", "authentik", "authentik-proxy", "oauth2-proxy", "pomerium"})


@dataclass(frozen=True, slots=True)
class PublishedApp:
    """The hosts that lead to the same Services, with the main host first, and the workloads behind them."""

    hosts: tuple[PublishedHost, ...]
    workloads: tuple[Workload, ...]

    @property
    def active_workloads(self) -> tuple[Workload, ...]:
        """The workloads that are not scaled to zero."""
        return tuple(
            workload for workload in self.workloads if get_mapping(workload.body, "spec").get("replicas") != 0
        )


@dataclass(frozen=True, slots=True)
class Visit:
    """The result of requesting one URL.

    Attributes:
        outcome: "broken" is a server error or a redirect loop. "unclear" may or may not be intended.
        detail: The application's name in the title ("content"), the provider's host ("login"), the target
            ("redirect"), or else a description of the problem.
        login_host: The host of the login form that the page leads to; "" if none was found.

    """

    url: str
    outcome: Literal["content", "login", "redirect", "broken", "unclear"]
    detail: str = ""
    login_host: str = ""


def list_apps(known: DiscoveredCluster) -> list[PublishedApp]:
    """Group the published hosts, except wildcards, by application."""
    workloads_by_host = defaultdict[str, list[Workload]](list)
    for workload in known.workloads:
        for name in list_hostnames(known.cluster, workload):
            workloads_by_host[name].append(workload)
    groups = defaultdict[object, list[PublishedHost]](list)
    for name, host in known.published.items():
        # One login proxy may be the backend of many unrelated applications.
        is_proxied = any(workload.names & _LOGIN_PROXIES for workload in workloads_by_host[name])
        if not host.is_wildcard:
            groups[name if is_proxied or not host.services else frozenset(host.services)].append(host)
    return [
        PublishedApp(tuple(sorted(hosts, key=_rank_host)), tuple(workloads_by_host[hosts[0].name]))
        for hosts in groups.values()
    ]


def _rank_host(host: PublishedHost) -> tuple[bool, bool]:
    return host.path_for("/") is None, host.name.startswith("www.")


@dataclass(frozen=True, slots=True)
class AppVisitor:
    """Sends GET requests to published hosts. `roots` is the CA bundle that a run would use."""

    vantage: Vantage
    roots: Path | None
    published_names: frozenset[str]

    def visit_app(self, app: PublishedApp) -> list[Visit]:
        """Request each host's front page and a few protected paths. Raises CannotObserve."""
        return [visit for host in app.hosts for visit in self._visit_host(app, host)]

    def _visit_host(self, app: PublishedApp, host: PublishedHost) -> Iterator[Visit]:
        paths = list(entrances.list_start_paths(host))
        visits = [self._visit_path(app, host, path) for path in paths]
        yield from visits
        if visits and visits[0].outcome == "unclear" and visits[0].detail.startswith("HTTP"):
            # An API often has no front page, so try the path of its readiness probe.
            probe_paths = [
                path for path in _list_probe_paths(app) if host.path_for(path) and path not in paths
            ]
            if probe_paths and (visit := self._visit_path(app, host, probe_paths[0])).outcome == "content":
                yield visit

    def _visit_path(self, app: PublishedApp, host: PublishedHost, path: str) -> Visit:
        attempts: list[Visit] = []
        for origin in _list_origins(host):
            url = origin + quote(path, safe="/%")
            page = pages.follow(self.vantage, url, self.roots, timeout=_TIMEOUT_SECONDS)
            if isinstance(page, NetworkFailure):
                hint = "; for a private CA, set cluster.ca_file" if isinstance(page, Untrusted) else ""
                attempts.append(Visit(url, "unclear", f"{page}{hint}"))
                continue
            visit = self._classify_page(app, host, path, url, page)
            if visit.outcome != "unclear":
                return replace(visit, login_host=self._find_login_host(visit))
            attempts.insert(0, visit)  # report an HTTP response rather than a network failure
        return attempts[0]

    def _classify_page(
        self, app: PublishedApp, host: PublishedHost, path: str, url: str, page: Page
    ) -> Visit:
        status, rule = f"HTTP {page.response.status}", host.path_for(path)
        target = (url, *page.redirects)[-1]
        is_other_published_host = host_of(target) in self.published_names - {host.name}
        if page.dead_end:
            return Visit(url, "broken", "a redirect loop" if page.loops else status)
        if page.barrier.kind == "login":
            return Visit(url, "login", host_of(target) if is_other_published_host else "")
        if rule and rule.redirects and is_other_published_host and not _has_private_parts(target):
            return Visit(url, "redirect", target)
        if not page.served or page.barrier.kind != "none":
            return Visit(
                url, "unclear", f"{status}, which may be a login page" if page.barrier.doubt else status
            )
        if rule and rule.logins:
            return Visit(url, "unclear", "served without the login that its route configures")
        names = [
            host.name.partition(".")[0],
            *(name for workload in app.workloads for name in workload.names),
        ]
        return Visit(url, "content", _find_name_in_title(page, names))

    def _find_login_host(self, visit: Visit) -> str:
        if visit.outcome not in {"content", "login"}:
            return ""
        client = Stranger(self.vantage, self.roots, self.published_names, _TIMEOUT_SECONDS)
        provider = client.entrance(visit.url).provider
        return provider or (host_of(visit.url) if visit.outcome == "login" else "")


def _has_private_parts(url: str) -> bool:
    """Return whether a URL has a query, a user or unusual characters, which do not belong in a feature."""
    return quote(url, safe=":/") != url


def _list_origins(host: PublishedHost) -> list[str]:
    """List the origins to try. An outer proxy may add TLS, but a host with TLS is never expected on plain HTTP."""
    scheme = "https" if host.tls else "http"
    ports = {listener.port for listener in host.listeners if listener.tls == host.tls}
    ports.discard(_DEFAULT_PORTS[scheme])
    origins = [f"https://{host.name}", f"{scheme}://{host.name}"]
    return [*dict.fromkeys(origins), *(f"{scheme}://{host.name}:{port}" for port in sorted(ports))]


def _list_probe_paths(app: PublishedApp) -> Iterator[str]:
    for workload in app.workloads:
        for container in workload.containers:
            path = str(get_mapping(container, "readinessProbe", "httpGet").get("path", ""))
            if path.startswith("/") and "?" not in path:
                yield path


def _find_name_in_title(page: Page, names: Sequence[str]) -> str:
    """Return the word of the title that names the application. The rest may be a version, a count or an error."""
    title = _TITLE.search(page.response.text)
    known_names = {name.lower() for name in names} - _GENERIC_WORDS
    words: list[str] = _TITLE_WORD.findall(title[1]) if title else []
    return next(
        (word for word in words if word.lower() in known_names and body_has_words(page.response, word)), ""
    )
