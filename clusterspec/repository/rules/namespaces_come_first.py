"""Namespaces are applied before their objects."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from clusterspec.repository.decision import Decision, Unsure, Violation
from clusterspec.repository.reading.flux import Cluster
from clusterspec.repository.reading.sources import SYSTEM
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _graph, _mentions, _unseen

_OF_EVERY_CLUSTER = ("default", "kube-node-lease", "kube-public", "kube-system", SYSTEM)


def check(repo: Repository) -> Iterator[Violation | Unsure]:
    """Report objects whose namespace is created only by Kustomizations that wait for the object's Kustomization."""
    for cluster in repo.clusters:
        before, makers = _graph.before(cluster), _makers(repo, cluster)
        for one in cluster.objects:
            own, namespace = _graph.of_renderer(one.renderer), one.namespace
            if namespace not in makers or namespace in (*_OF_EVERY_CLUSTER, cluster.root.key[0]):
                continue
            # Dependency cycles are reported by another rule.
            if own in before.get(own, ()) or repo.is_provided(f"Namespace {namespace}"):
                continue
            if not all(_graph.waits_for(cluster, before, maker, own) for maker in makers[namespace]):
                continue
            maker = "/".join(min(makers[namespace]))
            place, cause = one.at("metadata", "namespace"), f"{one.renderer} {namespace}"
            if file := next(_mentions.of(repo, "Namespace", namespace), None):
                yield Unsure(
                    place, str(one), f"whether what {file} describes makes its namespace first", cause
                )
                continue
            violation = Violation(
                place,
                str(one),
                f"only Kustomization {maker} makes its namespace, and that waits for {one.renderer}, "
                "which applies it: a new cluster never gets either",
                f"the Namespace {namespace} in {one.renderer}, or in one that it depends on",
                cause=f"{one.renderer} {maker}",
            )
            yield _unseen.unless_source_unread(repo, violation, "Namespace", namespace)


def _makers(repo: Repository, cluster: Cluster) -> dict[str, set[_graph.Key]]:
    """Map each namespace to the Kustomizations that create it, directly or through a Helm release."""
    found: dict[str, set[_graph.Key]] = defaultdict(set)
    for one in cluster.kinds("Namespace"):
        found[one.name].add(_graph.of_renderer(one.renderer))
    for release in repo.releases_in(cluster):
        names = [one.name for one in release.rendered or () if one.kind == "Namespace"]
        names += [release.namespace] * (release.object.get("spec", "install", "createNamespace") is True)
        for name in names:
            found[name].add(_graph.of_renderer(release.object.renderer))
    return found


DECISION = Decision(
    slug="namespaces-come-first",
    of_flux=True,
    signs="namespace",
    warns=True,
    incident="namespace-after-its-objects",
    applies=_graph.no_cluster,
    only_where_read=True,
    check=check,
)
