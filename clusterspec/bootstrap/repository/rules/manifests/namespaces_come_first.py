"""Repository rule: Flux applies each Namespace before the objects in it."""

from collections import defaultdict
from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import apply_order, mentions, unseen
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.reading.flux import Cluster
from clusterspec.bootstrap.repository.reading.sources import FLUX_SYSTEM
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.simulation.flux import compute_prerequisites
from clusterspec.bootstrap.repository.simulation.simulation import simulate_cluster
from clusterspec.bootstrap.repository.simulation.steps import Target

_BUILTIN_NAMESPACES = ("default", "kube-node-lease", "kube-public", "kube-system", FLUX_SYSTEM)


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report objects whose namespace is created only by Kustomizations that wait for the object's Kustomization."""
    for cluster in repo.clusters:
        prerequisites = compute_prerequisites(cluster)
        creators = _find_namespace_creators(repo, cluster)
        for obj in cluster.objects:
            owner, namespace = apply_order.parse_renderer_key(obj.renderer), obj.namespace
            if namespace not in creators or namespace in (*_BUILTIN_NAMESPACES, cluster.root.key[0]):
                continue
            # Dependency cycles are reported by another rule.
            if owner in prerequisites.get(owner, ()) or repo.is_provided(f"Namespace {namespace}"):
                continue
            if not all(
                apply_order.waits_for(cluster, prerequisites, creator, owner)
                for creator in creators[namespace]
            ):
                continue
            creator = "/".join(min(creators[namespace]))
            place, cause = obj.at("metadata", "namespace"), f"{obj.renderer} {namespace}"
            if file := next(mentions.find_files_creating(repo, "Namespace", namespace), None):
                yield Undetermined(
                    place,
                    str(obj),
                    f"cannot determine whether the steps in {file} create its namespace first",
                    cause,
                )
                continue
            violation = Violation(
                place,
                str(obj),
                f"only Kustomization {creator} creates its namespace, but waits for {obj.renderer}, "
                "which applies this object: a new cluster deadlocks",
                simulate_cluster(repo, cluster).find_advice(owner, Target("Namespace", "", namespace))
                or f"the Namespace {namespace} in {obj.renderer}, or in one that it depends on",
                cause=f"{obj.renderer} {creator}",
            )
            yield unseen.unless_source_unread(repo, violation, "Namespace", namespace)


def _find_namespace_creators(repo: Repository, cluster: Cluster) -> dict[str, set[apply_order.Key]]:
    """Map each namespace to the Kustomizations that create it, directly or through a Helm release."""
    creators: dict[str, set[apply_order.Key]] = defaultdict(set)
    for obj in cluster.kinds("Namespace"):
        creators[obj.name].add(apply_order.parse_renderer_key(obj.renderer))
    for release in repo.releases_in(cluster):
        names = [obj.name for obj in release.rendered or () if obj.kind == "Namespace"]
        if release.object.get("spec", "install", "createNamespace") is True:
            names.append(release.namespace)
        for name in names:
            creators[name].add(apply_order.parse_renderer_key(release.object.renderer))
    return creators


DECISION = Decision(
    slug="namespaces-come-first",
    of_flux=True,  # Checks only objects that Flux applies.
    signs="namespace",
    warns=True,  # Violations are warnings by default.
    incident="namespace-after-its-objects",
    applies=apply_order.why_not_applicable,
    only_where_read=True,
    check=check,
)
