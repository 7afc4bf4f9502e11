"""Who owns each object: a Kustomization of Flux, an Application of Argo CD, or a release of Helm."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import NamedTuple

from clusterspec.repository.reading import argo, flux
from clusterspec.repository.reading.argo import Source, Synced
from clusterspec.repository.reading.flux import Cluster
from clusterspec.repository.reading.helm import HelmRelease
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _charts, _graph
from clusterspec.repository.rules._words import is_off
from clusterspec.repository.values import Map, Object, Unread, get, walk

CLAIM_OF_VALUES = "Volume"
"""The kind of a claim that the values of a chart from elsewhere ask for."""
_OWN_CLUSTER = ("", "https://kubernetes.default.svc", "in-cluster")


class Key(NamedTuple):
    """An object of one cluster."""

    cluster: str
    group: str
    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"


@dataclass(frozen=True, slots=True)
class Held:
    """An object with its owner, if it has one. release: that of Helm which it is a part of."""

    key: Key
    object: Object
    owner: Key | None = None
    release: HelmRelease | None = None


def _key(cluster: str, one: Object) -> Key:
    """Applications are all in Argo CD's own cluster, and are often written without its namespace."""
    return Key("", one.group, one.kind, "", one.name) if argo.is_application(one) else Key(cluster, *one.key)


class Ownership:
    """``held`` has each object once for each of its owners. Of the ``partial`` owners, not all objects were read."""

    def __init__(self, repo: Repository, names: Mapping[str, str]) -> None:
        """names: what to call the clusters of Flux, by their roots."""
        self.held: dict[Key, list[Held]] = defaultdict(list)
        self.partial: set[Key] = set()
        for cluster in repo.clusters:
            self._add_flux(repo, cluster, names.get(cluster.name, cluster.name))
        for synced in repo.synced:
            self._add_argo(synced)
        # Applications that nothing applies, and the manifests of a repository without either tool.
        known = {(held.key.kind, held.object.at()) for entries in self.held.values() for held in entries}
        loose = (*(synced.source.object for synced in repo.synced), *(() if repo.clusters else repo.objects))
        for one in loose:
            if (one.kind, one.at()) not in known and (key := _key("", one)) not in self.held:
                self.held[key].append(Held(key, one))
        self.held = dict(self.held)

    def first(self, key: Key | None) -> Held | None:
        """An object, with any of its owners."""
        return self.held[key][0] if key is not None and key in self.held else None

    def owners(self, key: Key) -> set[Key | None]:
        """All owners of an object."""
        return {held.owner for held in self.held.get(key, ())}

    def _add(
        self, cluster: str, objects: Iterable[Object], owner: Key, release: HelmRelease | None = None
    ) -> None:
        for one in objects:
            if (key := _key(cluster, one)) != owner:
                self.held[key].append(Held(key, one, owner, release))

    def _add_flux(self, repo: Repository, cluster: Cluster, name: str) -> None:
        def key_of(renderer: str) -> Key:
            return Key(name, flux.GROUP, "Kustomization", *_graph.of_renderer(renderer))

        root = key_of("/".join(cluster.root.key))
        self.held[root].append(Held(root, _graph.as_applied(cluster, cluster.root)))
        for one in cluster.objects:
            owner = key_of(one.renderer)
            is_child = flux.is_kustomization(one) and not one.namespace
            self._add(name, [replace(one, namespace=owner.namespace) if is_child else one], owner)
        self.partial |= {
            key_of(unread.renderer) for unread in repo.unread if unread.renderer and _is_gap(unread)
        }
        for release in repo.releases_in(cluster):
            self._add_release(name, release, Key(name, *release.object.key))

    def _add_release(self, cluster: str, release: HelmRelease, owner: Key) -> None:
        if release.local and release.rendered is None:
            self.partial.add(owner)
        self._add(
            cluster, release.rendered or () if release.local else _claims_of_values(release), owner, release
        )

    def _add_argo(self, synced: Synced) -> None:
        source = synced.source
        owner = Key("", argo.GROUP, "Application", "", source.name)
        if source.object.kind == "ApplicationSet" and owner not in self.held:
            self.held[owner].append(Held(owner, _generated(source), _key("", source.object)))
        if not synced.whole:
            self.partial |= {owner, _key("", source.object)}
        destination = get(source.application, "spec", "destination", default={})
        cluster = str(destination.get("name") or destination.get("server") or "")
        cluster = "" if cluster.rstrip("/") in _OWN_CLUSTER else cluster
        self._add(cluster, synced.objects, owner)
        if synced.release:
            self._add_release(cluster, synced.release, owner)


def _is_gap(unread: Unread) -> bool:
    """An empty folder, or a base from elsewhere, hides none of the objects that were read before."""
    return unread.text != "" and unread.cause not in ("address", "chart")


def _generated(source: Source) -> Object:
    body = Map()
    body.update(source.application)
    return replace(source.object, kind="Application", name=source.name, body=body)


def _claims_of_values(release: HelmRelease) -> Iterator[Object]:
    """The volumes that the values of a chart ask it to make."""
    for path, value in walk(release.values):
        asks = (
            isinstance(value, dict)
            and "persistence" in path[-2:]
            and ("size" in value or (path[-1] == "persistence" and value.get("enabled") is True))
        )
        if not asks or is_off(release.values, path) or value.get("existingClaim"):
            continue
        if str(value.get("type", "pvc")).lower() not in ("pvc", "persistentvolumeclaim"):
            continue
        body = Map()
        body.update(spec=value, chart=_charts.name_of(release))
        if value.get("retain") is True or value.get("resourcePolicy") == "keep":
            body["metadata"] = {"annotations": {"helm.sh/resource-policy": "keep"}}
        else:
            body["metadata"] = {"annotations": get(value, "annotations", default={})}
        name = f"{release.release_name}:{'.'.join(map(str, path))}"
        yield replace(
            release.object,
            api_version="",
            kind=CLAIM_OF_VALUES,
            namespace=release.namespace,
            name=name,
            body=body,
        )


def compared(repo: Repository) -> tuple[Ownership, Ownership]:
    """The objects before a change and after it. A single cluster is the same one wherever its root lies."""

    def both() -> tuple[Ownership, Ownership]:
        earlier = repo.earlier or repo
        is_single = len(earlier.clusters) == len(repo.clusters) == 1
        names = {cluster.name: "" for cluster in (*earlier.clusters, *repo.clusters) if is_single}
        return Ownership(earlier, names), Ownership(repo, names)

    return repo.once("ownership", both)
