"""Repository rule: every object is applied by only one Flux Kustomization, and not also by Helm."""

from collections import defaultdict
from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import apply_order
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.reading.flux import Cluster
from clusterspec.bootstrap.repository.reading.paths import is_within
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import RenderedObject

SHARED_SSA_POLICIES = {"IfNotPresent", "Ignore", "Merge"}
"""Values of ``kustomize.toolkit.fluxcd.io/ssa`` with which Flux does not overwrite another owner."""


def check(repo: Repository) -> Iterator[Violation]:
    """Report objects that several Kustomizations of a cluster apply, once for each additional owner.

    A HelmRelease of a chart in the repository is an owner too, but only if the rule is enabled by name: the precision
    of the default rules was measured without it.
    """
    for cluster in repo.clusters:
        owners: dict[tuple[str, str, str, str], list[RenderedObject]] = defaultdict(list)
        for obj in cluster.objects:
            if not _is_shared(obj) and "${" not in obj.namespace + obj.name:
                owners[obj.key].append(obj)
        for duplicates in owners.values():
            first = duplicates[0]
            other_owners = {obj.renderer: obj for obj in duplicates if obj.renderer != first.renderer}
            for other in other_owners.values():
                yield Violation(
                    other.at("metadata", "name"),
                    str(other),
                    f"Kustomization {other.renderer} owns it, and so does {first.renderer} ({first.at()})",
                    "the object in one Kustomization only, with the other depending on it",
                    cause=_build_grouping_key(cluster, first.renderer, other.renderer),
                    habit="owners",
                )
        for release in repo.releases_in(cluster):
            for obj in release.rendered or ():
                # Helm creates and deletes a hook, but does not own it.
                is_hook = obj.get("metadata", "annotations", "helm.sh/hook")
                if not is_hook and (applied := owners.get(obj.key)):
                    yield Violation(
                        applied[0].at("metadata", "name"),
                        str(applied[0]),
                        f"Kustomization {applied[0].renderer} owns it, and so does {release} ({obj.at()})",
                        "the object in either the chart or the Kustomization",
                        aspect="helm",
                        cause=str(release),
                        minor=True,
                    )


def _build_grouping_key(cluster: Cluster, *renderers: str) -> str:
    """Return the key that groups the conflicts between two Kustomizations in the report.

    If one Kustomization's folder contains the other's, the key is the outer one's name. Otherwise it is both names.
    """
    paths = {"/".join(key): kustomization.path for key, kustomization in cluster.by_key.items()}
    outer, inner = sorted(renderers, key=lambda renderer: len(paths.get(renderer) or ""))
    outer_path, inner_path = paths.get(outer), paths.get(inner)
    if outer_path is not None and inner_path is not None and is_within(inner_path, outer_path):
        return outer
    return f"{outer} {inner}"


def _is_shared(obj: RenderedObject) -> bool:
    return obj.get("metadata", "annotations", "kustomize.toolkit.fluxcd.io/ssa", default="") in tuple(
        SHARED_SSA_POLICIES
    )


DECISION = Decision(
    slug="one-owner",
    of_flux=True,  # Checks only objects that Flux applies.
    incident="duplicate-owner-war",
    applies=apply_order.why_not_applicable,
    check=check,
)
