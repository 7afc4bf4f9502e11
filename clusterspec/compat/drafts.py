"""Backward compatibility: the old cluster discovery API and the removed method `Check.add`.

The old API identified resources by plural name ("ingresses"); the current API uses the kind ("Ingress").
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from clusterspec import text
from clusterspec.discovery import cluster
from clusterspec.discovery import survey as surveys
from clusterspec.discovery.draft import DiscoverySources
from clusterspec.discovery.scope import find_permitted_scope
from clusterspec.jsonobjects import JsonObject
from clusterspec.kube.fields import namespace_of
from clusterspec.kube.objects import ALL_NAMESPACES, Objects
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.reports import store
from clusterspec.reports.model import Scenario
from clusterspec.reports.recorder import Recorder


def _plural(kind: str) -> str:
    name = kind.lower()
    if name.endswith("s"):
        return f"{name}es"
    return f"{name[:-1]}ies" if name.endswith(("cy", "ry")) else f"{name}s"


# `_NAMES` maps each plural resource name to its kind, and `KINDS` maps it to its API group.
_NAMES = {_plural(kind): kind for kinds in cluster.KINDS.values() for kind in kinds}
KINDS: Mapping[str, str] = {_plural(kind): group for group, kinds in cluster.KINDS.items() for kind in kinds}


@dataclass(frozen=True, init=False)
class Reading(cluster.Cluster):
    """A discovered cluster whose objects are keyed by plural resource name.

    Attributes:
        snapshot: The same objects in the form that the current API uses.
        objects: The listed objects of each resource.
        unread: The error message for each resource that could not be listed.
    """

    snapshot: Objects = field(init=False, compare=False)
    objects: Mapping[str, tuple[JsonObject, ...]] = field(kw_only=True)
    unread: Mapping[str, str] = field(kw_only=True)

    def __init__(
        self,
        server: str,
        version: str,
        identity: str,
        objects: Mapping[str, tuple[JsonObject, ...]],
        secrets: Mapping[tuple[str, str], frozenset[str]] | None = None,
        unread: Mapping[str, str] | None = None,
        groups: frozenset[str] | None = None,
    ) -> None:
        kind_by_plural = {plural: _NAMES[plural] for plural in objects if plural in _NAMES}
        items = (
            {**item, "kind": kind, "apiVersion": item.get("apiVersion") or f"{KINDS[plural]}/v1".lstrip("/")}
            for plural, kind in kind_by_plural.items()
            for item in objects[plural]
        )
        complete = dict.fromkeys(kind_by_plural.values(), (ALL_NAMESPACES,))
        snapshot = Objects(items, datetime.now(UTC), complete, unread=unread)
        super().__init__(snapshot, server, version, identity, groups, secrets or {})
        vars(self).update(objects=objects, unread=snapshot.unread)

    def of(self, kind: str, namespace: str = "") -> tuple[JsonObject, ...]:  # pyright: ignore[reportIncompatibleMethodOverride]
        """Return the objects for a plural resource name, optionally limited to a namespace."""
        return tuple(item for item in self.objects.get(kind, ()) if namespace in {"", namespace_of(item)})


def read(api: Api, kinds: Iterable[str] = KINDS, *, secrets: bool = True) -> Reading:
    """List resources by plural name. With `secrets`, also list the names and keys of Secrets."""
    kinds_by_group: dict[str, list[str]] = {}
    for plural in kinds:
        kinds_by_group.setdefault(KINDS[plural], []).append(_NAMES[plural])
    discovered = cluster.Cluster.of(api, kinds_by_group)
    discovered = cluster.add_secret_keys(discovered, api) if secrets else discovered
    objects = {_plural(kind): tuple(discovered.snapshot.all(kind)) for kind in discovered.snapshot.complete}
    unread = {_plural(kind): error for kind, error in discovered.snapshot.unread.items()}
    return Reading(
        discovered.server,
        discovered.version,
        discovered.identity,
        objects,
        discovered.secrets,
        unread,
        discovered.groups,
    )


def survey(sources: DiscoverySources, namespace: str = "", *, network: bool = False) -> surveys.Survey:
    """Discover the cluster's components, as far as the user's permissions allow."""
    api = Api(sources.kubeconfig, sources.workstation)
    namespace, notes = find_permitted_scope(api, sources.kubeconfig, namespace)
    if network or namespace:
        return surveys.survey_cluster(sources, api, namespace, notes)
    discovered = cluster.Cluster.of(api, {**cluster.KINDS, "": ("Namespace", "Node")})
    return surveys.Survey(
        surveys.infer_inventory(sources, discovered.snapshot, discovered.version), "", tuple(notes)
    )


def add(self: Any, folder: Path, asked: Sequence[Scenario]) -> None:
    """Append the scenario results in `asked` to the run saved in `folder`, and regenerate its report.

    This function was a method of `Check`, so `self` is a `Check`.
    """
    run, now = store.load(folder), text.format_timestamp(datetime.now(UTC))
    scenarios = (*run.scenarios, *(replace(scenario, started=now) for scenario in asked))
    Recorder(folder.parent.parent, self._redactor).whole_run(replace(run, scenarios=scenarios, finished=now))
