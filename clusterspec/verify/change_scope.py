"""Decides which scenarios a change can affect.

Root cause tracing considers everything that a scenario might depend on. Selection is narrower: a change to one
application does not select the tests of DNS, certificates, the identity provider or other applications.
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from pathlib import PurePosixPath

from clusterspec.core.findings.ref import Ref
from clusterspec.reports.record.model import Scenario
from clusterspec.verify.changes import paths
from clusterspec.verify.changes.model import DesiredState, Fingerprint
from clusterspec.verify.changes.paths import PathStart

_EDGE_CATEGORIES = frozenset({"certificates", "dns"})
_EDGE_FEATURES = frozenset({"ingress", "vps_proxy"})
"""Features that test the ingress and proxy in front of the applications."""


class ChangeScope:
    """Finds what depends on the changed objects, in the dependency graphs from before and after the change."""

    def __init__(self, fingerprints: Sequence[Fingerprint], changed: Iterable[Ref]) -> None:
        self._fingerprints, self._changed = fingerprints, frozenset(changed)
        self._paths: dict[Ref, set[Ref]] = {}

    def is_reached_from(self, starts: Iterable[Ref], *, with_workers: bool = False) -> bool:
        """Return whether any host or object in ``starts`` has changed or depends on a changed object.

        Indirect dependencies count, in the graphs from both before and after the change. With ``with_workers``, so
        does a Service or PVC that a changed background worker uses in its own namespace, such as a shared database.
        """
        affected = self._changed | self._worker_stores if with_workers else self._changed
        return any(not affected.isdisjoint(self._find_reachable(start)) for start in starts)

    def affects_website_check(self, scenario: Scenario) -> bool:
        """Whether the change matters to a scenario that checks all websites.

        A change to a route, proxy or certificate (the edge) always matters. A change only to the applications behind
        them (the backends) matters to the user's own scenarios, and to built-in ones that test more than the edge.
        """
        if not (changed := self._changed & self._website_objects):
            return False
        tests_backends = scenario.chapter == "identity" or (
            "readonly" in scenario.tags
            and scenario.chapter not in _EDGE_CATEGORIES
            and PurePosixPath(scenario.feature_file).stem not in _EDGE_FEATURES
        )
        return tests_backends or scenario.is_custom or not changed <= self._backend_objects

    def _find_reachable(self, start: Ref) -> set[Ref]:
        if start not in self._paths:
            self._paths[start] = {
                ref
                for version in self._fingerprints
                for ref in paths.measure_distances(version, [PathStart(start)])
            }
        return self._paths[start]

    def _iter_states(self) -> Iterator[tuple[Ref, DesiredState]]:
        return (entry for version in self._fingerprints for entry in version.objects.items())

    @cached_property
    def _routes(self) -> list[tuple[Ref, DesiredState]]:
        return [(ref, state) for ref, state in self._iter_states() if state.hosts and ref.kind != "Service"]

    @cached_property
    def _website_objects(self) -> set[Ref]:
        hosts = {Ref("Host", "", host) for _, state in self._routes for host in state.hosts}
        return {ref for host in hosts for ref in self._find_reachable(host)}

    @cached_property
    def _backend_objects(self) -> set[Ref]:
        """The objects that routes reach only through their backends, and not as a proxy or a certificate."""
        load_balancers = {ref for ref, state in self._iter_states() if state.hosts}
        edge_objects = {route for route, _ in self._routes}
        for route, state in self._routes:
            for used in state.uses:
                is_backend = used.kind in {"Service", "HelmRelease"} and used.namespace == route.namespace
                if used.kind == "Secret":
                    # The route often owns the Certificate, so its dependencies would lead back to the backends.
                    edge_objects |= {
                        ref for ref in self._find_reachable(used) if ref == used or ref.kind == "Certificate"
                    }
                elif not is_backend or used in load_balancers:
                    edge_objects |= self._find_reachable(used)
        return self._website_objects - edge_objects

    @cached_property
    def _worker_stores(self) -> frozenset[Ref]:
        """The Services and PVCs that changed workloads without a website use in their own namespace."""
        workers = {
            ref
            for ref, state in self._iter_states()
            if ref.kind in {"Deployment", "StatefulSet"}
            and ref not in self._website_objects
            and not self._changed.isdisjoint((ref, *state.uses))
        }
        return frozenset(
            ref
            for worker in workers
            for ref in self._find_reachable(worker)
            if ref.kind in {"Service", "PersistentVolumeClaim"} and ref.namespace == worker.namespace
        )
