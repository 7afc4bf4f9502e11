"""Reads a cluster once, by GET and LIST: the objects from which an inventory is drafted."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from functools import cached_property, partial

from clusterspec.health.ingress import hosts
from clusterspec.health.ingress.hosts import PublishedHost
from clusterspec.kube.fields import place
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.kubeapi import Api, is_forbidden
from clusterspec.probes.jsonobjects import JsonObject, part
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.secret_stores import secrets
from clusterspec.probes.together import at_once
from clusterspec.probes.web import routes

KINDS: Mapping[str, str] = {
    "configmaps": "",
    "nodes": "",
    "pods": "",
    "services": "",
    "cronjobs": "batch",
    "daemonsets": "apps",
    "deployments": "apps",
    "statefulsets": "apps",
    "servicecidrs": "networking.k8s.io",
    "storageclasses": "storage.k8s.io",
    "bundles": "trust.cert-manager.io",
    "clusterissuers": "cert-manager.io",
    "clustersecretstores": "external-secrets.io",
    "externalsecrets": "external-secrets.io",
    "gitrepositories": "source.toolkit.fluxcd.io",
    "helmreleases": "helm.toolkit.fluxcd.io",
    "kustomizations": "kustomize.toolkit.fluxcd.io",
    "receivers": "notification.toolkit.fluxcd.io",
    "ipaddresspools": "metallb.io",
    "l2advertisements": "metallb.io",
    **{plural: group for group, plurals in routes.PLURALS.items() for plural in plurals.values()},
}
"""The kinds of objects that are read, each with its API group."""


@dataclass(frozen=True)
class Reading:
    """What was read.

    objects: by kind. secrets: the keys of each Secret by namespace and name, without values.
    unread: why a kind could not be read, by kind. groups: of the API; None if they are not known.
    """

    server: str
    version: str
    identity: str
    objects: Mapping[str, tuple[JsonObject, ...]]
    secrets: Mapping[tuple[str, str], frozenset[str]] = field(
        default_factory=dict[tuple[str, str], frozenset[str]]
    )
    unread: Mapping[str, str] = field(default_factory=dict[str, str])
    groups: frozenset[str] | None = None

    def of(self, kind: str, namespace: str = "") -> tuple[JsonObject, ...]:
        """Return the objects of a kind, of one namespace or of all."""
        found = self.objects.get(kind, ())
        return tuple(one for one in found if not namespace or place(one)[0] == namespace)

    @cached_property
    def published(self) -> Mapping[str, PublishedHost]:
        """The hosts of Ingresses and of routes, by name."""
        return hosts.of_objects(
            {"apiVersion": f"{group}/v1", **item, "kind": kind}
            for group, plurals in routes.PLURALS.items()
            for kind, plural in plurals.items()
            for item in self.of(plural)
        )

    def configmap(self, namespace: str, name: str) -> Mapping[str, str]:
        """Return the data of a ConfigMap; empty if it does not exist."""
        found = (one for one in self.of("configmaps") if place(one) == (namespace, name))
        return {key: str(value) for one in found for key, value in part(one, "data").items()}


def read(api: Api, kinds: Iterable[str] = KINDS, *, secrets: bool = True) -> Reading:
    """Read the cluster, all kinds in parallel. What is forbidden, or does not exist, is left out.

    secrets: also their names and keys.

    Raises:
        CannotObserve: the API does not answer, or does not know the user.

    """
    version = str((api.get("the API server's version", "/version") or {}).get("gitVersion", ""))
    identity = _identity(api)
    groups = objects.versions(api)
    known = [kind for kind in kinds if KINDS[kind] in groups]
    found = at_once(
        partial(_objects, api, groups), [*known, "secrets"] if secrets else known, most=objects.AT_ONCE
    )
    unread = {kind: result for kind, result in found.items() if isinstance(result, str)}
    keys = found.pop("secrets", None)
    return Reading(
        server=api.server,
        version=version,
        identity=identity,
        objects={kind: result for kind, result in found.items() if isinstance(result, tuple)},
        secrets=keys if isinstance(keys, Mapping) else {},
        unread=unread,
        groups=frozenset(groups),
    )


def _identity(api: Api) -> str:
    """Return "" for a user who may not read it."""
    try:
        return kubernetes.identity(api)
    except CannotObserve as error:
        if not is_forbidden(error):
            raise
        return ""


def _objects(
    api: Api, groups: Mapping[str, tuple[str, ...]], kind: str
) -> tuple[JsonObject, ...] | Mapping[tuple[str, str], frozenset[str]] | str:
    """Return the objects of a kind, or why they cannot be read."""
    if kind == "secrets":
        try:
            return secrets.keys(api)
        except CannotObserve as error:
            return error.because
    for path in groups[KINDS[kind]]:
        try:
            return tuple(api.list(f"the {kind}", f"{path}/{kind}"))
        except CannotObserve as error:
            if not error.because.startswith("not found"):
                return error.because
    return ()
