"""Every Kustomization is reachable from the root."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import PurePosixPath

from clusterspec.repository.decision import FLUX, Decision, Unsure, Violation
from clusterspec.repository.reading.flux import FluxKustomization
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _graph, _parked
from clusterspec.repository.rules._words import NOT_APPLIED
from clusterspec.repository.values import Place, Unread


def check(repo: Repository) -> Iterator[Violation | Unsure]:
    """Report Flux Kustomizations that no cluster applies."""
    for one in repo.kustomizations:
        # A Kustomization without a sourceRef is a patch.
        if one.rooted or one.source is None or NOT_APPLIED.search(one.object.file):
            continue
        if _parked.is_parked(repo, one.object.file):
            continue
        if folder := _of_another_cluster(repo, one):
            why = f"what points to {folder}, which lies beside the folder of a cluster"
            yield Unsure(Place(folder), f"cluster {folder}", why)
        elif unread := next((each for each in repo.unread if _may_include(each)), None):
            why = f"whether what is unread at {unread.place.file} includes it"
            yield Unsure(one.object.at("metadata", "name"), str(one), why, cause=unread.place.file)
        else:
            yield Violation(
                one.object.at("metadata", "name"),
                str(one),
                "nothing that is applied includes this file",
                "this file listed in the resources of an applied kustomization, or deleted",
                cause=one.object.file,
                habit="unlisted",
            )


def _may_include(unread: Unread) -> bool:
    """Whether Flux would get to a Kustomization through something that was not rendered."""
    return bool(unread.renderer) and not unread.elsewhere and (unread.text is None or FLUX in unread.text)


def _of_another_cluster(repo: Repository, one: FluxKustomization) -> str:
    """Return the Kustomization's cluster folder if that cluster's root is not in the repository, else ""."""
    known = [PurePosixPath(each.root.path) for each in repo.clusters if each.root.path]
    file = PurePosixPath(one.object.file)
    for root in known:
        beside = root.parent != PurePosixPath() and file.is_relative_to(root.parent)
        if beside and not file.is_relative_to(root):
            folder = str(PurePosixPath(*file.parts[: len(root.parts)]))
            if not any(each.file.startswith(f"{folder}/") for each in repo.objects):
                return folder
    return ""


DECISION = Decision(
    slug="kustomizations-are-rooted",
    of_flux=True,
    signs="kustomize.toolkit",
    incident="orphan-kustomization",
    applies=_graph.no_cluster,
    check=check,
)
