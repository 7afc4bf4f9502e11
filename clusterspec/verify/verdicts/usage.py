"""Finds the objects that scenarios and website checks have used, as opposed to read from the Kubernetes API.

A request uses the route, Service, workload and configuration behind its host, and the Services that the workload is
configured to call in its own namespace. Creating a resource uses the controller that acts on it.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from clusterspec.check.health.fields import PodIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.websites import promises, served
from clusterspec.core.findings.ref import Ref
from clusterspec.probes.contacts import read_contact
from clusterspec.reports.record.model import Scenario
from clusterspec.verify.changes import paths
from clusterspec.verify.changes.model import DesiredState, Fingerprint
from clusterspec.verify.changes.paths import PathStart
from clusterspec.verify.changes.suspects import PathStartFinder

_CLASS_BY_RESOURCE = {
    "persistentvolumeclaims": "StorageClass",
    "certificates.cert-manager.io": "ClusterIssuer",
    "externalsecrets.external-secrets.io": "ClusterSecretStore",
}
_BACKGROUND_KINDS = frozenset(
    {"CronJob", "Job", "HorizontalPodAutoscaler", "ScaledObject", "VerticalPodAutoscaler"}
    | {"AlertmanagerConfig", "PodMonitor", "Probe", "PrometheusRule", "ScrapeConfig", "ServiceMonitor"}
)
"""Kinds that belong to a workload or match its Service, but take no part in answering a request."""
_PUBLISHED_RESOURCES = frozenset({"ingresses.networking.k8s.io", "httproutes.gateway.networking.k8s.io"})


class Usage:
    """Records which objects of one dependency graph were used, and by what.

    Attributes:
        scenarios: For each object, the ids of the scenarios that exercised it.
        exercising_hosts: For each object, a host through which a scenario exercised it.
        answering_hosts: For each object, a host at which it helped to serve an anonymous request.
    """

    def __init__(self, fingerprint: Fingerprint, snapshot: Snapshot) -> None:
        self._fingerprint, self._snapshot = fingerprint, snapshot
        self._paths: dict[Ref, set[Ref]] = {}
        self._hosts = sorted({host for state in fingerprint.objects.values() for host in state.hosts})
        self._addresses = {
            host
            for ref, state in fingerprint.objects.items()
            if ref.kind == "Service"
            for host in state.hosts
        }
        self.scenarios = defaultdict[Ref, list[str]](list)
        self.exercising_hosts: dict[Ref, str] = {}
        self.answering_hosts: dict[Ref, str] = {}

    def add_scenario(self, scenario: Scenario, find_starts: PathStartFinder) -> None:
        """Record the objects that a scenario used. Call it only if the scenario's result is evidence for the change."""
        workloads = self._snapshot.derived(PodIndex).workload
        contacted = [workloads.get(ref, ref) for ref in map(read_contact, scenario.contacted)]
        subjects = [start.ref for start in find_starts(scenario) if start.is_subject]
        websites = [ref for ref in contacted if ref.kind == "Host" and ref.name not in self._addresses]
        if scenario.is_custom or scenario.subjects:
            used = self._find_all_reachable(contacted)
        else:
            # A built-in scenario also contacts hosts that it does not test, and its read-only requests to websites
            # are anonymous.
            anonymous = websites if "readonly" in scenario.tags else []
            used = self._find_all_reachable(ref for ref in contacted if ref not in anonymous)
            used &= self._find_all_reachable(
                (*subjects, *(ref for ref in contacted if ref.kind == "CronJob"))
            )
        for ref in used | self._find_all_reachable(self._find_used_controllers(scenario, subjects)):
            self.scenarios[ref].append(scenario.id)
            if host := next(
                (website.name for website in websites if ref in self._find_reachable(website)), ""
            ):
                self.exercising_hosts.setdefault(ref, host)
        if scenario.id == promises.HOSTS_RESPOND and not (scenario.diagnosis or scenario.accepted):
            for website in websites:
                self._add_answering_host(website.name, self._find_reachable(website))

    def add_responses(self, scenario: Scenario) -> None:
        """Record the objects behind the pages that the website checks loaded."""
        for entry in served.load_served_entries(scenario):
            host = Ref("Host", "", entry.host)
            if entry.part != "page" or entry.lost:
                continue
            if entry.state in {"open", "answers"}:
                self._add_answering_host(entry.host, self._find_reachable(host))
            elif entry.state in {"login", "refused"}:
                # The proxy may have responded without asking the application.
                self._add_answering_host(entry.host, self._find_routes(host))

    def find_host(self, ref: Ref) -> str:
        """Return a hostname whose requests use an object, or "" if there is none."""
        names = (host for host in self._hosts if host not in self._addresses and "*" not in host)
        return next((name for name in names if ref in self._find_reachable(Ref("Host", "", name))), "")

    def _add_answering_host(self, host: str, refs: Iterable[Ref]) -> None:
        for ref in refs:
            self.answering_hosts.setdefault(ref, host)

    def _find_used_controllers(self, scenario: Scenario, subjects: Sequence[Ref]) -> Iterator[Ref]:
        """Yield the subjects of a scenario that act on the resources that it created."""
        created = {
            permission.split()[1] for permission in scenario.rights if permission.startswith("create ")
        }
        for resource in created:
            controllers = self._fingerprint.controllers.get(resource.partition(".")[2], ())
            for ref in subjects:
                publishes_hosts = resource in _PUBLISHED_RESOURCES and "external-dns" in ref.name
                if ref in controllers or publishes_hosts or ref.kind == _CLASS_BY_RESOURCE.get(resource):
                    yield ref

    def _find_routes(self, host: Ref) -> set[Ref]:
        return set(paths.measure_distances(self._fingerprint, [PathStart(host, alone=True)]))

    def _find_all_reachable(self, starts: Iterable[Ref]) -> set[Ref]:
        return {ref for start in starts for ref in self._find_reachable(start)}

    def _find_reachable(self, start: Ref) -> set[Ref]:
        if start not in self._paths:
            reached = self._paths[start] = self._find_routes(start)
            queue = list(reached)
            while queue:
                ref = queue.pop()
                state = self._fingerprint.objects.get(ref, DesiredState())
                called = (service for service in state.calls if service.namespace == ref.namespace)
                new_refs = {
                    used for used in (*state.uses, *called) if used.kind not in _BACKGROUND_KINDS
                } - reached
                reached |= new_refs
                # A request reads a Secret, but does not make its producer contact an issuer or a secret store.
                queue += new_refs if ref.kind != "Secret" else ()
        return self._paths[start]
