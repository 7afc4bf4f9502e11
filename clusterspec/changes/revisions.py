"""The revisions that Flux and Argo CD have applied, and which of their objects applies which."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import zip_longest

from clusterspec.changes.model import Revision
from clusterspec.findings.ref import Ref
from clusterspec.health.gitops import appliers as gitops
from clusterspec.health.snapshot import Snapshot, kind_of, ref_of
from clusterspec.health.snapshots import free_text
from clusterspec.probes.jsonobjects import JsonObject, table, tables

# main@sha1:0a1b…, before Flux 2.0 main/0a1b…; an OCI artifact's sha256:… is no commit.
_COMMIT = re.compile(r"(?:(?:.*@)?sha1:|[^:]*/)?([0-9a-f]{40})")
_LOGIN = re.compile(r"(?<=://)[^/]*@")


def commit_of(revision: str) -> str:
    """Return the commit in a revision as Flux or Argo CD writes it; "" if it has none."""
    found = _COMMIT.fullmatch(revision)
    return found[1] if found else ""


def is_application(item: JsonObject) -> bool:
    """Whether an object is an Application of Argo CD."""
    return item.get("kind") == "Application" and str(item.get("apiVersion")).startswith("argoproj.io/")


def of_objects(items: Sequence[JsonObject]) -> tuple[Revision, ...]:
    """Return the revisions of all Kustomizations and Applications among these objects."""
    sources = {
        ref_of(item): item for item in items if str(item.get("apiVersion")).startswith("source.toolkit.")
    }
    found: list[Revision] = []
    for item in items:
        if is_application(item):
            found += _of_application(item)
        elif kind_of(item["kind"], item.get("apiVersion")) == "Kustomization":
            found.append(_of_kustomization(item, sources))
    return tuple(sorted(found, key=lambda revision: revision.applier))


def source_of(kustomization: JsonObject) -> Ref:
    """Return the repository or artifact that a Kustomization applies."""
    named = table(kustomization, "spec", "sourceRef")
    namespace = named.get("namespace") or table(kustomization, "metadata").get("namespace") or ""
    return Ref(str(named.get("kind")), str(namespace), str(named.get("name")))


def without_login(url: object) -> str:
    """Return the address of a repository without the password that it may have."""
    return _LOGIN.sub("", free_text.of_field(str(url or ""))).partition("?")[0].partition("#")[0]


def _of_kustomization(item: JsonObject, sources: Mapping[Ref, JsonObject]) -> Revision:
    ref, spec, status = ref_of(item), table(item, "spec"), table(item, "status")
    applied, attempted = status.get("lastAppliedRevision"), status.get("lastAttemptedRevision")
    # An OCI artifact says from which commit it was built, but only once it is applied.
    if origin := commit_of(str(status.get("lastAppliedOriginRevision"))):
        applied, attempted = origin, origin if attempted == applied else attempted
    url = table(sources.get(source_of(item)), "spec").get("url")
    return _revision(ref, applied, attempted, url, spec.get("path"))


def _of_application(item: JsonObject) -> Iterator[Revision]:
    """``status.sync`` has what the cluster was compared with, which is applied only if nothing differs."""
    spec, status = table(item, "spec"), table(item, "status")
    sync, last_operation = table(status, "sync"), table(status, "operationState", "syncResult")
    is_synced = sync.get("status") == "Synced"
    succeeded = sync if is_synced else next(reversed(tables(status.get("history"))), {})
    sources = tables(spec.get("sources")) or [table(spec, "source")]
    every = zip_longest(sources, _listed(succeeded), _listed(sync if is_synced else last_operation))
    for source, applied, attempted in every:
        if source is not None:
            yield _revision(ref_of(item), applied, attempted, source.get("repoURL"), source.get("path"))


def _listed(holder: JsonObject) -> list[object]:
    return list(holder.get("revisions") or [holder.get("revision")])


def _revision(applier: Ref, applied: object, attempted: object, url: object, path: object) -> Revision:
    succeeded, tried = (
        commit_of(word) or free_text.without_assigned(word)
        for word in (str(applied or ""), str(attempted or applied or ""))
    )
    address = without_login(url)
    return Revision(
        applier, succeeded, tried, "" if address.startswith("[redacted") else address, str(path or "")
    )


def appliers(snapshot: Snapshot) -> dict[Ref, Ref]:
    """Return for each object the Kustomization, HelmRelease or Application that applies it."""
    found = {
        applied: application
        for application, item in snapshot.objects.items()
        if is_application(item)
        for applied in gitops.applied(snapshot, application, item)
    }
    for ref, item in snapshot.objects.items():
        # Controllers copy labels to the objects that they make.
        if (
            (applier := gitops.applier(item))
            and applier != ref
            and not item["metadata"].get("ownerReferences")
        ):
            found[ref] = applier
    return found
