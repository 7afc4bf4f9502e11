"""List the cluster's websites, create test websites, and check that websites respond."""

import re
import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Protocol

import pytest
from pytest_bdd import given

from clusterspec.check.websites import routes
from clusterspec.core.findings.finding import Finding
from clusterspec.journeys.shared.pods import EchoPods, StartEchoPods
from clusterspec.journeys.shared.record import Recorder, RequireSome
from clusterspec.journeys.wiring import Scratch
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nameservers import dns
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.network.greeting import Greeting
from clusterspec.probes.network.greeting import parse as parse_greeting
from clusterspec.probes.network.pinned import Pinned
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import SYSTEM_CLOCK
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import MAX_BODY_BYTES, fail_if_stalled
from clusterspec.probes.web.http import Response
from clusterspec.probes.web.ingresses import Ingress
from clusterspec.target.inventory import Acme, Inventory

CLIENT_ERRORS, UNAUTHORIZED, SERVER_ERRORS = 400, 401, 500
UP = "up"
_API_ONLY_APPLICATIONS = frozenset({"matrix"})
"""SSO applications that only provide an API. All other SSO applications must serve a page at "/"."""


class CheckHosts(Protocol):
    """Checks one website requirement on every published host, and returns the findings.

    `promise` names the requirement, such as having a valid certificate. `may_write` allows the check to send an
    upload.
    """

    def __call__(self, promise: str, *, may_write: bool = False) -> Sequence[Finding]: ...


def expand_wildcard(name: str) -> str:
    """Turn a wildcard such as "*.example.org" into a concrete hostname. Return other hostnames unchanged."""
    return name.replace("*", "any-name", 1)


@dataclass(frozen=True, slots=True)
class Websites:
    """The websites in the inventory and in the cluster's Ingresses and routes, excluding test websites.

    Attributes:
        planned: The hosts that the inventory lists.
        texts: The text that the response must contain, keyed by host.
        pages: The URL path to request, keyed by host.

    """

    ingresses: tuple[Ingress, ...]
    planned: frozenset[str] = frozenset()
    texts: Mapping[str, str] = field(default_factory=dict[str, str])
    pages: Mapping[str, str] = field(default_factory=dict[str, str])

    @classmethod
    def of(cls, ingresses: tuple[Ingress, ...], inventory: Inventory) -> Websites:
        """Collect the websites of an inventory and of these Ingresses."""
        services = [service for service in inventory.services.values() if service.host]
        texts = {str(service.host): service.answer for service in services if service.answer}
        services_with_pages = {"test-app", "identity", *inventory.relying_parties} - _API_ONLY_APPLICATIONS
        pages = {
            service.host: "/"
            for name, service in inventory.services.items()
            if service.host and name in services_with_pages
        }
        pages |= dict.fromkeys(texts, "/")
        pages |= {str(service.host): service.path for service in services if service.path}
        return cls(ingresses, frozenset(str(service.host) for service in services), texts, pages)

    def path(self, host: str) -> str:
        """Return the path to request for a host: its configured page, "/" if that is routed, or a routed prefix."""
        if host in self.pages:
            return self.pages[host]
        ingresses = self._ingresses_of(host)
        host_patterns = {host, f"*.{host.partition('.')[2]}"}
        # `rootless` lists the hosts for which an Ingress does not route "/".
        if any(host_patterns.isdisjoint(ingress.rootless) for ingress in ingresses):
            return "/"
        for ingress in ingresses:
            for host_and_path in ingress.paths:
                name, _, path = host_and_path.partition("/")
                if name in host_patterns:
                    # If the path is a regular expression, use its literal prefix.
                    return "/" + re.split(r"[(*?+$^|[]", path)[0]
        return "/"

    @property
    def hosts(self) -> tuple[str, ...]:
        """Every host, once, sorted. A wildcard ("*.shop.example") stands for one host."""
        published = {expand_wildcard(host) for ingress in self.ingresses for host in ingress.hosts}
        return tuple(sorted(published | self.planned))

    def find_unpublished(self) -> Mapping[str, str]:
        """Return what each host lacks: an Ingress, or TLS in one of its Ingresses."""
        problems: dict[str, str] = {}
        for host in self.hosts:
            if not (ingresses := self._ingresses_of(host)):
                problems[host] = "no Ingress"
            elif without_tls := [str(ingress) for ingress in ingresses if not ingress.covers(host)]:
                problems[host] = f"no TLS in {', '.join(without_tls)}"
        return problems

    def _ingresses_of(self, host: str) -> list[Ingress]:
        """Return the Ingresses with this host; else those with a wildcard for its first label."""
        wildcard = f"*.{host.partition('.')[2]}"
        return [ingress for ingress in self.ingresses if host in ingress.hosts] or [
            ingress for ingress in self.ingresses if wildcard in ingress.hosts
        ]


@dataclass(frozen=True, slots=True)
class ResponseClassifier:
    """Distinguishes a website's own response from `unknown`, the ingress controller's response for an unknown host.

    `texts` and `paths` map each host to the required text and to the URL path to request. `prefixes` has the hosts
    that are requested at an Ingress path prefix, where the website need not have a page.
    """

    texts: Mapping[str, str]
    unknown: Response | NetworkFailure
    paths: Mapping[str, str] = field(default_factory=dict[str, str])
    prefixes: frozenset[str] = frozenset()

    @classmethod
    def of(cls, websites: Websites, unknown: Response | NetworkFailure) -> ResponseClassifier:
        """Build the classifier for these websites."""
        paths = {host: websites.path(host) for host in websites.hosts}
        prefixes = frozenset(
            host for host, path in paths.items() if path != "/" and host not in websites.pages
        )
        return cls(websites.texts, unknown, paths, prefixes)

    def is_own_response(self, host: str, answer: Response | NetworkFailure) -> bool:
        """Return whether a response comes from the website itself."""
        if not isinstance(answer, Response) or answer.status >= SERVER_ERRORS:
            return False
        if host in self.texts:
            return self.texts[host] in f"{answer.headers.get('location', '')}\n{answer.text}"
        served = answer.status < CLIENT_ERRORS or answer.status == UNAUTHORIZED
        # A 404 can be attributed to the website only if the controller's default response is known.
        routed = host in self.prefixes and isinstance(self.unknown, Response)
        return (served or routed) and not is_same_response(answer, self.unknown)


def is_same_response(response: Response | NetworkFailure, other: Response | NetworkFailure) -> bool:
    """Return whether two responses have the same status and body."""
    if not isinstance(response, Response) or not isinstance(other, Response):
        return False
    if response.status != other.status or bool(response.truncation) != bool(other.truncation):
        return False
    return response.body == other.body


@dataclass(frozen=True, slots=True)
class ScratchWebsite:
    """A test Ingress and the echo pods (`greeters`) behind it. `secret` names its TLS Secret, or is "" without TLS."""

    name: str
    namespace: str
    host: str
    secret: str
    greeters: EchoPods

    def served_by(self, answer: object) -> bool:
        """Return whether a response came from one of this website's pods."""
        return answer in self.greeters.greetings()


class MakeWebsites:
    """Creates websites for the scenario: an Ingress, a Service and an echo pod."""

    def __init__(
        self, scratch: Scratch, start_greeters: StartEchoPods, inventory: Inventory, acme: Acme
    ) -> None:
        self._scratch, self._start, self._inventory, self._acme = scratch, start_greeters, inventory, acme
        self._echo_pods: EchoPods | None = None

    def name(self, label: str) -> str:
        """Return an unused host of the cluster's domain."""
        return f"{label}-{self._scratch.host_label}.{self._inventory.cluster.domain}"

    def __call__(self, label: str, *, host: str = "", secret: str = "", asks: bool = False) -> ScratchWebsite:
        """Create a website. `secret` names its TLS Secret, and `asks` requests the certificate from cert-manager."""
        if self._echo_pods is None:
            self._echo_pods = self._start([self._inventory.workers[0].name])
        site = ScratchWebsite(
            label, self._scratch.namespace, host or self.name(label), secret, self._echo_pods
        )
        self._scratch.apply(
            "website.yaml",
            name=label,
            host=site.host,
            secret=secret,
            issuer=self._acme.issuer if asks else "",
            class_name=self._inventory.ingress.class_name,
            service=site.greeters.service,
        )
        return site


@pytest.fixture
def make_website(
    scratch: Scratch, start_greeters: StartEchoPods, inventory: Inventory, acme: Acme
) -> MakeWebsites:
    """Create websites for the scenario."""
    return MakeWebsites(scratch, start_greeters, inventory, acme)


@dataclass(slots=True)
class DowntimeMonitor:
    """Requests all hosts from the public internet, and measures how long any of them was down."""

    internet: Vantage
    hosts: tuple[str, ...]
    roots: Path | None
    answers: ResponseClassifier
    _began: float = field(default_factory=SYSTEM_CLOCK.now)
    _last_failure: float | None = None

    def restart(self) -> None:
        """Reset the downtime measurement."""
        self._began, self._last_failure = SYSTEM_CLOCK.now(), None

    def check(self) -> Mapping[str, str]:
        """Request all hosts at once; return UP or the failure, by host."""
        states = map_concurrently(self._check, self.hosts)
        if not are_all_up(states):
            self._last_failure = SYSTEM_CLOCK.now()
        return states

    @property
    def downtime(self) -> str:
        """The time from the start of the measurement to the last check that failed."""
        return "none" if self._last_failure is None else f"{self._last_failure - self._began:.1f} s"

    def _check(self, host: str) -> str:
        answer = request_https(
            self.internet, host, self.roots, timeout=3.0, path=self.answers.paths.get(host, "/")
        )
        return UP if self.answers.is_own_response(host, answer) else str(answer)


def are_all_up(states: Mapping[str, str]) -> bool:
    """Return whether a check found every host up."""
    return set(states.values()) == {UP}


def request_https(
    vantage: Vantage, host: str, roots: Path | None, *, timeout: float = 10.0, path: str = "/"
) -> Response | NetworkFailure:
    """Request a host over HTTPS."""
    return fail_if_stalled(
        http.get(vantage, f"https://{host}{path}", verify=roots, timeout=timeout, max_bytes=MAX_BODY_BYTES)
    )


def request_at(vantage: Vantage, address: str, host: str, path: str = "/") -> Response | NetworkFailure:
    """Request a host over plain HTTP at one address, without DNS."""
    return fail_if_stalled(
        http.get(Pinned(vantage, address), f"http://{host}{path}", timeout=5.0, max_bytes=MAX_BODY_BYTES)
    )


@pytest.fixture
def unknown_host(inventory: Inventory) -> str:
    """A random hostname that no Ingress serves. It is two labels below the domain, so no wildcard Ingress matches."""
    return f"unknown.{secrets.token_hex(4)}.{inventory.cluster.domain}"


@pytest.fixture
def own_answers(
    workstation: Vantage, inventory: Inventory, websites: Websites, unknown_host: str, record: Recorder
) -> ResponseClassifier:
    """Return a classifier that separates the websites' responses from the ingress controller's default."""
    vip = Pinned(workstation, str(inventory.vips.ingress))
    unknown = http.get(vip, f"https://{unknown_host}/", verify=False)
    return ResponseClassifier.of(websites, record("the answer for an unknown host", unknown, workstation))


def identify_responder(answer: Response | NetworkFailure) -> Greeting | NetworkFailure:
    """Return which echo pod responded, or the network failure unchanged."""
    return parse_greeting(answer.status, answer.body) if isinstance(answer, Response) else answer


def resolve(vantage: Vantage, server: str, host: str) -> Answer | NetworkFailure:
    """Query a name server for the A records of a host, without recursion."""
    return dns.query(vantage, server, host, "A", recurse=False)


def resolves_to(answer: Answer | NetworkFailure, address: str) -> bool:
    """Return whether a DNS response has exactly this address."""
    return isinstance(answer, Answer) and answer.data("A") == (address,)


@given("the websites of the cluster", target_fixture="websites")
def websites_of_the_cluster(api: Api, inventory: Inventory, record: Recorder, some: RequireSome) -> Websites:
    all_routes = record("the Ingresses of the cluster", routes.list_http_routes(api))
    return Websites.of(some("Ingress or route", all_routes), inventory)
