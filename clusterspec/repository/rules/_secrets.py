"""Read the stores, generators and remote keys that ExternalSecrets refer to."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from clusterspec.repository.repository import Repository
from clusterspec.repository.values import Object, Place, get, maps

GROUP = "external-secrets.io"
KINDS = {"ClusterExternalSecret", "ExternalSecret", "PushSecret"}


@dataclass(frozen=True, slots=True)
class SourceReference:
    """A reference from an external secret to a store or a generator."""

    owner: Object
    kind: str
    name: str
    place: Place


def external(repo: Repository) -> Iterator[Object]:
    """The ExternalSecrets that reach a cluster; without a cluster, those in the files."""
    found = (*repo.objects, *repo.charted)
    return (one for one in found if one.kind in KINDS and one.group == GROUP)


def spec_path(one: Object) -> tuple[str, ...]:
    """Return the field path of the ExternalSecret spec within an object."""
    return ("spec", "externalSecretSpec") if one.kind == "ClusterExternalSecret" else ("spec",)


def stores(one: Object) -> Iterator[SourceReference]:
    """Every store that an external secret refers to."""
    spec = spec_path(one)
    yield from _store(one, (*spec, "secretStoreRef"))
    for number, _ in enumerate(maps(one.get("spec", "secretStoreRefs", default=[]))):
        yield from _store(one, ("spec", "secretStoreRefs", number))
    for key in ("data", "dataFrom"):
        for number, _ in enumerate(maps(one.get(*spec, key, default=[]))):
            yield from _store(one, (*spec, key, number, "sourceRef", "storeRef"))


def _store(one: Object, path: tuple[str | int, ...]) -> Iterator[SourceReference]:
    reference: dict[str, Any] = one.get(*path, default={})
    if name := reference.get("name"):
        yield SourceReference(one, str(reference.get("kind") or "SecretStore"), str(name), one.at(*path))


def generators(one: Object) -> Iterator[SourceReference]:
    """Every generator that an external secret takes values from."""
    spec = spec_path(one)
    for number, each in enumerate(maps(one.get(*spec, "dataFrom", default=[]))):
        path = (*spec, "dataFrom", number, "sourceRef", "generatorRef")
        if reference := get(each, "sourceRef", "generatorRef"):
            yield SourceReference(
                one, str(get(reference, "kind")), str(get(reference, "name")), one.at(*path)
            )


def remote(one: Object) -> Iterator[tuple[str, str, Place]]:
    """Yield (Secret key, remote key, location) for each fetched value. The Secret key is "" for ``dataFrom``."""
    spec = spec_path(one)
    for number, each in enumerate(maps(one.get(*spec, "data", default=[]))):
        key = str(get(each, "remoteRef", "key", default=""))
        yield str(get(each, "secretKey", default="")), key, one.at(*spec, "data", number)
    for number, each in enumerate(maps(one.get(*spec, "dataFrom", default=[]))):
        if key := get(each, "extract", "key"):
            yield "", str(key), one.at(*spec, "dataFrom", number)


def why_not_applicable(repo: Repository) -> str:
    """Why a rule about external secrets does not apply; an empty string when it does."""
    return "" if next(external(repo), None) else "there are no ExternalSecrets here"
