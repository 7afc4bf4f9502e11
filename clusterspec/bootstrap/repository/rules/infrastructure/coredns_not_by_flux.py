"""Repository rule: Flux does not manage CoreDNS."""

from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import apply_order, known_charts
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository

KINDS = ("ConfigMap", "DaemonSet", "Deployment", "Service")
SATISFIES = "CoreDNS managed by Talos, with any customisation in the machine configuration"


def check(repo: Repository) -> Iterator[Violation]:
    """Report CoreDNS objects and releases that Flux applies to kube-system."""
    for cluster in repo.clusters:
        for obj in cluster.kinds(*KINDS):
            if obj.namespace == "kube-system" and obj.name in {"coredns", "kube-dns"}:
                yield Violation(
                    obj.at("metadata", "name"), str(obj), "both Flux and Talos manage it", SATISFIES
                )
        for release in repo.releases_in(cluster):
            if known_charts.name_of(release) == "coredns" and release.namespace == "kube-system":
                message = "Flux installs the chart coredns"
                yield Violation(release.object.at("spec"), str(release), message, SATISFIES)


DECISION = Decision(
    slug="coredns-not-by-flux",
    optional=True,
    of_flux=True,  # Checks only objects that Flux applies.
    signs="coredns|kube-dns",
    incident="coredns-two-masters",
    applies=apply_order.why_not_applicable,
    check=check,
)
