"""Every referenced cert-manager Issuer or ClusterIssuer exists."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.repository.decision import Decision, Unsure, Violation
from clusterspec.repository.reading.helm import HelmRelease
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _issuers, _parked, _unseen
from clusterspec.repository.rules._words import PLACEHOLDER
from clusterspec.repository.values import Object, walk


def check(repo: Repository) -> Iterator[Violation | Unsure]:
    """Report Certificates, annotations and Helm values that refer to an undefined issuer."""
    for objects, releases in _group_by_cluster(repo):
        known = _issuers.index_issuers(objects)
        names = ", ".join(sorted({str(issuer) for issuer in known.values()})) or "none"
        # A manifest without a namespace gets one when it is applied.
        anywhere = {(kind, name) for kind, _, name in known}
        for request in _issuers.find_issuer_references(objects, releases):
            cause = f"{request.kind} {request.name}"
            if request.key in known or (request.kind, "", request.name) in known:
                continue
            if repo.is_provided(f"{request.kind} {'/'.join(filter(None, request.key[1:]))}"):
                continue
            if not request.namespace and (request.kind, request.name) in anywhere:
                continue
            if PLACEHOLDER.search(request.name) or any("${" in name for _, name in anywhere):
                yield Unsure(
                    request.place,
                    request.by,
                    f"cannot determine which issuer {request.name} resolves to",
                    cause,
                )
            elif maker := _find_creating_release(repo, request.name):
                yield Unsure(
                    request.place, request.by, f"cannot determine whether {maker} creates the {cause}", cause
                )
            else:
                message = f"it refers to {cause}, which is not defined; defined issuers: {names}"
                expected = "the name and kind of an issuer that is defined"
                violation = Violation(request.place, request.by, message, expected, cause=cause)
                yield _unseen.unless_source_unread(repo, violation, request.kind, request.name)


def _group_by_cluster(repo: Repository) -> Iterator[tuple[tuple[Object, ...], tuple[HelmRelease, ...]]]:
    """Yield the objects and releases of each cluster. Assume one cluster if the Flux roots are missing or guessed."""
    if not repo.clusters or any(candidate.guessed for candidate in repo.clusters):
        yield (*repo.objects, *repo.charted), repo.releases
        return
    for cluster in repo.clusters:
        releases = tuple(repo.releases_in(cluster))
        yield (*cluster.objects, *(obj for release in releases for obj in release.rendered or ())), releases


def _skip_reason(repo: Repository) -> str:
    issuers = _issuers.index_issuers((*repo.objects, *repo.charted))
    return "" if issuers else "this repository deploys no cert-manager issuer"


def _find_creating_release(repo: Repository, name: str) -> str:
    """Return a release whose values mention an issuer with this name, and so may create it. Otherwise ""."""
    for release in repo.releases:
        for path, value in walk(release.values):
            if value == name and any("issuers" in str(key).lower() for key in path):
                return str(release)
    return ""


DECISION = Decision(
    slug="issuers-exist",
    signs=r"issuerRef|cert-manager\.io/(?:cluster-)?issuer",
    incident="issuer-missing",
    applies=_skip_reason,
    check=_parked.only_applied(check),
)
