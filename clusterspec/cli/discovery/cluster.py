"""Reads the cluster's objects and API server metadata, from which an inventory is then drafted."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property

from clusterspec.check.health.ingress import hosts
from clusterspec.check.health.ingress.hosts import PublishedHost
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.kube.objects import Objects
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import objects, snapshots
from clusterspec.probes.cluster.kubeapi import Api, is_forbidden
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.secret_stores import secrets
from clusterspec.probes.web import routes

KINDS: Mapping[str, Collection[str]] = {
    **routes.PLURALS,
    "": ("ConfigMap", "Node", "Pod", "Service"),
    "apps": ("DaemonSet", "Deployment", "StatefulSet"),
    "batch": ("CronJob",),
    "cert-manager.io": ("ClusterIssuer",),
    "external-secrets.io": ("ClusterSecretStore", "ExternalSecret"),
    "helm.toolkit.fluxcd.io": ("HelmRelease",),
    "kustomize.toolkit.fluxcd.io": ("Kustomization",),
    "metallb.io": ("IPAddressPool", "L2Advertisement"),
    "networking.k8s.io": ("ServiceCIDR", *routes.PLURALS["networking.k8s.io"]),
    "notification.toolkit.fluxcd.io": ("Receiver",),
    "source.toolkit.fluxcd.io": ("GitRepository",),
    "storage.k8s.io": ("StorageClass",),
    "trust.cert-manager.io": ("Bundle",),
}
"""The kinds that discovery reads, by API group."""


@dataclass(frozen=True)
class Cluster:
    """A cluster snapshot with API server metadata.

    Attributes:
        server: The URL of the API server.
        version: The Kubernetes version of the API server.
        identity: The UID of the kube-system namespace, which identifies the cluster; "" if it is not readable.
        groups: The served API groups, or None if they are unknown.
        secrets: The key names in each Secret, by the Secret's namespace and name.

    """

    snapshot: Objects
    server: str = ""
    version: str = ""
    identity: str = ""
    groups: frozenset[str] | None = None
    secrets: Mapping[tuple[str, str], frozenset[str]] = field(
        default_factory=dict[tuple[str, str], frozenset[str]]
    )

    @classmethod
    def of(cls, api: Api, kinds: Mapping[str, Collection[str]] = KINDS) -> Cluster:
        """Read the cluster, except Secrets. Raises CannotObserve if connecting or authenticating fails."""
        version = str((api.get("the API server's version", "/version") or {}).get("gitVersion", ""))
        identity, groups = _read_identity(api), frozenset(objects.discover_group_versions(api))
        return cls(snapshots.snapshot_served_kinds(api, kinds), api.server, version, identity, groups)

    @cached_property
    def published(self) -> Mapping[str, PublishedHost]:
        """The hosts of Ingresses and of routes, by name."""
        kinds = (kind for group_kinds in routes.PLURALS.values() for kind in group_kinds)
        return hosts.find_hosts_in_objects(route for kind in kinds for route in self.snapshot.all(kind))

    def configmap(self, namespace: str, name: str) -> Mapping[str, str]:
        """Return the data of a ConfigMap; empty if it does not exist."""
        data = get_mapping(self.snapshot.get(Ref("ConfigMap", namespace, name)), "data")
        return {key: str(value) for key, value in data.items()}


def add_secret_keys(cluster: Cluster, api: Api) -> Cluster:
    """Return the cluster with the names and keys of its Secrets, if they can be listed."""
    try:
        return replace(cluster, secrets=secrets.list_keys(api))
    except CannotObserve as error:
        cluster.snapshot.unread["Secret"] = error.because
        return cluster


def _read_identity(api: Api) -> str:
    """Return the UID of kube-system, or "" if the user may not read it."""
    try:
        return kubernetes.identity(api)
    except CannotObserve as error:
        if not is_forbidden(error):
            raise
        return ""
