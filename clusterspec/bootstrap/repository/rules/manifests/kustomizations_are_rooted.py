"""Repository rule: every Flux Kustomization is reachable from a cluster's root Kustomization.

A reachable Kustomization is called "rooted". Files that the owner has deliberately disabled ("parked") are exempt.
"""

from collections.abc import Iterator
from pathlib import PurePosixPath

from clusterspec.bootstrap.repository.analysis import apply_order, parked
from clusterspec.bootstrap.repository.decision import FLUX_API_PATTERN, Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.reading.flux import FluxKustomization
from clusterspec.bootstrap.repository.reading.paths import NOT_APPLIED_PATH
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation, UnreadFile


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report Flux Kustomizations that no cluster applies."""
    for kustomization in repo.kustomizations:
        # A Kustomization without a sourceRef is a patch.
        if (
            kustomization.rooted
            or kustomization.source is None
            or NOT_APPLIED_PATH.search(kustomization.object.file)
        ):
            continue
        if parked.is_parked(repo, kustomization.object.file):
            continue
        if folder := _find_unrooted_cluster(repo, kustomization):
            reason = f"cannot determine what applies {folder}, which is next to a cluster folder"
            yield Undetermined(FileLocation(folder), f"cluster {folder}", reason)
        elif unread := next((candidate for candidate in repo.unread if _may_include(candidate)), None):
            reason = f"cannot determine whether the unread input at {unread.place.file} includes it"
            yield Undetermined(
                kustomization.object.at("metadata", "name"),
                str(kustomization),
                reason,
                cause=unread.place.file,
            )
        else:
            yield Violation(
                kustomization.object.at("metadata", "name"),
                str(kustomization),
                "no applied Kustomization includes this file",
                "this file listed in the resources of an applied kustomization, or deleted",
                cause=kustomization.object.file,
                habit="unlisted",
            )


def _may_include(unread: UnreadFile) -> bool:
    """Whether an input that Flux applies, but that could not be rendered here, may include a Flux Kustomization."""
    return (
        bool(unread.renderer)
        and not unread.elsewhere
        and (unread.text is None or FLUX_API_PATTERN in unread.text)
    )


def _find_unrooted_cluster(repo: Repository, kustomization: FluxKustomization) -> str:
    """Return the Kustomization's cluster folder if that cluster's root is not in the repository, else ""."""
    roots = [PurePosixPath(cluster.root.path) for cluster in repo.clusters if cluster.root.path]
    file = PurePosixPath(kustomization.object.file)
    for root in roots:
        is_sibling = root.parent != PurePosixPath() and file.is_relative_to(root.parent)
        if is_sibling and not file.is_relative_to(root):
            folder = str(PurePosixPath(*file.parts[: len(root.parts)]))
            if not any(obj.file.startswith(f"{folder}/") for obj in repo.objects):
                return folder
    return ""


DECISION = Decision(
    slug="kustomizations-are-rooted",
    of_flux=True,  # Checks only objects that Flux applies.
    signs="kustomize.toolkit",
    incident="orphan-kustomization",
    applies=apply_order.why_not_applicable,
    check=check,
)
