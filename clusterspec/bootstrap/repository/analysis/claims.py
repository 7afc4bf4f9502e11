"""Collect PVCs from manifests, StatefulSet volumeClaimTemplates and Helm values."""

from collections.abc import Iterator
from dataclasses import dataclass

from clusterspec.bootstrap.repository.analysis.words import is_off
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject, get
from clusterspec.core.jsonobjects import filter_mappings, list_or_empty, mapping_or_empty, walk_values

_VOLUME_KEYS = frozenset({"accessMode", "accessModes", "storageClass", "storageClassName"})


@dataclass(frozen=True, slots=True)
class Pvc:
    """A PersistentVolumeClaim.

    Attributes:
        owner: The display name of the object or Helm release that declares the PVC.
        name: The name of the PVC or volumeClaimTemplate, or the path of its section in the Helm values.
        class_name: The StorageClass: None for the default class, and "" for no class.
        volume: The PersistentVolume in ``spec.volumeName``, or "".
    """

    owner: str
    namespace: str
    name: str
    modes: tuple[str, ...]
    class_name: str | None
    volume: str
    modes_place: FileLocation
    class_place: FileLocation


def list_pvcs(repo: Repository) -> Iterator[Pvc]:
    """Return the PVCs that are applied to a cluster, or all PVCs if the repository defines no cluster."""
    return iter(repo.once("claims", lambda: tuple(_collect_pvcs(repo))))


def _collect_pvcs(repo: Repository) -> Iterator[Pvc]:
    for obj in (*repo.objects, *repo.charted):
        yield from _list_object_pvcs(obj)
    for release in repo.releases:
        yield from _list_values_pvcs(release) if release.rendered is None else ()


def _list_object_pvcs(obj: RenderedObject) -> Iterator[Pvc]:
    if obj.kind == "PersistentVolumeClaim":
        yield _parse_pvc(obj, (), str(obj), obj.name)
    if obj.kind == "StatefulSet":
        for number, template in enumerate(
            filter_mappings(obj.get("spec", "volumeClaimTemplates", default=[]))
        ):
            name = str(get(template, "metadata", "name", default=number))
            yield _parse_pvc(obj, ("spec", "volumeClaimTemplates", number), str(obj), name)


def _parse_pvc(obj: RenderedObject, path: tuple[str | int, ...], owner: str, name: str) -> Pvc:
    spec = (*path, "spec")
    class_name = obj.get(*spec, "storageClassName")
    return Pvc(
        owner,
        obj.namespace,
        name,
        tuple(map(str, obj.get(*spec, "accessModes", default=[]))),
        None if class_name is None else str(class_name),
        str(obj.get(*spec, "volumeName", default="")),
        obj.at(*spec, "accessModes"),
        obj.at(*spec, "storageClassName"),
    )


def _list_values_pvcs(release: HelmRelease) -> Iterator[Pvc]:
    """Yield a PVC for each section of a release's values that requests a volume."""
    for path, section in walk_values(release.values):
        value = mapping_or_empty(section)
        if _VOLUME_KEYS.isdisjoint(value) or is_off(release.values, path):
            continue
        if get(release.values, *path[:-1], "kind") == "PersistentVolume":
            continue
        modes = list_or_empty(value.get("accessModes")) or [*filter(None, [value.get("accessMode")])]
        key = next(
            (
                candidate
                for candidate in ("storageClass", "storageClassName")
                if isinstance(value.get(candidate), str)
            ),
            "",
        )
        if modes or key:
            yield Pvc(
                str(release),
                release.namespace,
                ".".join(map(str, path)),
                tuple(map(str, modes)),
                value.get(key) if key else None,
                str(value.get("volumeName") or ""),
                release.at(*path, "accessModes" if "accessModes" in value else "accessMode"),
                release.at(*path, key) if key else release.at(*path),
            )
