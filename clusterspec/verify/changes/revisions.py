"""Reads the revisions that Flux and Argo CD applied, and finds each object's GitOps owner.

The revisions are saved with each run, so that a change in the cluster can be traced to a range of commits.
"""

import posixpath
import re
from collections.abc import Iterator, Mapping, Sequence

from clusterspec.check.health.gitops import appliers as gitops
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.snapshots import free_text
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.kube import argocd, flux
from clusterspec.core.kube.flux_artifacts import GENERATOR_KIND, Derived, Generator, Operation
from clusterspec.core.kube.gitops import commit_of
from clusterspec.core.kube.objects import qualify_kind, ref_of
from clusterspec.verify.changes.model import Revision

_URL_CREDENTIALS = re.compile(r"(?<=://)[^/]*@")


def list_revisions(items: Sequence[JsonObject]) -> tuple[Revision, ...]:
    """Return the revisions of all Kustomizations and Applications among these objects."""
    sources = {ref_of(item): item for item in items if flux.is_source(item) or item["kind"] == GENERATOR_KIND}
    revisions: list[Revision] = []
    for item in items:
        if argocd.is_application(item):
            revisions += _read_application_revisions(item)
        elif qualify_kind(item["kind"], item.get("apiVersion")) == "Kustomization":
            revisions.append(_read_kustomization_revision(item, sources))
    return tuple(sorted(revisions, key=lambda revision: revision.applier))


def strip_credentials(url: object) -> str:
    """Return a repository URL without credentials."""
    address = _URL_CREDENTIALS.sub("", free_text.redact_field(str(url or "")))
    return address.partition("?")[0].partition("#")[0]


def _read_kustomization_revision(item: JsonObject, sources: Mapping[Ref, JsonObject]) -> Revision:
    """Return a Kustomization's applied and attempted revisions, as Git commits where possible.

    The source may be an artifact that a Flux ArtifactGenerator (`source.maker`) assembles by copying files. If all
    files come from one repository, the URL and directory of that repository are returned.
    """
    kustomization = flux.Kustomization(item)
    source = Derived(sources.get(kustomization.source, {}))
    # If the path is missing, Flux fails before it records the attempted revision.
    lacks_artifact = kustomization.ready.get("reason") == "ArtifactFailed"
    failed_before_attempt = lacks_artifact and not kustomization.is_overtaken(source)
    last_attempt = (failed_before_attempt and source.revision) or kustomization.attempted
    applied, attempted = kustomization.applied, last_attempt
    # Flux reports the commit from which an OCI artifact was built only after applying the artifact.
    if origin := commit_of(kustomization.applied_origin):
        attempted = origin if attempted == applied else attempted
        applied = origin
    generator = Generator(sources.get(source.maker, {}) if source.maker.kind == GENERATOR_KIND else {})
    copies = [*generator.operations(source)]
    if len({copy.source for copy in copies}) != 1:
        return _build_revision(ref_of(item), applied, attempted, source.url, kustomization.path)
    # A generated artifact's revision is a content digest, so use the commit it was last built from.
    repository = flux.Source(sources.get(copies[0].source, {}))
    if commit_of(repository.origin) and generator.has_generated(source, sources):
        applied = repository.origin if kustomization.applied == source.revision else applied
        attempted = repository.origin if last_attempt == source.revision else attempted
    return _build_revision(
        ref_of(item), applied, attempted, repository.url, _find_source_folder(copies, kustomization.path)
    )


def _find_source_folder(copies: Sequence[Operation], path: str) -> str:
    """Map an artifact path to its repository directory; "." if that is ambiguous."""
    copy = copies[0]
    folder = copy.pattern.removesuffix("/**")
    relative_path = posixpath.relpath(f"/{path}", f"/{copy.to}")
    is_unambiguous = len(copies) == 1 and folder != copy.pattern and not relative_path.startswith("..")
    return posixpath.normpath(posixpath.join(folder, relative_path)) if is_unambiguous else "."


def _read_application_revisions(item: JsonObject) -> Iterator[Revision]:
    application = argocd.Application(item)
    for applied, attempted in zip(application.applied, application.attempted, strict=True):
        yield _build_revision(ref_of(item), applied.revision, attempted.revision, applied.url, applied.path)


def _build_revision(applier: Ref, applied: str, attempted: str, url: str, path: str) -> Revision:
    succeeded, last_attempt = (
        commit_of(revision) or free_text.redact_assignments(revision)
        for revision in (applied, attempted or applied)
    )
    address = strip_credentials(url)
    return Revision(
        applier, succeeded, last_attempt, "" if address.startswith("[redacted") else address, path
    )


def map_gitops_owners(snapshot: Snapshot) -> dict[Ref, Ref]:
    """Return for each object the Kustomization, HelmRelease or Application that applies it."""
    applier_by_ref = {
        applied: application
        for application, item in snapshot.objects.items()
        if argocd.is_application(item)
        for applied in gitops.list_applied_objects(snapshot, application, item)
    }
    for ref, item in snapshot.objects.items():
        # Skip owned objects: controllers copy labels, including Flux's, to the objects that they create.
        applier = flux.get_flux_owner(item)
        if applier and applier != ref and not item["metadata"].get("ownerReferences"):
            applier_by_ref[ref] = applier
    return applier_by_ref
