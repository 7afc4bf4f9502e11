"""HTTP clients for monitoring servers such as Prometheus and Loki, reached by port forwarding to a Service's pods.

If a server gives no usable response, `Failed` is raised with a finding that can be reported.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from http import HTTPStatus
from typing import TYPE_CHECKING, Any
from urllib.parse import urlencode

import yaml

from clusterspec.core import durations
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.order import deduplicate_findings
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, mapping_or_empty
from clusterspec.core.kube.pods import is_pod_ready, list_pvc_names, resolve_target_port
from clusterspec.core.redaction.excerpts import redact_and_truncate
from clusterspec.probes.cluster.forwarding import Forwarded
from clusterspec.probes.observability import query_warnings
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import MAX_BULK_BYTES, fail_if_stalled, read_excerpt
from clusterspec.probes.web.rules import UNANSWERED
lazy from clusterspec.probes.vantage import Vantage

if TYPE_CHECKING:  # A dataclass would resolve a lazy import at once.
    from clusterspec.probes.cluster.kubeapi import Api

NO_READY_POD = Rule(
    "NoReadyPod",
    summary="A Service named in the inventory has no ready pod behind the configured port.",
    remediation="Start the workload, or correct the Service's selector.",
    failing="Prometheus is scaled to zero.",
    harmless="One of two replicas is ready.",
)
NO_SUCH_PORT = Rule(
    "NoSuchPort",
    summary="A monitoring Service does not expose the port configured in the inventory.",
    remediation="Correct the port in the Service or in the inventory.",
    failing="The inventory specifies port 9090, but the Service only exposes port 80.",
    harmless="The Service exposes port 9090 with a named targetPort.",
)
REFUSED = Rule(
    "Refused",
    summary="A metrics, log or trace server rejects a request or returns an unexpected response.",
    remediation="Check this server's product, port, path, tenant and credential in the inventory.",
    failing="Loki returns HTTP 401 because no tenant is configured.",
    harmless="The server returns an empty result.",
)


TEST_NAMESPACE_PATTERN = re.compile(r"clusterspec-[0-9a-f]{8}-.*")
"""The namespaces of scenarios, in which things fail on purpose."""
_TIMEOUT = 30.0
_SAMPLE = re.compile(r"^([A-Za-z_:][\w:]*)(?:\{(.*)\})? (\S+)", re.MULTILINE)
_LABEL = re.compile(r'(\w+)="((?:[^"\\]|\\.)*)"')


class Failed(Exception):
    """A server gave no usable response."""

    def __init__(self, finding: Finding) -> None:
        super().__init__(finding)
        self.finding = finding


def collect_findings(check: Callable[[], Iterable[Finding]]) -> tuple[Finding, ...]:
    """Run a check and return its distinct findings. A server failure becomes the last finding."""
    collected = list[Finding]()
    try:
        collected.extend(check())
    except Failed as failed:
        collected.append(failed.finding)
    return tuple(deduplicate_findings(collected))


@dataclass(frozen=True, slots=True)
class Sample:
    """The value of one series."""

    labels: Mapping[str, str]
    value: float


@dataclass(frozen=True, slots=True)
class Server:
    """An HTTP client for one server. A request takes at most 30 s, and raises `Failed` without a usable response.

    Attributes:
        object: The object that findings about the server are reported for.
        vantage: Opens the connections, usually by port forwarding.
        created: When the server was installed, as Unix time. Data loss does not change this time.
        claims: The names of the PVCs that the server's pod mounts, in `namespace`.
        public_host: The server's public hostname, if any (see `Backend`).

    """

    object: Ref
    vantage: Vantage
    url: str
    headers: Mapping[str, str] = field(default_factory=dict[str, str], repr=False)
    created: float = 0.0
    namespace: str = ""
    claims: tuple[str, ...] = ()
    public_host: str = ""

    def ask(self, path: str, body: object = None, /, **query: object) -> http.Response:
        """Send a GET, or a JSON POST if there is a body, and return the response whatever its status."""
        url = f"{self.url}{path}{'?' if query else ''}{urlencode(query, doseq=True)}"
        method, data = ("GET", None) if body is None else ("POST", json.dumps(body).encode())
        headers = {"Accept": "application/json", "Content-Type": "application/json", **self.headers}
        server = self.public_host or self.object
        reply = http.request(
            self.vantage,
            method,
            url,
            headers=headers,
            body=data,
            timeout=_TIMEOUT,
            server=server,
            max_bytes=MAX_BULK_BYTES,
        )
        if isinstance(reply := fail_if_stalled(reply), NetworkFailure):
            evidence = tuple(self.vantage.errors[-1:]) if isinstance(self.vantage, Forwarded) else ()
            advice = "Check the server's pod log, and that the inventory has the correct port."
            raise Failed(
                Finding.of(UNANSWERED, self.object, f"{path}: {reply}", *evidence, remediation=advice)
            )
        return reply

    def text(self, path: str, /, **query: object) -> str:
        """Return the body of a successful response."""
        return self._successful(path, self.ask(path, **query)).text

    def json(self, path: str, /, **query: object) -> Any:
        """Return the body of a successful response, parsed."""
        return self.parsed(path, self.ask(path, **query))

    def parsed(self, path: str, reply: http.Response) -> Any:
        """Parse the body of a response, which must be successful. Raises CannotObserve for a partial result."""
        try:
            body = self._successful(path, reply).json()
        except ValueError:
            raise self.unusable(path, reply) from None
        if gap := query_warnings.find_gap(mapping_or_empty(body), self.object, self.vantage.name):
            raise gap
        return body

    def metrics(self) -> Mapping[str, list[Sample]]:
        """Return the server's own metrics by name."""
        samples = dict[str, list[Sample]]()
        for name, labels, value in _SAMPLE.findall(self.text("/metrics")):
            samples.setdefault(name, []).append(Sample(dict(_LABEL.findall(labels)), float(value)))
        return samples

    def unusable(self, path: str, reply: http.Response) -> Failed:
        """Return the error for an unexpected response."""
        message = (
            f"{path}: HTTP {reply.status}: {' '.join(redact_and_truncate(read_excerpt(reply), 300).split())}"
        )
        rule = UNANSWERED if reply.status >= HTTPStatus.INTERNAL_SERVER_ERROR else REFUSED
        return Failed(Finding.of(rule, self.object, message, remediation=REFUSED.remediation))

    def _successful(self, path: str, reply: http.Response) -> http.Response:
        if reply.status != HTTPStatus.OK:
            raise self.unusable(path, reply)
        return reply


@dataclass(frozen=True, slots=True)
class Backend:
    """A Service port behind which a monitoring server runs.

    Attributes:
        service: The Service, as "NAMESPACE/NAME".
        path: The URL path prefix of all requests.
        public_host: The hostname under which other scenarios reach the same server. It identifies the server, so that
            a credential rejected on one path is not retried on the other.

    """

    api: Api
    service: str
    port: int
    path: str = "/"
    headers: Mapping[str, str] = field(default_factory=dict[str, str], repr=False)
    public_host: str = ""

    @property
    def object(self) -> Ref:
        """The Service."""
        namespace, _, name = self.service.partition("/")
        return Ref("Service", namespace, name)

    def __call__(self) -> Server:
        """Return the server in the Service's first ready pod. Raises the same errors as `servers`."""
        return self.servers()[0]

    def servers(self) -> tuple[Server, ...]:
        """Return the servers in the Service's ready pods. Raises `Failed` if there are none, or CannotObserve."""
        name, namespace = self.object, self.object.namespace
        service = self.found()
        ports = [
            service_port
            for service_port in get_list(service, "spec", "ports")
            if service_port["port"] == self.port
        ]
        if not ports:
            exposed = ", ".join(
                str(service_port["port"]) for service_port in get_list(service, "spec", "ports")
            )
            raise Failed(
                Finding.of(NO_SUCH_PORT, name, f"the Service has no port {self.port}; it exposes {exposed}")
            )
        selector = ",".join(
            f"{key}={value}" for key, value in get_mapping(service, "spec", "selector").items()
        )
        path = f"/api/v1/namespaces/{namespace}/pods"
        pods = self.api.list(f"the pods of {name}", path, labelSelector=selector) if selector else []
        servers = tuple(
            Server(
                name,
                Forwarded(self.api, namespace, pod["metadata"]["name"]),
                f"http://localhost:{port}{self.path.rstrip('/')}",
                self.headers,
                parse_unix_time(service["metadata"]["creationTimestamp"]),
                namespace,
                tuple(list_pvc_names(get_mapping(pod, "spec"))),
                self.public_host,
            )
            for pod in pods
            if is_pod_ready(pod)
            and (port := resolve_target_port(pod, ports[0].get("targetPort") or self.port))
        )
        if not servers:
            message = f"none of the {len(pods)} selected pods is ready on port {self.port}"
            raise Failed(Finding.of(NO_READY_POD, name, message))
        return servers

    def found(self) -> JsonObject:
        """Fetch the Service. Raises `Failed` if it does not exist, or CannotObserve if the API request fails."""
        name = self.object
        service = self.api.get(
            str(name), f"/api/v1/namespaces/{name.namespace}/services/{name.name}", optional=True
        )
        if service is None:
            raise Failed(
                Finding.of(
                    NOT_FOUND,
                    name,
                    "it does not exist",
                    remediation="Install the server, or correct the inventory.",
                )
            )
        return service


def list_custom_resources(api: Api, group: str, plural: str) -> list[JsonObject]:
    """Return the objects of a kind outside the scenarios' namespaces; none if the cluster does not know the kind."""
    path = f"/apis/{group}/{plural}"
    probe = api.request("GET", f"{path}?limit=1", what=f"the {plural}")
    if not isinstance(probe, NetworkFailure) and probe.status == HTTPStatus.NOT_FOUND:
        return []
    resources = api.list(f"the {plural}", path)
    return [
        resource
        for resource in resources
        if not TEST_NAMESPACE_PATTERN.fullmatch(resource["metadata"]["namespace"])
    ]


def sum_samples(samples: Iterable[Sample] | None) -> float:
    """Return the sum of samples; 0 for a metric that does not exist."""
    return sum(sample.value for sample in samples or ())


def parse_yaml_config(text: str) -> JsonObject:
    """Return a configuration that a server prints as YAML. Raises CannotObserve."""
    try:
        return yaml.load(text, yaml.CSafeLoader) or {}
    except yaml.YAMLError as error:
        raise CannotObserve(
            "a server's configuration", "this machine", f"it is not YAML ({type(error).__name__})"
        ) from None


def parse_unix_time(text: str) -> float:
    """Convert an RFC 3339 timestamp to Unix time."""
    return datetime.fromisoformat(text).timestamp()


def format_duration(duration: float) -> str:
    """Format a duration in the largest unit that gives a value of at least two."""
    unit = next((symbol for symbol in "dhm" if duration >= 2 * durations.SECONDS_PER_UNIT[symbol]), "s")
    return (
        f"{round(duration / float(durations.SECONDS_PER_UNIT[unit]), 1):g} {'min' if unit == 'm' else unit}"
    )
