"""Read the stores, generators and remote keys that ExternalSecrets refer to."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject, get
from clusterspec.core.jsonobjects import filter_mappings

GROUP = "external-secrets.io"
KINDS = {"ClusterExternalSecret", "ExternalSecret", "PushSecret"}


@dataclass(frozen=True, slots=True)
class SourceReference:
    """A reference from an external secret to a store or a generator.

    ``owner`` is the external secret, and ``place`` is the file and line of the reference.
    """

    owner: RenderedObject
    kind: str
    name: str
    place: FileLocation


def list_external_secrets(repo: Repository) -> Iterator[RenderedObject]:
    """Yield the deployed external secrets, or all external secrets if the repository defines no cluster."""
    objects = (*repo.objects, *repo.charted)
    return (obj for obj in objects if obj.kind in KINDS and obj.group == GROUP)


def spec_path(obj: RenderedObject) -> tuple[str, ...]:
    """Return the field path of the ExternalSecret spec within an object."""
    return ("spec", "externalSecretSpec") if obj.kind == "ClusterExternalSecret" else ("spec",)


def list_store_refs(obj: RenderedObject) -> Iterator[SourceReference]:
    """Yield an external secret's references to stores."""
    spec = spec_path(obj)
    yield from _read_store_reference(obj, (*spec, "secretStoreRef"))
    for number, _ in enumerate(filter_mappings(obj.get("spec", "secretStoreRefs", default=[]))):
        yield from _read_store_reference(obj, ("spec", "secretStoreRefs", number))
    for key in ("data", "dataFrom"):
        for number, _ in enumerate(filter_mappings(obj.get(*spec, key, default=[]))):
            yield from _read_store_reference(obj, (*spec, key, number, "sourceRef", "storeRef"))


def _read_store_reference(obj: RenderedObject, path: tuple[str | int, ...]) -> Iterator[SourceReference]:
    reference: dict[str, Any] = obj.get(*path, default={})
    if name := reference.get("name"):
        yield SourceReference(obj, str(reference.get("kind") or "SecretStore"), str(name), obj.at(*path))


def list_generator_refs(obj: RenderedObject) -> Iterator[SourceReference]:
    """Yield an external secret's references to generators."""
    spec = spec_path(obj)
    for number, entry in enumerate(filter_mappings(obj.get(*spec, "dataFrom", default=[]))):
        path = (*spec, "dataFrom", number, "sourceRef", "generatorRef")
        if reference := get(entry, "sourceRef", "generatorRef"):
            yield SourceReference(
                obj, str(get(reference, "kind")), str(get(reference, "name")), obj.at(*path)
            )


def list_remote_keys(obj: RenderedObject) -> Iterator[tuple[str, str, FileLocation]]:
    """Yield (Secret key, remote key, location) for each fetched value. The Secret key is "" for ``dataFrom``."""
    spec = spec_path(obj)
    for number, entry in enumerate(filter_mappings(obj.get(*spec, "data", default=[]))):
        key = str(get(entry, "remoteRef", "key", default=""))
        yield str(get(entry, "secretKey", default="")), key, obj.at(*spec, "data", number)
    for number, entry in enumerate(filter_mappings(obj.get(*spec, "dataFrom", default=[]))):
        if key := get(entry, "extract", "key"):
            yield "", str(key), obj.at(*spec, "dataFrom", number)


def why_not_applicable(repo: Repository) -> str:
    """Why a rule about external secrets does not apply; an empty string when it does."""
    return "" if next(list_external_secrets(repo), None) else "this repository has no ExternalSecrets"
