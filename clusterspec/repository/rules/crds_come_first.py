"""CustomResourceDefinitions are applied before their objects."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from clusterspec.repository.reading.flux import Cluster
from clusterspec.repository.repository import Repository
from clusterspec.repository.rule import Finding, Rule, Unsure
from clusterspec.repository.rules import _charts, _graph
from clusterspec.repository.values import Object

BUILTIN = (
    "",
    "apps",
    "batch",
    "autoscaling",
    "policy",
    "extensions",
    "events.k8s.io",
    "internal.apiserver.k8s.io",
)
OF_KUBERNETES = (
    "admissionregistration.k8s.io",
    "apiextensions.k8s.io",
    "apiregistration.k8s.io",
    "authentication.k8s.io",
    "authorization.k8s.io",
    "certificates.k8s.io",
    "coordination.k8s.io",
    "discovery.k8s.io",
    "flowcontrol.apiserver.k8s.io",
    "networking.k8s.io",
    "node.k8s.io",
    "rbac.authorization.k8s.io",
    "resource.k8s.io",
    "scheduling.k8s.io",
    "storage.k8s.io",
    "storagemigration.k8s.io",
)
OF_FLUX = (".toolkit.fluxcd.io", "source.extensions.fluxcd.io", "fluxcd.controlplane.io")
"""Groups that are there as soon as Flux is."""


def check(repo: Repository) -> Iterator[Finding | Unsure]:
    """For each Kustomization and group of kinds: objects that come before the group is defined."""
    bootstrap = {group for chart in _charts.beforehand(repo) for group in _charts.GROUPS.get(chart, ())}
    for cluster in repo.clusters:
        before = _graph.before(cluster)
        providers = _providers(repo, cluster)
        for (renderer, group), used in _used(cluster).items():
            key = _graph.of_renderer(renderer)
            first = used[0]
            what = str(first) + (f" and {len(used) - 1} more" if len(used) > 1 else "")
            if group in bootstrap or any(each.in_time(key, before) for each in providers.get(group, ())):
                continue
            if group not in providers:
                yield Unsure(
                    first.at("kind"), what, f"no manifest here is known to define the kinds of {group}"
                )
                continue
            by = min(each.said for each in providers[group])
            if _is_blind(repo, cluster, before.get(key, frozenset())):
                why = f"not all of what comes before Kustomization {renderer} was read; it may define {group}"
                yield Unsure(first.at("kind"), what, why)
                continue
            yield Finding(
                first.at("kind"),
                what,
                f"Kustomization {renderer} uses kinds of {group}, and does not come after {by}, which defines them",
                f"a dependency on the Kustomization of {by}",
            )


def _is_blind(repo: Repository, cluster: Cluster, keys: frozenset[_graph.Key]) -> bool:
    """Whether one of these Kustomizations, or one that they yield, yields something that was not read."""
    renderers = {"/".join(key) for key in keys}
    earlier = [
        each for each in cluster.kustomizations if each.key in keys or each.object.renderer in renderers
    ]
    unread = [each.place.file for each in repo.unread if each.kind == "rendered"]
    return any(
        each.path is None or any(file.startswith(f"{each.path}/") for file in unread) for each in earlier
    )


@dataclass(frozen=True, slots=True)
class _Provider:
    """A CustomResourceDefinition, or a release whose chart has it. key: its Kustomization.

    Flux applies the definitions of a Kustomization before its other objects (``staged``), but those of a chart later.
    """

    key: _graph.Key
    said: str
    staged: bool

    def in_time(self, user: _graph.Key, before: Mapping[_graph.Key, frozenset[_graph.Key]]) -> bool:
        """Whether the kinds are defined before the Kustomization that uses them is applied."""
        return self.key in before.get(user, ()) or (self.staged and self.key == user)


def _providers(repo: Repository, cluster: Cluster) -> dict[str, list[_Provider]]:
    found: dict[str, list[_Provider]] = defaultdict(list)
    for one in cluster.kinds("CustomResourceDefinition"):
        key = _graph.of_renderer(one.renderer)
        found[str(one.get("spec", "group"))].append(_Provider(key, str(one), staged=True))
    for release in repo.releases_in(cluster):
        key = _graph.of_renderer(release.object.renderer)
        for group in _charts.groups(release):
            found[group].append(_Provider(key, str(release), staged=False))
    return found


def _used(cluster: Cluster) -> Mapping[tuple[str, str], list[Object]]:
    used: dict[tuple[str, str], list[Object]] = defaultdict(list)
    for one in cluster.objects:
        if one.group not in (*BUILTIN, *OF_KUBERNETES) and not one.group.endswith(OF_FLUX):
            used[one.renderer, one.group].append(one)
    return used


RULE = Rule(
    slug="crds-come-first",
    incident="crd-before-cr",
    applies=_graph.no_cluster,
    check=check,
)
