"""One setting selects the ACME environment."""

from __future__ import annotations

import re
from collections.abc import Iterator

from clusterspec.repository.decision import Decision, Violation
from clusterspec.repository.reading.flux import Cluster
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _issuers
from clusterspec.repository.values import Object

CHOICE = re.compile(r"(?:^|/)(staging|production|prod)/?$")
SATISFIES = "a single setting that selects the ACME environment for both issuers and trust bundles"


def check(repo: Repository) -> Iterator[Violation]:
    """Report clusters that mix staging and production certificates, or select the environment in several places."""
    for cluster in repo.clusters:
        yield from _mixed(repo, cluster)
        yield from _choices(cluster)


def _mixed(repo: Repository, cluster: Cluster) -> Iterator[Violation]:
    known = _issuers.issuers(cluster)
    asked: dict[str, list[tuple[_issuers.Request, Object]]] = {}
    for request in _issuers.requests(repo, cluster):
        if (issuer := known.get(request.key)) and (environment := _issuers.environment(issuer)):
            asked.setdefault(environment, []).append((request, issuer))
    if len(asked) > 1:
        fewer = min(asked, key=lambda each: len(asked[each]))
        other = next(each for each in asked if each != fewer)
        for request, issuer in asked[fewer]:
            found = (
                f"its certificate is from {issuer} ({fewer}), and {len(asked[other])} others are from {other}"
            )
            yield Violation(request.place, request.by, found, SATISFIES)


def _choices(cluster: Cluster) -> Iterator[Violation]:
    """Report each additional Kustomization whose path selects an environment for issuers or trust bundles."""
    first: tuple[str, str] | None = None
    for one in cluster.kustomizations:
        found = CHOICE.search(one.path or "")
        if found and one.path != cluster.root.path and _is_of_acme(cluster, "/".join(one.key)):
            chosen = "production" if found[1] == "prod" else found[1]
            if first:
                said = f"it chooses {chosen}, and {first[0]} has chosen {first[1]}"
                yield Violation(one.object.at("spec", "path"), str(one), said, SATISFIES)
            first = first or (str(one), chosen)


def _is_of_acme(cluster: Cluster, renderer: str) -> bool:
    return any(
        (each.kind in {"ClusterIssuer", "Issuer"} and bool(_issuers.environment(each)))
        or each.kind == "Bundle"
        for each in cluster.objects
        if each.renderer == renderer
    )


DECISION = Decision(
    slug="one-acme-switch",
    optional=True,
    signs=r"(?i)issuer",
    incident="profile-mixed",
    applies=lambda repo: (
        _issuers.why_not_applicable(repo)
        or (
            ""
            if any(
                _issuers.environment(issuer) for cluster in repo.clusters for issuer in _issuers.issuers(cluster).values()
            )
            else "this repository deploys no ACME issuer"
        )
    ),
    check=check,
)
