"""Send requests to the websites that a cluster publishes, and cache the responses for all website checks."""

from collections.abc import Callable, Iterable, Mapping
from functools import cached_property

from clusterspec.check.health import Snapshot
from clusterspec.check.health.ingress.hosts import Path, PublishedHost, published_hosts
from clusterspec.check.websites import browser, pods, visits
from clusterspec.check.websites.browser import PageResult
from clusterspec.check.websites.outcome import HostResult
from clusterspec.check.websites.pods import BackendPod
from clusterspec.check.websites.visitor import WebsiteClient, is_private
from clusterspec.check.websites.visits import DnsResult, Visit
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.web.exchange import Endpoint
from clusterspec.probes.web.pages import Page

_MAX_CONCURRENT_HOSTS = 16


class WebsiteSurvey:
    """Cached DNS and HTTP results for published hosts. Methods raise CannotObserve if a vantage point is lost.

    `hosts` holds the hosts to check, by name. The hostnames in `wildcards` are not requested.
    """

    def __init__(self, snapshot: Snapshot, visitor: WebsiteClient, only: Iterable[str] | None = None) -> None:
        """Select the hosts to check. `only` limits them by name; unpublished names are ignored."""
        self.snapshot, self.visitor = snapshot, visitor
        self._published = published_hosts(snapshot)
        selected_names = self._published.keys() if only is None else {*only}
        selected_hosts = [host for name, host in self._published.items() if name in selected_names]
        self.hosts = {host.name: host for host in selected_hosts if not host.is_wildcard}
        self.wildcards = [host.name for host in selected_hosts if host.is_wildcard and host.services]
        self._pages: dict[tuple[Endpoint, str], PageResult] = {}
        self._pods: dict[tuple[str, Path], BackendPod | None] = {}

    def check_each_host(
        self, judge: Callable[[WebsiteSurvey, PublishedHost], Iterable[HostResult]]
    ) -> list[HostResult]:
        """Call the check function `judge` for all hosts concurrently and return the combined results."""
        results_by_host = map_concurrently(
            lambda name: list(judge(self, self.hosts[name])), self.hosts, most=_MAX_CONCURRENT_HOSTS
        )
        return [result for results in results_by_host.values() for result in results]

    @cached_property
    def names(self) -> Mapping[str, DnsResult]:
        """The DNS lookup result of each host, by hostname."""
        return map_concurrently(
            lambda name: visits.resolve(self.hosts[name], self.visitor),
            self.hosts,
            most=_MAX_CONCURRENT_HOSTS,
        )

    @cached_property
    def visits(self) -> Mapping[str, Mapping[str, Visit]]:
        """The result of the first request to each host, by hostname and then by IP address.

        Addresses to which the vantage point has no route are omitted.
        """
        names = self.names
        return map_concurrently(
            lambda name: visits.visit_all(self.hosts[name], names[name], self.visitor, self.address_of),
            self.hosts,
            most=_MAX_CONCURRENT_HOSTS,
        )

    @cached_property
    def is_at_home(self) -> bool:
        """Whether the workstation is in the cluster's network, so that private addresses should be reachable."""
        all_visits = (visit for by_address in self.visits.values() for visit in by_address.values())
        return self.visitor.at_home or any(
            is_private(visit.endpoint.address) and not visit.no_connection for visit in all_visits
        )

    def address_of(self, name: str) -> str:
        """Return a routable address of a surveyed host; "" for any other hostname."""
        resolution = self.names.get(name)
        if resolution is None:
            return ""
        usable = (
            address for address in resolution.addresses if visits.has_route(resolution.vantage, address)
        )
        return next(usable, "")

    def answering(self, host: PublishedHost) -> list[Endpoint]:
        """Return the endpoints at which a host sent an HTTP response with any status."""
        return [visit.endpoint for visit in self.visits[host.name].values() if isinstance(visit.answer, Page)]

    def page(self, endpoint: Endpoint, path: str) -> PageResult:
        """Return the response for a path after following redirects. A failed request is retried once."""
        first_visit = self.visits.get(endpoint.name, {}).get(endpoint.address)
        is_front_page = (
            first_visit
            and first_visit.endpoint == endpoint
            and visits.front_page(self.hosts[endpoint.name])[1] == path
        )
        if first_visit and first_visit.answer and is_front_page:
            return first_visit.answer
        if (endpoint, path) not in self._pages:
            answer = browser.browse(endpoint, path, self.address_of)
            if browser.is_unusable(answer):
                answer = browser.browse(endpoint, path, self.address_of)
            self._pages[endpoint, path] = answer
        return self._pages[endpoint, path]

    def pod(self, endpoint: Endpoint, path: Path) -> BackendPod | None:
        """Return a ready backend pod of a path with its direct response; None if none is reachable."""
        if (endpoint.name, path) not in self._pods:
            self._pods[endpoint.name, path] = pods.probe_backend_pod(
                self.snapshot, self.visitor, endpoint, path
            )
        return self._pods[endpoint.name, path]
