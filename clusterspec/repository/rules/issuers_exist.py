"""Every referenced Issuer exists."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.repository.repository import Repository
from clusterspec.repository.rule import Finding, Rule, Unsure
from clusterspec.repository.rules import _issuers
from clusterspec.repository.values import walk


def check(repo: Repository) -> Iterator[Finding | Unsure]:
    """Certificates, annotations and values that name an issuer which no manifest of the cluster defines."""
    for cluster in repo.clusters:
        known = _issuers.issuers(cluster)
        names = ", ".join(sorted({str(each) for each in known.values()})) or "none"
        for request in _issuers.requests(repo, cluster):
            if "${" in request.name:
                yield Unsure(request.place, request.by, f"which issuer {request.name} will be")
            elif request.key in known:
                continue
            elif maker := _maker(repo, request.name):
                why = f"whether {maker} makes the {request.kind} {request.name}"
                yield Unsure(request.place, request.by, why)
            else:
                said = f"it asks {request.kind} {request.name}, and there is {names}"
                yield Finding(
                    request.place, request.by, said, "the name and kind of an issuer that is defined"
                )


def _maker(repo: Repository, name: str) -> str:
    """A release whose values speak of an issuer of this name: its chart may make it. "" if there is none."""
    for release in repo.releases:
        for path, value in walk(release.values):
            if value == name and any("issuers" in str(each).lower() for each in path):
                return str(release)
    return ""


RULE = Rule(
    slug="issuers-exist",
    incident="issuer-missing",
    applies=_issuers.none,
    check=check,
)
