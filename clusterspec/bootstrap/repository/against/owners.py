"""Map each object to its owner: a Flux Kustomization, an Argo CD Application or a Helm release.

The owner is the resource that applies the object, and that may delete it when it is removed from Git.
``clusterspec decisions --against`` compares the owners before and after a change.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import NamedTuple

from clusterspec.bootstrap.repository.analysis import apply_order, known_charts
from clusterspec.bootstrap.repository.analysis.words import is_off
from clusterspec.bootstrap.repository.reading import argo, flux
from clusterspec.bootstrap.repository.reading.argo import Source, SourceOutput
from clusterspec.bootstrap.repository.reading.flux import Cluster
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import Map, RenderedObject, UnreadFile, get
from clusterspec.core.jsonobjects import walk_values

INFERRED_PVC_KIND = "Volume"
"""Pseudo-kind for a PVC that is inferred from the values of a remote chart."""
_OWN_CLUSTER = ("", "https://kubernetes.default.svc", "in-cluster")


class ObjectKey(NamedTuple):
    """Identifies an object within a cluster."""

    cluster: str
    group: str
    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"


@dataclass(frozen=True, slots=True)
class OwnedObject:
    """An object with its owner and the Helm release that it belongs to, if any."""

    key: ObjectKey
    object: RenderedObject
    owner: ObjectKey | None = None
    release: HelmRelease | None = None


def _object_key(cluster: str, obj: RenderedObject) -> ObjectKey:
    """Return an object's key.

    Applications get no cluster or namespace: all live in Argo CD's own cluster, and manifests often omit its
    namespace.
    """
    return (
        ObjectKey("", obj.group, obj.kind, "", obj.name)
        if argo.is_application(obj)
        else ObjectKey(cluster, *obj.key)
    )


class Ownership:
    """An index of objects and their owners.

    Attributes:
        held: All objects by key. An object has one entry for each owner that applies it.
        partial: The owners whose objects could not all be read.

    """

    def __init__(self, repo: Repository, names: Mapping[str, str]) -> None:
        """Build the index. ``names`` maps the root folder of a Flux cluster to the name to use in keys."""
        self.held: dict[ObjectKey, list[OwnedObject]] = defaultdict(list)
        self.partial: set[ObjectKey] = set()
        for cluster in repo.clusters:
            self._add_flux(repo, cluster, names.get(cluster.name, cluster.name))
        for source_output in repo.synced:
            self._add_argo(source_output)
        # Add objects without an owner: top-level Applications, and plain manifests if the repository does not use
        # Flux.
        indexed = {(owned.key.kind, owned.object.at()) for entries in self.held.values() for owned in entries}
        unowned = (
            *(source_output.source.object for source_output in repo.synced),
            *(() if repo.clusters else repo.objects),
        )
        for obj in unowned:
            if (obj.kind, obj.at()) not in indexed and (key := _object_key("", obj)) not in self.held:
                self.held[key].append(OwnedObject(key, obj))
        self.held = dict(self.held)

    def first(self, key: ObjectKey | None) -> OwnedObject | None:
        """Return the object's entry for its first owner, or None if the object is not in the index."""
        return self.held[key][0] if key is not None and key in self.held else None

    def owners(self, key: ObjectKey) -> set[ObjectKey | None]:
        """All owners of an object."""
        return {owned.owner for owned in self.held.get(key, ())}

    def _add(
        self,
        cluster: str,
        objects: Iterable[RenderedObject],
        owner: ObjectKey,
        release: HelmRelease | None = None,
    ) -> None:
        for obj in objects:
            if (key := _object_key(cluster, obj)) != owner:
                self.held[key].append(OwnedObject(key, obj, owner, release))

    def _add_flux(self, repo: Repository, cluster: Cluster, name: str) -> None:
        def key_of(renderer: str) -> ObjectKey:
            return ObjectKey(name, flux.GROUP, "Kustomization", *apply_order.parse_renderer_key(renderer))

        root = key_of("/".join(cluster.root.key))
        self.held[root].append(OwnedObject(root, apply_order.get_applied_manifest(cluster, cluster.root)))
        for obj in cluster.objects:
            owner = key_of(obj.renderer)
            is_child = flux.is_kustomization(obj) and not obj.namespace
            self._add(name, [replace(obj, namespace=owner.namespace) if is_child else obj], owner)
        self.partial |= {
            key_of(unread.renderer) for unread in repo.unread if unread.renderer and _may_hide_objects(unread)
        }
        for release in repo.releases_in(cluster):
            self._add_release(name, release, ObjectKey(name, *release.object.key))

    def _add_release(self, cluster: str, release: HelmRelease, owner: ObjectKey) -> None:
        if release.local and release.rendered is None:
            self.partial.add(owner)
        self._add(cluster, release.rendered or () if release.local else _infer_pvcs(release), owner, release)

    def _add_argo(self, source_output: SourceOutput) -> None:
        source = source_output.source
        owner = ObjectKey("", argo.GROUP, "Application", "", source.name)
        if source.object.kind == "ApplicationSet" and owner not in self.held:
            self.held[owner].append(
                OwnedObject(owner, _build_application(source), _object_key("", source.object))
            )
        if not source_output.whole:
            self.partial |= {owner, _object_key("", source.object)}
        destination = get(source.application, "spec", "destination", default={})
        cluster = str(destination.get("name") or destination.get("server") or "")
        cluster = "" if cluster.rstrip("/") in _OWN_CLUSTER else cluster
        self._add(cluster, source_output.objects, owner)
        if source_output.release:
            self._add_release(cluster, source_output.release, owner)


def _may_hide_objects(unread: UnreadFile) -> bool:
    """Whether unreadable input may hide objects. An empty folder or a remote base does not."""
    return unread.text != "" and unread.cause not in ("address", "chart")


def _build_application(source: Source) -> RenderedObject:
    body = Map()
    body.update(source.application)
    return replace(source.object, kind="Application", name=source.name, body=body)


def _infer_pvcs(release: HelmRelease) -> Iterator[RenderedObject]:
    """Yield a placeholder object for each PVC that a release's values request."""
    for path, value in walk_values(release.values):
        requests_volume = (
            isinstance(value, dict)
            and "persistence" in path[-2:]
            and ("size" in value or (path[-1] == "persistence" and value.get("enabled") is True))
        )
        if not requests_volume or is_off(release.values, path) or value.get("existingClaim"):
            continue
        if str(value.get("type", "pvc")).lower() not in ("pvc", "persistentvolumeclaim"):
            continue
        body = Map()
        body.update(spec=value, chart=known_charts.name_of(release))
        if value.get("retain") is True or value.get("resourcePolicy") == "keep":
            body["metadata"] = {"annotations": {"helm.sh/resource-policy": "keep"}}
        else:
            body["metadata"] = {"annotations": get(value, "annotations", default={})}
        name = f"{release.release_name}:{'.'.join(map(str, path))}"
        yield replace(
            release.object,
            api_version="",
            kind=INFERRED_PVC_KIND,
            namespace=release.namespace,
            name=name,
            body=body,
        )


def index_before_and_after(repo: Repository) -> tuple[Ownership, Ownership]:
    """Return the ownership indexes before and after a change.

    If both commits have exactly one cluster, it counts as the same cluster even if its root folder moved.
    """

    def build_indexes() -> tuple[Ownership, Ownership]:
        earlier = repo.earlier or repo
        is_single = len(earlier.clusters) == len(repo.clusters) == 1
        names = {cluster.name: "" for cluster in (*earlier.clusters, *repo.clusters) if is_single}
        return Ownership(earlier, names), Ownership(repo, names)

    return repo.once("ownership", build_indexes)
