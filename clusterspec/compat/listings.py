"""The former `Listing`, which lists each kind on first use, and the `health` checks that took one."""

from __future__ import annotations

import re
from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from datetime import UTC, datetime
from typing import Any

from clusterspec.findings.finding import Finding
from clusterspec.findings.order import distinct, in_order
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Check
from clusterspec.health.access import grants
from clusterspec.health.scenarios.definitions import scenario_of
from clusterspec.health.scenarios.selection import of_scenario
from clusterspec.health.scheduling import rescheduling
from clusterspec.health.snapshot import Snapshot
from clusterspec.health.snapshots.files import of_objects
from clusterspec.jsonobjects import JsonObject
from clusterspec.kube import objects
from clusterspec.kube.fields import is_ours, place
from clusterspec.kube.objects import EVERYWHERE
from clusterspec.probes.capacity import space
from clusterspec.probes.capacity.levels import Level
from clusterspec.probes.cluster import rights, snapshots
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.snapshots import api_version
from clusterspec.probes.recovery.templates import Template

SCRATCH_NAMESPACE = re.compile(r"clusterspec-[0-9a-f]{8}-")


class Objects(objects.Objects, ABC):
    """Objects by kind and name, without those that scenarios create."""

    def __init__(self) -> None:
        super().__init__((), datetime.now(UTC), {})

    def of(self, kind: str, namespace: str | None = None) -> Mapping[Ref, JsonObject]:
        """Return the objects of a kind, which are listed the first time."""
        if kind not in self.complete:
            for item in self._listed(kind):
                if not is_ours(item):
                    self._add(Ref(kind, *place(item)), {**item, "kind": kind})
            self.complete[kind] = frozenset({EVERYWHERE})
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
    """The objects of a cluster with all their values. Methods raise CannotObserve."""

    def __init__(self, api: Api) -> None:
        super().__init__()
        self.api = api

    def may_list(self, *kinds: str) -> None:
        """Record the permissions for kinds that are listed only if an object refers to one."""
        rights.need(*snapshots.get_list_permissions(*kinds))

    def _listed(self, kind: str) -> Iterable[JsonObject]:
        return snapshots.take(self.api, kind).all(kind)


class SnapshotObjects(Objects):
    """The objects of a snapshot."""

    def __init__(self, snapshot: Snapshot) -> None:
        super().__init__()
        self._snapshot = snapshot

    def _listed(self, kind: str) -> Iterable[JsonObject]:
        return self._snapshot.all(kind)


def called(item: JsonObject) -> Ref:
    """Return the reference that identifies an object in findings."""
    return Ref(item["kind"], *place(item))


def snapshot_for(listing: Listing, check: Check, templates: Iterable[Template] | None = None) -> Snapshot:
    """Return a snapshot of the kinds that a scenario reads. templates: only their workloads."""
    subject = scenario_of(check)
    kinds = (*subject.kinds, *subject.needs, *subject.reads)
    if templates is None:
        items = [item for kind in kinds for item in listing.all(kind)]
    else:
        items = [item for kind in kinds if kind not in subject.kinds for item in listing.all(kind)]
        items += (template.item for template in templates)
    versioned = ({"apiVersion": api_version(item["kind"]), **item} for item in items)
    return of_objects(versioned, taken=datetime.now(UTC), complete=dict.fromkeys(kinds, (EVERYWHERE,)))


def stated(defects: Iterable[Finding]) -> list[Finding]:
    """Return the findings sorted and without duplicates."""
    return in_order(distinct(defects))


def unschedulable(listing: Listing, templates: Iterable[Template]) -> list[Finding]:
    """Return the workloads whose pods would not find a node again, or the tainted nodes that are the reason."""
    return stated(rescheduling.check_rescheduling(snapshot_for(listing, "scheduling", templates)))


def lost_with_one_node(listing: Listing, templates: Sequence[Template]) -> list[Finding]:
    """Find workloads with all replicas on one node, and nodes whose pods fit nowhere else."""
    return stated(rescheduling.check_node_loss(snapshot_for(listing, "spreading", templates)))


def missing_objects(listing: Listing, templates: Iterable[Template]) -> list[Finding]:
    """Find missing ConfigMaps, keys, ServiceAccounts, PVCs, classes and Services. Reads no Secret."""
    return stated(of_scenario(snapshot_for(listing, "next-pods", templates), "next-pods"))


def missing_secrets(listing: Listing, templates: Iterable[Template]) -> list[Finding]:
    """Return the missing Secrets and keys of Secrets, also those for pulling images."""
    return stated(of_scenario(snapshot_for(listing, "next-secrets", templates), "next-secrets"))


def without_controller(listing: Listing) -> list[Finding]:
    """Return the pods that are meant to keep running, and that nothing would create again."""
    return stated(of_scenario(snapshot_for(listing, "controllers"), "controllers"))


def without_renewal(listing: Listing) -> Iterator[Finding]:
    """Yield the Secrets of cert-manager that are in use, and that no Certificate or several write."""
    yield from stated(of_scenario(snapshot_for(listing, "renewal"), "renewal"))


def webhooks_in_their_own_way(listing: Listing) -> list[Finding]:
    """Return the webhooks that must admit their own pods: once all of these are gone, none is created again."""
    return stated(of_scenario(snapshot_for(listing, "webhooks"), "webhooks"))


def bindings(listing: Listing) -> list[JsonObject]:
    """Return the RoleBindings and ClusterRoleBindings."""
    return [*listing.all("RoleBinding"), *listing.all("ClusterRoleBinding")]


def granted_to_anybody(listing: Listing) -> list[Finding]:
    """Find bindings that give anonymous users any access, or every account dangerous permissions."""
    return stated(grants.find_broad_grants(snapshot_for(listing, "grants")))


def administering_pods(listing: Listing, trusted: Collection[str]) -> Iterator[Finding]:
    """Yield the bindings by which a pod outside the trusted namespaces may do everything in the cluster."""
    yield from stated(grants.find_cluster_admin_pods(snapshot_for(listing, "administrators"), trusted))


def of_kubelet(listing: Listing, node: str) -> list[Level]:
    """Return the resource usage levels from a kubelet's stats summary."""
    return space.read_kubelet_levels(listing.api, listing, node)
