"""Extract the hosts, DNS names, logins and objects that a failed step was checking. Tracing starts from them.

They are inferred from the step's text and observed values, so custom steps need not declare anything.
"""

import dataclasses
import json
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Literal, cast
from urllib.parse import urlsplit

from clusterspec.check.diagnosis import facts
from clusterspec.check.health import Ref, Snapshot
from clusterspec.check.health.analysis import collect_findings
from clusterspec.check.health.ingress.hosts import ROUTE_KINDS, list_route_paths
from clusterspec.core.findings.finding import Finding
from clusterspec.probes import browser, oidc, outcomes, web
from clusterspec.probes.browser.outcomes import Refused
from clusterspec.probes.describe import describe
from clusterspec.probes.nameservers import dns
from clusterspec.probes.oidc.relying_party import Refusal
from clusterspec.probes.oidc.signin import Denied
from clusterspec.probes.outcomes import NetworkFailure, TlsFailed, Untrusted
from clusterspec.probes.pki import tls
from clusterspec.probes.web import ingresses
from clusterspec.probes.web.http import Response
from clusterspec.reports.record.model import Observation, Scenario, Step

RequestKind = Literal["page", "certificate", "name"]
SCENARIO_NAME_MARKER = "clusterspec-"
"""Substring in the name of every object that a scenario creates."""
MAX_TARGETS = 20
"""Maximum number of hosts, and of objects, to trace."""
IDENTITY_PROVIDER_LABEL = "the identity provider"
_URL = re.compile(r"https?://[\w.-]+(?::\d+)?(?:/[^\s\"'“”,;()?#]*)?")  # https://wiki.example.org:8443/health
_HOST = re.compile(r"(?<![\w.-])(?:[a-z0-9-]+\.)+[a-z]{2,}(?![\w-])")  # wiki.example.org
# Deployment "shop/wiki", Certificate.cert-manager.io shop/wiki, or only shop/wiki
_NAMESPACED_OBJECT = re.compile(
    r'(?:\b([A-Z]\w+)(?:\.[\w.]+)? "?)?(?<![\w./-])([a-z0-9][\w-]*)/([a-z0-9](?:[\w.-]*\w)?)'
)
_CLUSTER_OBJECT = re.compile(r'\b([A-Z]\w+) "?([a-z0-9](?:[\w.:-]*\w)?)(?![\w/-])')  # Node worker-1
_EXPECTS_A_REFUSAL = re.compile(r"refus|reject|denie|\bno session", re.IGNORECASE)  # An outsider is refused
_REQUEST_SIGNS: Mapping[RequestKind, tuple[tuple[str, ...], re.Pattern[str]]] = {
    "certificate": ((tls.__name__,), re.compile(r"\bcertificate of\b")),
    "name": ((dns.__name__,), re.compile(r"\bresolves?\b")),
    "page": ((outcomes.__name__, web.__name__, oidc.__name__, browser.__name__), re.compile(r"https?://")),
}
"""For each type of request: the probes whose values a step records, and a pattern for its text."""
_KINDS = {
    "ApiService": "APIService",
    "Budget": "PodDisruptionBudget",
    "CertificateResource": "Certificate",
    "Claim": "PersistentVolumeClaim",
    "Volume": "PersistentVolume",
}
"""Probe classes whose names differ from their Kubernetes kind."""
_DEEPEST_NESTING = 4
_MAX_CHARACTERS = 20_000


@dataclass(frozen=True, slots=True)
class Failure:
    """A failed step.

    `value` is the last value that the step polled before it timed out, or None if an assertion failed. `settings` is
    the inventory, flattened to dotted keys.
    """

    scenario: Scenario
    step: Step
    value: object
    settings: Mapping[str, str]

    @property
    def words(self) -> str:
        """The step's text, expected value and observed value, as one searchable string."""
        if self.value is None:
            observed = self.step.observed or self.step.error
        else:
            observed = describe(self.value, _MAX_CHARACTERS)
        return f"{self.step.text}\n{self.step.expected}\n{observed}"

    @property
    def saw_server_error(self) -> bool:
        """Whether the step has observed an HTTP status of 5xx."""
        return "HTTP 5" in self.words

    @property
    def got_only_responses(self) -> bool:
        """Whether every request of the step got an HTTP response, which rules out a TLS failure."""
        responses = list(facts.find_instances(self.facts, Response))
        return bool(responses) and not list(facts.find_instances(self.facts, NetworkFailure))

    @property
    def party(self) -> str:
        """The application (OIDC relying party) whose login the scenario tests, or ""."""
        if not self.signs_in:
            return ""
        words = set(re.findall(r"[\w-]+", f"{self.scenario.name} {self.step.text}".lower()))
        parties = (key.split(".")[1] for key in self.settings if key.startswith("relying_parties."))
        return next((party for party in parties if party in words), "")

    @property
    def signs_in(self) -> bool:
        """Whether the scenario needs the identity provider."""
        return self.scenario.chapter == "identity" or "browser" in self.scenario.tags

    @property
    def _latest_observations(self) -> tuple[Observation, ...]:
        steps_until_failure = self.scenario.steps[: self.scenario.steps.index(self.step) + 1]
        return next((step.observations for step in reversed(steps_until_failure) if step.observations), ())

    @property
    def facts(self) -> object:
        """The last fact of the step's wait, or else the facts of the latest step that recorded any."""
        if self.step.fact is not None:
            return self.step.fact
        return [observation.fact for observation in self._latest_observations]

    @property
    def vantage(self) -> str:
        """The name of the machine from which the failure was observed, or "" if unknown."""
        observations = self._latest_observations
        return self.step.vantage or (observations[-1].vantage if observations else "")

    @property
    def asked(self) -> RequestKind | None:
        """The step's request type: "page" (HTTP), "certificate" (TLS) or "name" (DNS); None if it sent none."""
        text = f"{json.dumps(self.facts)} {self.step.text} {self.step.expected}"
        # An Ingress object is not the result of a request.
        probes = {kind.__module__ for kind in facts.list_types(self.facts)} - {ingresses.__name__}
        if self.signs_in or Response.__module__ in probes:
            return "page"
        for request_type, (modules, pattern) in _REQUEST_SIGNS.items():
            is_recorded = any(f"{probe}.".startswith(f"{module}.") for probe in probes for module in modules)
            if is_recorded or pattern.search(text):
                return request_type
        return "page" if self.journey_hosts and not self._names_subject_object else None

    @property
    def journey_hosts(self) -> list[str]:
        """The hosts that the scenario names and has contacted. A step such as "she sees …" names none itself."""
        subjects = (Ref.read(name) for name in self.scenario.subjects if name in self.scenario.contacted)
        return [ref.name for ref in subjects if ref.kind == "Host"]

    @property
    def _names_subject_object(self) -> bool:
        subjects = map(Ref.read, self.scenario.subjects)
        return any(ref.namespace and f"{ref.namespace}/{ref.name}" in self.step.text for ref in subjects)


def list_failed_urls(failure: Failure, snapshot: Snapshot | None) -> list[str]:
    """Return one URL per failed host: the URL that the step requested, and cluster hosts that it mentions."""
    if failure.asked is None:
        return []
    settings = failure.settings
    cluster_hosts = {value for key, value in settings.items() if re.fullmatch(r"services\.[^.]+\.host", key)}
    cluster_hosts.update(_routed_hosts(snapshot) if snapshot else ())
    hosts = [host for host in _HOST.findall(failure.words) if host in cluster_hosts]
    hosts = hosts or [host for host in failure.journey_hosts if host in cluster_hosts or snapshot is None]
    if failure.signs_in:
        keys = ("identity.issuer", f"relying_parties.{failure.party}.redirect_uri")
        hosts += [urlsplit(settings[key]).hostname or "" for key in keys if key in settings]
    by_host = {host: f"https://{host}/" for host in hosts}
    # Use only the step's own URL: a URL in a response could point anywhere.
    step_urls: list[str] = _URL.findall(f"{failure.step.expected} {failure.step.text}")
    if requested := next((url for url in step_urls if not url.endswith(".")), None):
        by_host[urlsplit(requested).hostname or ""] = requested
    return list(by_host.values())[:MAX_TARGETS]


def find_tls_failure_hosts(scenario: Scenario) -> tuple[str, ...]:
    """Return the hostnames in the failed step, if its last observation was a TLS failure."""
    step = next((step for step in reversed(scenario.steps) if step.error), None)
    if step is None:
        return ()
    last = step.observations[-1:] if step.fact is None else ()
    last_facts = [step.fact, *(observation.fact for observation in last)]
    failures = list(facts.find_instances(last_facts, NetworkFailure))
    if not failures or not all(isinstance(failure, Untrusted | TlsFailed) for failure in failures):
        return ()
    subject = step.blamed.object if step.blamed else ""
    words = (step.text, step.expected, step.observed, subject, *(observation.what for observation in last))
    return tuple(dict.fromkeys(_HOST.findall(" ".join(words))))


def is_scenario_object(ref: Ref) -> bool:
    """Whether an object, or its namespace, is a temporary one that a scenario has created."""
    return SCENARIO_NAME_MARKER in ref.namespace or SCENARIO_NAME_MARKER in ref.name


def mentions_platform_object(failure: Failure) -> bool:
    """Whether the step names a host or an object that the scenario did not create. Needs no snapshot."""
    mentioned = (Ref(*groups) for groups in _NAMESPACED_OBJECT.findall(failure.words) if groups[0])
    refs = (*_find_refs_in_value(failure.value), *mentioned)
    return any(SCENARIO_NAME_MARKER not in url for url in list_failed_urls(failure, None)) or not all(
        map(is_scenario_object, refs)
    )


def _routed_hosts(snapshot: Snapshot) -> Iterator[str]:
    return (
        host
        for kind in ROUTE_KINDS
        for route in snapshot.of(kind)
        for host, _ in list_route_paths(snapshot, route)
    )


def list_failed_objects(failure: Failure, snapshot: Snapshot) -> list[Ref]:
    """Return the objects that failed the step. A missing object is included only if the step expected it."""
    observed = [ref for ref in _find_refs_in_value(failure.value) if ref in snapshot.objects]
    refs = dict.fromkeys(observed or _find_refs_in_text(failure, snapshot))
    # A step may name many healthy objects before the broken one.
    return sorted(refs, key=lambda ref: ref not in snapshot.derived(collect_findings))[:MAX_TARGETS]


def _find_refs_in_text(failure: Failure, snapshot: Snapshot) -> Iterator[Ref]:
    failure_text = failure.words
    for kind, namespace, name in _NAMESPACED_OBJECT.findall(failure_text):
        ref = Ref(kind, namespace, name)
        if ref in snapshot.objects or (snapshot.lacks(ref) and str(ref) in failure.step.expected):
            yield ref
            continue
        # The kind is missing or wrong. Accept an object if its name is unique or the step mentions its kind.
        same_name_refs = [
            other for other in snapshot.objects if (other.namespace, other.name) == (namespace, name)
        ]
        yield from (
            other
            for other in same_name_refs
            if len(same_name_refs) == 1 or re.search(rf"\b{other.kind}s?\b", failure_text)
        )
    for kind, name in _CLUSTER_OBJECT.findall(failure_text):
        if snapshot.get(ref := Ref(kind, "", name)):
            yield ref


def _find_refs_in_value(value: object, depth: int = _DEEPEST_NESTING) -> Iterator[Ref]:
    """Yield a reference for each outermost probe result that represents a named object."""
    if depth and isinstance(value, Ref):
        yield value
    if not depth or isinstance(value, str | bytes | Finding):
        return
    members: Iterable[object] = ()
    if dataclasses.is_dataclass(value):
        if isinstance(name := getattr(value, "name", None), str):
            kind = str(getattr(value, "kind", "") or type(value).__name__)
            yield Ref(_KINDS.get(kind, kind), str(getattr(value, "namespace", "")), name)
        else:
            members = [getattr(value, field.name) for field in dataclasses.fields(value)]
    elif isinstance(value, Mapping):
        members = cast("Mapping[object, object]", value).values()
    elif isinstance(value, list | tuple | set | frozenset):
        members = cast("Iterable[object]", value)
    for member in members:
        yield from _find_refs_in_value(member, depth - 1)


def find_login_rejections(failure: Failure) -> list[tuple[str, str]]:
    """Return who rejected the scenario's last login, with the message; nothing if rejection was expected."""
    if _EXPECTS_A_REFUSAL.search(f"{failure.scenario.name} {failure.step.text}"):
        return []
    rejections = [(refused.by, refused.message) for refused in facts.find_instances(failure.facts, Refused)]
    if failure.party:
        rejections += (
            (failure.party, refusal.message) for refusal in facts.find_instances(failure.facts, Refusal)
        )
    rejections += (
        (IDENTITY_PROVIDER_LABEL, denied.message) for denied in facts.find_instances(failure.facts, Denied)
    )
    return [(party, message) for party, message in rejections[-1:] if message]
