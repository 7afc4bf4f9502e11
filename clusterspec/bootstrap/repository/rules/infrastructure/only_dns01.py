"""Repository rule: ACME issuers use DNS-01 only."""

from collections.abc import Iterator

from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import RenderedObject
from clusterspec.core.jsonobjects import filter_mappings, walk_values

SATISFIES = "a dns01 solver"
ISSUERS = {"ClusterIssuer", "Issuer"}


def check(repo: Repository) -> Iterator[Violation]:
    """Report http01 solvers in issuers and Helm values, and ACME issuers without a solver."""
    for issuer in _find_acme_issuers(repo):
        solvers = filter_mappings(issuer.get("spec", "acme", "solvers", default=[]))
        for number, solver in enumerate(solvers):
            if "http01" in solver:
                place = issuer.at("spec", "acme", "solvers", number, "http01")
                yield Violation(place, str(issuer), "it uses an http01 solver", SATISFIES)
        if not any("dns01" in entry or "http01" in entry for entry in solvers):
            yield Violation(issuer.at("spec", "acme"), str(issuer), "it has no usable solver", SATISFIES)
    for release in repo.releases:
        for path, value in walk_values(release.values):
            if path and path[-1] == "http01" and isinstance(value, dict) and "solvers" in path:
                place = release.at(*path)
                yield Violation(place, str(release), "its values configure an http01 solver", SATISFIES)


def _find_acme_issuers(repo: Repository) -> Iterator[RenderedObject]:
    objects = {obj.at(): obj for obj in (*repo.objects, *repo.written)}.values()
    return (
        obj
        for obj in objects
        if obj.kind in ISSUERS and obj.group == "cert-manager.io" and obj.get("spec", "acme", "server")
    )


DECISION = Decision(
    slug="only-dns01",
    optional=True,
    signs=r"(?i)http01|acme",
    incident="http01-unreachable",
    applies=lambda repo: "" if next(_find_acme_issuers(repo), None) else "no ACME issuer is configured here",
    check=check,
)
