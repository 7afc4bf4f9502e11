"""Backward compatibility: the `Listing` class and the health checks that took one as an argument.

The current checks take a `Snapshot`, a fixed set of objects, so the functions here build a snapshot and call the
current check.
"""

import re
from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from datetime import UTC, datetime
from typing import Any

from clusterspec.findings.finding import Finding
from clusterspec.findings.order import deduplicate_findings, sort_findings
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Check
from clusterspec.health.access import grants
from clusterspec.health.scenarios.definitions import scenario_of
from clusterspec.health.scenarios.selection import select_findings
from clusterspec.health.scheduling import rescheduling
from clusterspec.health.snapshot import Snapshot
from clusterspec.health.snapshots.files import snapshot_from_objects
from clusterspec.jsonobjects import JsonObject
from clusterspec.kube import objects
from clusterspec.kube.fields import is_ours, namespace_and_name
from clusterspec.kube.objects import ALL_NAMESPACES
from clusterspec.probes.capacity import space
from clusterspec.probes.capacity.levels import Level
from clusterspec.probes.cluster import rights, snapshots
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.snapshots import api_version
from clusterspec.probes.recovery.templates import Template

SCRATCH_NAMESPACE = re.compile(r"clusterspec-[0-9a-f]{8}-")


class Objects(objects.Objects, ABC):
    """A lazily filled cache of Kubernetes objects. It omits clusterspec's own test objects."""

    def __init__(self) -> None:
        super().__init__((), datetime.now(UTC), {})

    def of(self, kind: str, namespace: str | None = None) -> Mapping[Ref, JsonObject]:
        """Return the objects of a kind, fetching them on first use."""
        if kind not in self.complete:
            for item in self._listed(kind):
                if not is_ours(item):
                    self._add(Ref(kind, *namespace_and_name(item)), {**item, "kind": kind})
            self.complete[kind] = frozenset({ALL_NAMESPACES})
        return super().of(kind, namespace)

    def get(self, kind: str, namespace: str = "", name: str = "") -> Any:  # pyright: ignore[reportIncompatibleMethodOverride]
        """Return one object. A missing object gives None, or an empty mapping if `kind` is a `Ref`."""
        if isinstance(kind, Ref):
            return self.of(kind.kind).get(kind, {})
        return self.of(kind).get(Ref(kind, namespace, name))

    def running_pods(self) -> list[JsonObject]:
        """Return the pods that occupy a node."""
        return objects.running_pods(self)

    @abstractmethod
    def _listed(self, kind: str) -> Iterable[JsonObject]:
        """Return all objects of a kind."""


class Listing(Objects):
    """The complete objects of a live cluster. Methods raise `CannotObserve` if a kind cannot be listed."""

    def __init__(self, api: Api) -> None:
        super().__init__()
        self.api = api

    def may_list(self, *kinds: str) -> None:
        """Declare that the scenario needs RBAC permission to list these kinds.

        Use this method for kinds that are fetched only when another object refers to them.
        """
        rights.record_permissions(*snapshots.get_list_permissions(*kinds))

    def _listed(self, kind: str) -> Iterable[JsonObject]:
        return snapshots.take_snapshot(self.api, kind).all(kind)


class SnapshotObjects(Objects):
    """The objects of a snapshot."""

    def __init__(self, snapshot: Snapshot) -> None:
        super().__init__()
        self._snapshot = snapshot

    def _listed(self, kind: str) -> Iterable[JsonObject]:
        return self._snapshot.all(kind)


def called(item: JsonObject) -> Ref:
    """Return the reference that identifies an object in findings."""
    return Ref(item["kind"], *namespace_and_name(item))


def snapshot_for(listing: Listing, check: Check, templates: Iterable[Template] | None = None) -> Snapshot:
    """Return a snapshot of the kinds that the health check named `check` reads.

    If `templates` is given, only their workloads are included as the objects to check.
    """
    scenario = scenario_of(check)
    kinds = (*scenario.kinds, *scenario.needs, *scenario.reads)
    if templates is None:
        items = [item for kind in kinds for item in listing.all(kind)]
    else:
        items = [item for kind in kinds if kind not in scenario.kinds for item in listing.all(kind)]
        items += (template.item for template in templates)
    versioned = ({"apiVersion": api_version(item["kind"]), **item} for item in items)
    return snapshot_from_objects(
        versioned, taken=datetime.now(UTC), complete=dict.fromkeys(kinds, (ALL_NAMESPACES,))
    )


def stated(defects: Iterable[Finding]) -> list[Finding]:
    """Return the findings sorted and without duplicates."""
    return sort_findings(deduplicate_findings(defects))


def unschedulable(listing: Listing, templates: Iterable[Template]) -> list[Finding]:
    """Find workloads whose pods could not be rescheduled, or the tainted nodes that would prevent it."""
    return stated(rescheduling.check_rescheduling(snapshot_for(listing, "scheduling", templates)))


def lost_with_one_node(listing: Listing, templates: Sequence[Template]) -> list[Finding]:
    """Find workloads with all replicas on one node, and nodes whose pods fit nowhere else."""
    return stated(rescheduling.check_node_loss(snapshot_for(listing, "spreading", templates)))


def missing_objects(listing: Listing, templates: Iterable[Template]) -> list[Finding]:
    """Find missing ConfigMaps, keys, ServiceAccounts, PVCs, classes and Services. Reads no Secret."""
    return stated(select_findings(snapshot_for(listing, "next-pods", templates), "next-pods"))


def missing_secrets(listing: Listing, templates: Iterable[Template]) -> list[Finding]:
    """Find missing Secrets and Secret keys, including image pull Secrets."""
    return stated(select_findings(snapshot_for(listing, "next-secrets", templates), "next-secrets"))


def without_controller(listing: Listing) -> list[Finding]:
    """Find long-running pods that no controller would recreate."""
    return stated(select_findings(snapshot_for(listing, "controllers"), "controllers"))


def without_renewal(listing: Listing) -> Iterator[Finding]:
    """Find cert-manager Secrets that are in use but are managed by no Certificate, or by more than one."""
    yield from stated(select_findings(snapshot_for(listing, "renewal"), "renewal"))


def webhooks_in_their_own_way(listing: Listing) -> list[Finding]:
    """Find admission webhooks that must admit their own pods, and so cannot recover if all pods are lost."""
    return stated(select_findings(snapshot_for(listing, "webhooks"), "webhooks"))


def bindings(listing: Listing) -> list[JsonObject]:
    """Return the RoleBindings and ClusterRoleBindings."""
    return [*listing.all("RoleBinding"), *listing.all("ClusterRoleBinding")]


def granted_to_anybody(listing: Listing) -> list[Finding]:
    """Find bindings that give anonymous users any access, or every account dangerous permissions."""
    return stated(grants.find_broad_grants(snapshot_for(listing, "grants")))


def administering_pods(listing: Listing, trusted: Collection[str]) -> Iterator[Finding]:
    """Find RBAC bindings that give cluster-admin access to pods outside the `trusted` namespaces."""
    yield from stated(grants.find_cluster_admin_pods(snapshot_for(listing, "administrators"), trusted))


def of_kubelet(listing: Listing, node: str) -> list[Level]:
    """Return the resource usage levels from a kubelet's stats summary."""
    return space.read_kubelet_levels(listing.api, listing, node)
