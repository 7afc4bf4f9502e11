"""Repository rule: a single setting selects the ACME environment (staging or production) for a cluster."""

import re
from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import issuer_references
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.reading.flux import Cluster
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import RenderedObject

CHOICE = re.compile(r"(?:^|/)(staging|production|prod)/?$")
SATISFIES = "a single setting that selects the ACME environment for both issuers and trust bundles"


def check(repo: Repository) -> Iterator[Violation]:
    """Report clusters that mix staging and production certificates, or select the environment in several places."""
    for cluster in repo.clusters:
        yield from _check_mixed_environments(repo, cluster)
        yield from _check_selections(cluster)


def _check_mixed_environments(repo: Repository, cluster: Cluster) -> Iterator[Violation]:
    issuers = issuer_references.index_cluster_issuers(cluster)
    requests: dict[str, list[tuple[issuer_references.IssuerReference, RenderedObject]]] = {}
    for request in issuer_references.find_references(repo, cluster):
        if (issuer := issuers.get(request.key)) and (
            environment := issuer_references.acme_environment(issuer)
        ):
            requests.setdefault(environment, []).append((request, issuer))
    if len(requests) > 1:
        minority = min(requests, key=lambda name: len(requests[name]))
        majority = next(name for name in requests if name != minority)
        for request, issuer in requests[minority]:
            message = (
                f"its certificate is from {issuer} ({minority}), and {len(requests[majority])} others are "
                f"from {majority}"
            )
            yield Violation(request.place, request.by, message, SATISFIES)


def _check_selections(cluster: Cluster) -> Iterator[Violation]:
    """Report each additional Kustomization whose path selects an environment for issuers or trust bundles."""
    first_selection = ""
    for kustomization in cluster.kustomizations:
        match = CHOICE.search(kustomization.path or "")
        if not match or kustomization.path == cluster.root.path:
            continue
        if not _has_acme_objects(cluster, "/".join(kustomization.key)):
            continue
        environment = "production" if match[1] == "prod" else match[1]
        if first_selection:
            message = f"it selects {environment}, but {first_selection}"
            yield Violation(kustomization.object.at("spec", "path"), str(kustomization), message, SATISFIES)
        else:
            first_selection = f"{kustomization} selects {environment}"


def _has_acme_objects(cluster: Cluster, kustomization_name: str) -> bool:
    return any(
        (obj.kind in {"ClusterIssuer", "Issuer"} and bool(issuer_references.acme_environment(obj)))
        or obj.kind == "Bundle"
        for obj in cluster.objects
        if obj.renderer == kustomization_name
    )


def _skip_reason(repo: Repository) -> str:
    if reason := issuer_references.why_not_applicable(repo):
        return reason
    for cluster in repo.clusters:
        if any(
            map(issuer_references.acme_environment, issuer_references.index_cluster_issuers(cluster).values())
        ):
            return ""
    return "this repository deploys no ACME issuer"


DECISION = Decision(
    slug="one-acme-switch",
    optional=True,
    signs=r"(?i)issuer",
    incident="profile-mixed",
    applies=_skip_reason,
    check=check,
)
