"""Collect PVCs from manifests, StatefulSet volumeClaimTemplates and Helm values."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from clusterspec.repository.reading.helm import HelmRelease
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules._words import is_off, rows, table
from clusterspec.repository.values import Object, Place, get, maps, walk

_ASKING = frozenset({"accessMode", "accessModes", "storageClass", "storageClassName"})


@dataclass(frozen=True, slots=True)
class Claim:
    """A PVC. ``class_name`` is None for the default StorageClass, and "" for no StorageClass."""

    owner: str
    namespace: str
    name: str
    modes: tuple[str, ...]
    class_name: str | None
    volume: str
    modes_place: Place
    class_place: Place


def claims(repo: Repository) -> Iterator[Claim]:
    """Return the PVCs that are applied to a cluster, or all PVCs if the repository defines no cluster."""
    return iter(repo.once("claims", lambda: tuple(_claims(repo))))


def _claims(repo: Repository) -> Iterator[Claim]:
    for one in (*repo.objects, *repo.charted):
        yield from _of_object(one)
    for release in repo.releases:
        yield from _of_values(release) if release.rendered is None else ()


def _of_object(one: Object) -> Iterator[Claim]:
    if one.kind == "PersistentVolumeClaim":
        yield _claim(one, (), str(one), one.name)
    if one.kind == "StatefulSet":
        for number, each in enumerate(maps(one.get("spec", "volumeClaimTemplates", default=[]))):
            name = str(get(each, "metadata", "name", default=number))
            yield _claim(one, ("spec", "volumeClaimTemplates", number), str(one), name)


def _claim(one: Object, at: tuple[str | int, ...], owner: str, name: str) -> Claim:
    spec = (*at, "spec")
    wanted = one.get(*spec, "storageClassName")
    return Claim(
        owner,
        one.namespace,
        name,
        tuple(map(str, one.get(*spec, "accessModes", default=[]))),
        None if wanted is None else str(wanted),
        str(one.get(*spec, "volumeName", default="")),
        one.at(*spec, "accessModes"),
        one.at(*spec, "storageClassName"),
    )


def _of_values(release: HelmRelease) -> Iterator[Claim]:
    """Yield a PVC for each section of a release's values that requests a volume."""
    for path, each in walk(release.values):
        value = table(each)
        if _ASKING.isdisjoint(value) or is_off(release.values, path):
            continue
        modes = rows(value.get("accessModes")) or [value[key] for key in ("accessMode",) if value.get(key)]
        key = next(
            (each for each in ("storageClass", "storageClassName") if isinstance(value.get(each), str)), ""
        )
        if modes or key:
            yield Claim(
                str(release),
                release.namespace,
                ".".join(map(str, path)),
                tuple(map(str, modes)),
                value.get(key) if key else None,
                "",
                release.at(*path, "accessModes" if "accessModes" in value else "accessMode"),
                release.at(*path, key) if key else release.at(*path),
            )
