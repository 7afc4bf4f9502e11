"""Collect the objects that Flux, Argo CD and local charts apply to each cluster."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from clusterspec.repository.reading.helm import HelmRelease
from clusterspec.repository.reading.paths import NOT_APPLIED, folder_of
from clusterspec.repository.repository import Repository
from clusterspec.repository.values import Object, get, maps


@dataclass(frozen=True, slots=True)
class Applied:
    """The objects and releases of one cluster. ``name`` is its root folder, or "" if clusters are not distinct."""

    name: str
    objects: tuple[Object, ...]
    releases: tuple[HelmRelease, ...]


def by_cluster(repo: Repository) -> Iterator[Applied]:
    """Yield the objects and releases of each cluster. Argo CD objects count for every cluster."""
    if len(repo.clusters) <= 1 or any(cluster.guessed for cluster in repo.clusters):
        objects = (one for one in (*repo.objects, *repo.charted) if not is_left_out(repo, one))
        yield Applied("", tuple(objects), repo.releases)
        return
    for cluster in repo.clusters:
        foreign = {id(one) for other in repo.clusters if other is not cluster for one in other.objects}
        releases = tuple(release for release in repo.releases if id(release.object) not in foreign)
        charted = (one for release in releases for one in release.rendered or ())
        yield Applied(
            cluster.name, (*(one for one in repo.objects if id(one) not in foreign), *charted), releases
        )


def managed(repo: Repository) -> list[Object]:
    """Return the objects that Flux or Argo CD is known to apply. Without Flux, ``repo.objects`` has all objects."""

    def collect_objects() -> list[Object]:
        if repo.clusters:
            return [*repo.objects, *repo.charted]
        charted = (one for synced in repo.synced if synced.release for one in synced.release.rendered or ())
        return [*(one for synced in repo.synced for one in synced.objects), *charted]

    return repo.once("managed", collect_objects)


def is_left_out(repo: Repository, one: Object) -> bool:
    """Whether an object is in an applied folder but is not listed in the kustomization.

    Unencrypted Secrets are exempt: they are templates, or are applied manually.
    """
    files = repo.once("managed files", lambda: {applied.file for applied in managed(repo)})
    folders = repo.once("managed folders", lambda: set(map(folder_of, files)))
    is_plain_secret = one.kind == "Secret" and "sops" not in one.body
    is_beside = one.file not in files and folder_of(one.file) in folders and not one.template
    return is_beside and not is_plain_secret and not NOT_APPLIED.search(one.file)


def written_secret(one: Object) -> tuple[str, frozenset[str] | None] | None:
    """Return the name of the Secret that an object is or creates, and its keys if all are known."""
    if (one.group, one.kind) == ("", "Secret"):
        # A controller fills one that is empty, or that asks for a token or a copy.
        is_filled = "service-account" in str(one.get("type")) or _has_foreign_annotation(one)
        keys = frozenset({*one.get("data", default={}), *one.get("stringData", default={})})
        return one.name, None if is_filled else keys or None
    if one.kind == "SealedSecret":
        keys = frozenset(
            {*one.get("spec", "encryptedData", default={}), *one.get("spec", "template", "data", default={})}
        )
        return one.name, None if _has_foreign_annotation(one) else keys or None
    if (one.group, one.kind) == ("external-secrets.io", "ExternalSecret"):
        return str(one.get("spec", "target", "name") or one.name), _external_keys(one)
    if (one.group, one.kind) == ("cert-manager.io", "Certificate"):
        return str(one.get("spec", "secretName")), None
    if one.kind == "OnePasswordItem":
        return one.name, None
    return None


def _has_foreign_annotation(one: Object) -> bool:
    """Whether an annotation may make a controller add keys. Annotations of deployment tools do not."""
    harmless = ("argocd.argoproj.io/", "kustomize.", "reloader.", "sealedsecrets.bitnami.com/cluster-wide")
    return any(not key.startswith(harmless) for key in one.get("metadata", "annotations", default={}))


def _external_keys(one: Object) -> frozenset[str] | None:
    target = one.get("spec", "target", default={})
    template = get(target, "template", default={})
    if template.get("templateFrom") or target.get("creationPolicy") in ("Merge", "None"):
        return None
    keys = set(get(template, "data", default={}))
    if not keys or template.get("mergePolicy") == "Merge":
        if one.get("spec", "dataFrom"):
            return None
        keys |= {str(entry.get("secretKey")) for entry in maps(one.get("spec", "data"))}
    return None if any("{{" in key or "${" in key for key in keys) else frozenset(keys) or None
