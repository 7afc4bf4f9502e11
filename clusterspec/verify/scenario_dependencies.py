"""Infers the cluster objects that a scenario depends on. Root cause tracing starts at these objects.

The sources are, from most to least relevant:

1. hosts and objects mentioned in the scenario's steps or failure message, or contacted by a user's scenario,
2. services mentioned in its titles, and the inventory tables that it needs,
3. workloads that it is named after, and the controllers of the custom resources that it requests,
4. objects broken by the faults that are known to fail it,
5. nodes and the pod network, if its steps mention them.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from fnmatch import fnmatchcase
from functools import cache
from pathlib import PurePosixPath

from clusterspec.check.diagnosis import causes
from clusterspec.check.diagnosis.known_issue import fill_template
from clusterspec.check.tracing.failed_step import Failure
from clusterspec.core.findings.ref import Ref
from clusterspec.lab.faults import catalogue, fault
from clusterspec.probes.contacts import read_contact
from clusterspec.reports import rbac
from clusterspec.reports.record.model import Scenario
from clusterspec.target.inventory import needs
from clusterspec.verify.change_scope import ChangeScope
from clusterspec.verify.changes.dependencies import CONTROLLER_KINDS
from clusterspec.verify.changes.model import Fingerprint
from clusterspec.verify.changes.paths import PathStart

_NAMED, _NEEDED, _REQUESTED, _FAULT_TARGET, _INFRASTRUCTURE = 0, 1, 2, 3, 4
"""Initial distance of a starting object in the dependency graph, for each source."""
_OBSERVER_TABLES = frozenset({"credentials", "nodes", "probe", "vantages"})
"""Inventory tables that configure how a scenario observes, not what it tests."""
_PROVIDER_FEATURES = frozenset({"codes", "identity_provider"})
"""Features that act as an application's OIDC client to test the identity provider."""
_HEALTH_TAG = "health"
_HOST = re.compile(r"(?<![\w.-])(?:[a-z0-9-]+\.)+[a-z]{2,}(?![\w-])")
# Matches "namespace/name", such as monitoring/logs.
_NAMESPACED_NAME = re.compile(r"(?<![\w./-])([a-z0-9][a-z0-9-]*)/([a-z0-9](?:[a-z0-9.-]*[a-z0-9])?)(?![\w/])")
_CLUSTER_SCOPED_INVENTORY_KINDS = ("IngressClass", "StorageClass", "ClusterIssuer", "GatewayClass")
_MAX_MENTIONED = 20
_ALL_WEBSITES = re.compile(
    r"(?i)\b(?:every|each|all|the) (?:\w+ )?(?:websites|hosts)\b|\bevery (?:\w+ )?(?:website|host)\b"
)


class ScenarioDependencies:
    """Finds the objects that scenarios depend on in one cluster.

    ``before`` is a fingerprint older than ``fingerprint``, whose objects may have been deleted since. ``settings`` is
    the inventory, flattened to dotted keys.
    """

    def __init__(
        self, fingerprint: Fingerprint, settings: Mapping[str, str], before: Fingerprint | None = None
    ) -> None:
        self._fingerprints = (fingerprint, *([before] if before else ()))
        self._settings = settings
        objects = {ref: state for version in self._fingerprints for ref, state in version.objects.items()}
        self._objects = {str(ref): ref for ref in objects}
        self._hosts = {host for state in objects.values() for host in state.hosts}
        self._workloads = [ref for ref in objects if ref.kind in CONTROLLER_KINDS]
        self._static_pods = [
            ref for ref, state in objects.items() if state.owner and state.owner.kind == "Node"
        ]
        self._node_agents = [
            ref
            for ref, state in objects.items()
            if ref.kind == "DaemonSet" and state.fields.get("spec.template.spec.hostNetwork") == "true"
        ]
        self._by_namespaced_name: dict[tuple[str, str], list[Ref]] = {}
        for ref in objects:
            self._by_namespaced_name.setdefault((ref.namespace, ref.name), []).append(ref)
        self._services = {key.split(".")[1] for key in settings if key.startswith("services.")}

    def starts(self, scenario: Scenario) -> list[PathStart]:
        """Return a scenario's starting objects. Health scenarios have none: their findings name the objects."""
        if _HEALTH_TAG in scenario.tags:
            return []
        starts = [PathStart(read_contact(name), _NAMED, is_subject=True) for name in scenario.subjects]
        starts += self._find_in_steps(scenario)
        if is_journey(scenario):
            starts += (PathStart(read_contact(name), _NEEDED) for name in scenario.contacted)
        starts += (PathStart(ref, _NAMED, is_subject=True) for ref in self._find_in_titles(scenario))
        starts += (PathStart(ref, _NEEDED, is_subject=True) for ref in self._find_by_needs(scenario))
        starts += (PathStart(ref, _REQUESTED) for ref in self._find_by_similar_name(scenario))
        starts += (PathStart(ref, _REQUESTED) for ref in self._find_controllers(scenario))
        starts += (PathStart(ref, _FAULT_TARGET) for ref in self._find_fault_targets(scenario))
        starts += (PathStart(ref, _INFRASTRUCTURE) for ref in self._find_infrastructure(scenario))
        return list(dict.fromkeys(starts))

    def touched(self, scenarios: Iterable[Scenario], changed: Iterable[Ref]) -> list[Scenario]:
        """Return the scenarios that depend on any of the changed objects."""
        scope = ChangeScope(self._fingerprints, changed)

        def is_affected(scenario: Scenario) -> bool:
            if scope.is_reached_from(self._find_tested(scenario), with_workers=is_journey(scenario)):
                return True
            # A scenario about all websites names a host only when it fails.
            checks_all_websites = any(_ALL_WEBSITES.search(step.text) for step in scenario.steps)
            return checks_all_websites and scope.affects_website_check(scenario)

        return [*filter(is_affected, scenarios)]

    def _find_tested(self, scenario: Scenario) -> set[Ref]:
        """Return the starting objects, without the applications that a scenario only mentions."""
        starts = self.starts(scenario)
        refs = {start.ref for start in starts}
        if is_journey(scenario):
            return refs
        if is_restore_test(scenario):
            return {start.ref for start in starts if start.distance != _NAMED}
        if scenario.chapter == "dns":
            # The category matches the name external-dns, but most of its scenarios test the DNS servers.
            specific = {start.ref for start in starts if start.distance != _REQUESTED}
            return {ref for ref in refs if ref in specific or ref.name != "external-dns"}
        if scenario.chapter == "identity" and _tests_only_provider(scenario):
            parties = {key.split(".")[1] for key in self._settings if key.startswith("relying_parties.")}
            refs.difference_update(
                self._find_table_objects("relying_parties"), *map(self._find_service_objects, parties)
            )
            refs.update(self._find_table_objects("identity"))
        return refs

    def _find_in_steps(self, scenario: Scenario) -> Iterator[PathStart]:
        texts = [scenario.name]
        for step in scenario.steps:
            texts += (step.text, step.docstring, *(cell for row in step.table for cell in row))
        failed = next((step for step in reversed(scenario.steps) if step.error), None)
        failure = Failure(scenario, failed, None, self._settings) if failed else None
        # A DNS failure does not depend on the backend behind the hostname, so `alone` stops tracing at its routes.
        is_dns_failure = failure is not None and failure.asked == "name"
        for ref in self._find_mentioned(" ".join(texts)):
            yield PathStart(ref, _NAMED, alone=is_dns_failure, is_subject=True)
        for ref in self._find_mentioned(failure.words if failure else "")[:_MAX_MENTIONED]:
            yield PathStart(ref, _NAMED, alone=is_dns_failure)

    def _find_mentioned(self, text: str) -> list[Ref]:
        hosts = [Ref("Host", "", host) for host in _HOST.findall(text) if host in self._hosts]
        same_name_refs = [
            ref
            for namespaced_name in _NAMESPACED_NAME.findall(text)
            for ref in self._by_namespaced_name.get(namespaced_name, ())
        ]
        of_named_kind = [ref for ref in same_name_refs if re.search(rf"\b{re.escape(ref.kind)}s?\b", text)]
        kinds_and_names = re.findall(r'\b([A-Z]\w+) "?([a-z0-9][\w.-]*\w)', text)
        cluster_scoped_refs = filter(
            None, (self._objects.get(f"{kind} {name}") for kind, name in kinds_and_names)
        )
        return list(dict.fromkeys((*hosts, *(of_named_kind or same_name_refs), *cluster_scoped_refs)))

    def _find_in_titles(self, scenario: Scenario) -> Iterator[Ref]:
        """Yield the services that the titles mention: "External Secrets" matches external-secrets."""
        titles = (
            scenario.feature_file,
            scenario.feature,
            scenario.name,
            *(step.text for step in scenario.steps),
        )
        words = _slugify(*titles)
        for service in sorted(self._services):
            # A service with its own inventory table has a generic name, such as "ingress". That word in a title need
            # not refer to the service's workload.
            if f"-{service}-" in words and not self._has_table(service):
                yield from self._find_service_objects(service)

    def _find_by_similar_name(self, scenario: Scenario) -> Iterator[Ref]:
        """Yield workloads that the titles mention (cilium), and services that match the category (powerdns)."""
        words = _slugify(scenario.feature_file, scenario.feature, scenario.name)
        yield from (ref for ref in self._workloads if f"-{ref.name}-" in words)
        for service in sorted(self._services) if scenario.chapter else ():
            if service.endswith(scenario.chapter):
                yield from self._find_service_objects(service)

    def _find_infrastructure(self, scenario: Scenario) -> Iterator[Ref]:
        words = _slugify(*(step.text for step in scenario.steps))
        if scenario.chapter == "nodes" or re.search(r"-(?:node|worker)s?-", words):
            yield from (ref for ref in self._objects.values() if ref.kind == "Node")
        if scenario.chapter == "nodes":
            yield from self._static_pods
        if scenario.chapter == "networking" and re.search(r"-pods?-", words):
            yield from self._node_agents

    def _find_by_needs(self, scenario: Scenario) -> Iterator[Ref]:
        """Yield the objects behind the inventory keys that the scenario's ``@needs:`` tags name."""
        for tag in scenario.tags:
            path, _, argument = tag.removeprefix(needs.TAG_PREFIX).partition("=")
            table, _, key = path.partition(".")
            if not tag.startswith(needs.TAG_PREFIX) or table in _OBSERVER_TABLES:
                continue
            service = argument or (key.partition(".")[0] if table == "services" else table)
            if service in self._services:
                yield from self._find_service_objects(service)
            if table != "services":
                yield from self._find_table_objects(path if table in {"vips", "drills"} else table)

    def _has_table(self, name: str) -> bool:
        return any(key.startswith(f"{name}.") for key in self._settings)

    def _find_service_objects(self, name: str) -> Iterator[Ref]:
        """Yield a service's workload and host, plus the other workloads of a namespace that it does not share."""
        namespace = self._settings.get(f"services.{name}.namespace", "")
        workload_name = self._settings.get(f"services.{name}.workload", name)
        namespace_workloads = [ref for ref in self._workloads if ref.namespace == namespace]
        yield from (ref for ref in namespace_workloads if ref.name == workload_name)
        service_namespaces = [self._settings.get(f"services.{other}.namespace") for other in self._services]
        if service_namespaces.count(namespace) <= 1:
            yield from namespace_workloads
        if host := self._settings.get(f"services.{name}.host"):
            yield Ref("Host", "", host)

    def _find_table_objects(self, table: str) -> Iterator[Ref]:
        """Yield the objects that an inventory table refers to, as in ``collector = "monitoring/vector"``."""
        for key, value in self._settings.items():
            if not f"{key}.".startswith(f"{table}."):
                continue
            if key == f"{table}.namespace":
                yield from (ref for ref in self._workloads if ref.namespace == value)
            yield from [Ref("Host", "", value)] if value in self._hosts else self._find_mentioned(value)
            yield from (
                ref
                for ref in self._by_namespaced_name.get(("", value), ())
                if ref.kind in _CLUSTER_SCOPED_INVENTORY_KINDS
            )

    def _find_controllers(self, scenario: Scenario) -> Iterator[Ref]:
        permissions = scenario.rights or _load_recorded_permissions().get(scenario.id.partition("[")[0], ())
        # Extract the API group from permissions such as "list externalsecrets.external-secrets.io in *".
        groups = {
            permission.split()[1].partition("/")[0].partition(".")[2]
            for permission in permissions
            if " " in permission
        }
        for group in sorted(groups):
            yield from self._fingerprints[0].controllers.get(group, ())

    def _find_fault_targets(self, scenario: Scenario) -> Iterator[Ref]:
        name = causes.get_scenario_name(scenario)
        patterns = {
            fill_template(pattern, self._settings)
            for outage, pattern in _list_fault_patterns()
            if outage.is_expected_to_fail(name)
        }
        for pattern in sorted(patterns):
            if pattern in self._objects:
                yield self._objects[pattern]
            # Expand a wildcard only if it is limited to one namespace.
            elif re.fullmatch(r"\w+ [\w.-]+/.*\*.*", pattern):
                yield from (
                    ref for object_name, ref in self._objects.items() if fnmatchcase(object_name, pattern)
                )


def is_journey(scenario: Scenario) -> bool:
    """Whether a scenario is the user's own or a data canary. Such a scenario runs whatever its duration."""
    return scenario.is_custom or "canary" in scenario.tags


def is_restore_test(scenario: Scenario) -> bool:
    """Whether a scenario restores a backup."""
    return any(tag.startswith(f"{needs.TAG_PREFIX}drills") for tag in scenario.tags)


def _tests_only_provider(scenario: Scenario) -> bool:
    is_provider_feature = PurePosixPath(scenario.feature_file).stem in _PROVIDER_FEATURES
    return is_provider_feature and "readonly" not in scenario.tags


def _slugify(*texts: str) -> str:
    """Join texts into a slug such as "-external-secrets-copies-values-", for whole-word searches."""
    return f"-{re.sub(r'[^a-z0-9]+', '-', ' '.join(texts).lower())}-"


@cache
def _list_fault_patterns() -> Sequence[tuple[fault.Fault, str]]:
    """Each fault with the pattern of the object that it breaks."""
    issues = causes.discover()
    return [
        (outage, outage.object or (issues[outage.cause].object if outage.cause in issues else ""))
        for outage in catalogue.discover().values()
    ]


@cache
def _load_recorded_permissions() -> Mapping[str, Iterable[str]]:
    """Return the API permissions that each shipped scenario uses, by scenario id."""
    return {
        name: permissions
        for phase_permissions in rbac.load_recorded_permissions().values()
        for name, permissions in phase_permissions.items()
    }
