"""Repository rule: every referenced cert-manager Issuer or ClusterIssuer exists."""

from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import issuer_references, parked, unseen
from clusterspec.bootstrap.repository.analysis.words import PLACEHOLDER
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import RenderedObject
from clusterspec.core.jsonobjects import walk_values


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report Certificates, annotations and Helm values that refer to an undefined issuer."""
    for objects, releases in _group_by_cluster(repo):
        defined_issuers = issuer_references.index_issuers(objects)
        names = ", ".join(sorted({str(issuer) for issuer in defined_issuers.values()})) or "none"
        # A manifest without a namespace gets one when it is applied.
        kinds_and_names = {(kind, name) for kind, _, name in defined_issuers}
        for reference in issuer_references.find_issuer_references(objects, releases):
            cause = f"{reference.kind} {reference.name}"
            if reference.key in defined_issuers or (reference.kind, "", reference.name) in defined_issuers:
                continue
            if repo.is_provided(f"{reference.kind} {'/'.join(filter(None, reference.key[1:]))}"):
                continue
            if not reference.namespace and (reference.kind, reference.name) in kinds_and_names:
                continue
            if PLACEHOLDER.search(reference.name) or any("${" in name for _, name in kinds_and_names):
                yield Undetermined(
                    reference.place,
                    reference.by,
                    f"cannot determine which issuer {reference.name} resolves to",
                    cause,
                )
            elif creating_release := _find_creating_release(repo, reference.name):
                yield Undetermined(
                    reference.place,
                    reference.by,
                    f"cannot determine whether {creating_release} creates the {cause}",
                    cause,
                )
            else:
                message = f"it refers to {cause}, which is not defined; defined issuers: {names}"
                expected = "the name and kind of an issuer that is defined"
                violation = Violation(reference.place, reference.by, message, expected, cause=cause)
                yield unseen.unless_source_unread(repo, violation, reference.kind, reference.name)


def _group_by_cluster(
    repo: Repository,
) -> Iterator[tuple[tuple[RenderedObject, ...], tuple[HelmRelease, ...]]]:
    """Yield the objects and releases of each cluster. Assume one cluster if the Flux roots are missing or guessed."""
    if not repo.clusters or any(candidate.guessed for candidate in repo.clusters):
        yield (*repo.objects, *repo.charted), repo.releases
        return
    for cluster in repo.clusters:
        releases = tuple(repo.releases_in(cluster))
        yield (*cluster.objects, *(obj for release in releases for obj in release.rendered or ())), releases


def _skip_reason(repo: Repository) -> str:
    issuers = issuer_references.index_issuers((*repo.objects, *repo.charted))
    return "" if issuers else "this repository deploys no cert-manager issuer"


def _find_creating_release(repo: Repository, name: str) -> str:
    """Return a release whose values mention an issuer with this name, and so may create it. Otherwise ""."""
    for release in repo.releases:
        for path, value in walk_values(release.values):
            if value == name and any("issuers" in str(key).lower() for key in path):
                return str(release)
    return ""


DECISION = Decision(
    slug="issuers-exist",
    signs=r"issuerRef|cert-manager\.io/(?:cluster-)?issuer",
    incident="issuer-missing",
    applies=_skip_reason,
    check=parked.downgrade_unapplied(check),  # Findings in files that are not deployed count as minor.
)
