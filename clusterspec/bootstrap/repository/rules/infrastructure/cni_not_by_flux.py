"""Repository rule: Flux does not manage the CNI.

Flux's own pods need the CNI, so Terraform installs it first, in layer 01.
"""

from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import apply_order, known_charts
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository

CNI_CHARTS = {
    "antrea",
    "calico",
    "canal",
    "cilium",
    "flannel",
    "kube-ovn",
    "kube-router",
    "tigera-operator",
    "weave-net",
}
"""Charts that install a CNI."""
PROGRAMS = {
    "calico-node",
    "cilium",
    "cilium-operator",
    "kube-flannel",
    "kube-flannel-ds",
    "kube-router",
    "weave-net",
}
"""Names of CNI workloads, for installations without a chart."""
SATISFIES = "the CNI installed by Terraform layer 01 instead of Flux"


def check(repo: Repository) -> Iterator[Violation]:
    """Report CNI releases and workloads that Flux applies."""
    for cluster in repo.clusters:
        for release in repo.releases_in(cluster):
            if (chart := known_charts.name_of(release)) in CNI_CHARTS:
                message = f"Flux installs the chart {chart}"
                yield Violation(release.object.at("spec"), str(release), message, SATISFIES)
        for workload in cluster.kinds("DaemonSet", "Deployment"):
            if workload.name in PROGRAMS:
                yield Violation(
                    workload.at("metadata", "name"),
                    str(workload),
                    "Flux applies a CNI's own workload",
                    SATISFIES,
                )


DECISION = Decision(
    slug="cni-not-by-flux",
    optional=True,
    of_flux=True,  # Checks only objects that Flux applies.
    signs="|".join(sorted(CNI_CHARTS | PROGRAMS)),
    incident="flux-manages-cni",
    applies=apply_order.why_not_applicable,
    check=check,
)
