"""CustomResourceDefinitions are applied before their objects."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from clusterspec.repository.decision import Decision, Unsure, Violation
from clusterspec.repository.reading import limits
from clusterspec.repository.reading.flux import Cluster
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _charts, _graph, _mentions, _unseen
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
"""API groups that are installed with Flux."""
OF_THE_CLUSTER = ("cilium.io", "helm.cattle.io", "k3s.cattle.io", "talos.dev")
"""API groups of distributions and CNI plugins, which must exist before Flux can run."""
PROJECTS = {"gateway.networking.k8s.io": "gateway-api", "monitoring.coreos.com": "prometheus-operator"}
_OPERATOR = "flux-operator"


def check(repo: Repository) -> Iterator[Violation | Unsure]:
    """Report custom resources that are applied before their CRD, once per Kustomization and API group."""
    earlier = set(_charts.beforehand(repo))
    for cluster in repo.clusters:
        before = _graph.before(cluster)
        by_renderer = {"/".join(key): each for key, each in cluster.by_key.items()}
        used = _used(cluster)
        # Objects that two Kustomizations apply are reported by the one-owner rule.
        shared = {key for key, count in Counter(one.key for one in cluster.objects).items() if count > 1}
        groups = {group for _, group in used}
        bootstrap = {group for chart in earlier for group in _charts.defined(chart, groups)}
        bootstrap |= {group for group in groups if _is_bootstrapped(repo, group)}
        providers = _providers(repo, cluster, groups)
        for (renderer, group), objects in used.items():
            own = by_renderer[renderer]
            key, above = own.key, {each.key for each in _graph.ancestors(cluster, own)}
            if group in bootstrap or any(
                each.in_time(key, before, above) for each in providers.get(group, ())
            ):
                continue
            place = objects[0].at("kind")
            what = str(objects[0]) + (f" and {len(objects) - 1} more" if len(objects) > 1 else "")
            if _is_blind(repo, {key, *above, *before[key], *_children(cluster, before[key])}, group):
                why = f"not all of what comes before Kustomization {renderer} was read; it may define {group}"
                yield Unsure(place, what, why, group)
            elif not any(each.sure for each in providers.get(group, ())) or cluster.guessed:
                yield Unsure(place, what, f"no manifest here is known to define the kinds of {group}", group)
            elif repo.once("unseen bootstrap", lambda: _has_unseen_bootstrap(repo, earlier)):
                why = f"whether the bootstrap, which is not in the repository, defines the kinds of {group}"
                yield Unsure(place, what, why, group, outside=True)
            else:
                by = min(each.said for each in providers[group] if each.sure)
                # Flux retries until the CRDs exist, unless their Kustomization waits for this one.
                may_wait = any(
                    each.key != key and not _graph.waits_for(cluster, before, each.key, key)
                    for each in providers[group]
                )
                yield Violation(
                    place,
                    what,
                    f"Kustomization {renderer} uses kinds of {group}, and does not come after {by}, which defines them",
                    f"a dependency on the Kustomization of {by}"
                    if may_wait
                    else f"these objects in a separate Kustomization that depends on the Kustomization of {by}",
                    cause=renderer if all(each.key == key for each in providers[group]) else by,
                    habit="order",
                    minor=may_wait or all(one.key in shared for one in objects),
                )


def _is_bootstrapped(repo: Repository, group: str) -> bool:
    """Whether a script, playbook or guide installs the CRDs of an API group."""
    names = "|".join(map(re.escape, {group, PROJECTS.get(group, group)}))
    charts = [chart for chart, groups in _charts.GROUPS.items() if group in groups]
    # Editor schemas have similar URLs, but end in .json.
    files = _mentions.saying(repo, re.compile(rf"https://\S*(?:{names})\S*\.ya?ml\b"))
    return (
        any(files)
        or (bool(charts) and any(_mentions.installing(repo, "|".join(charts))))
        or _is_in_bootstrap(repo, group)
    )


def _is_in_bootstrap(repo: Repository, group: str) -> bool:
    def lines() -> list[str]:
        names = (
            each for each in repo.files.names if "bootstrap" in each.lower() and not each.endswith(".md")
        )
        texts = (repo.files.begin(each, limits.LARGEST_SOURCE) for each in names)
        return [line for text in texts for line in text.splitlines() if "https://" in line and ".y" in line]

    return any(group in line or PROJECTS.get(group, group) in line for line in repo.once("bootstrap", lines))


def _has_unseen_bootstrap(repo: Repository, earlier: set[str]) -> bool:
    """Whether the bootstrap is outside the repository: Flux Operator is used, but no file installs it first."""
    is_by_operator = any(_charts.name_of(release) == _OPERATOR for release in repo.releases)
    return is_by_operator and _OPERATOR not in earlier and not any(_mentions.installing(repo, _OPERATOR))


def _children(cluster: Cluster, keys: frozenset[_graph.Key]) -> Iterator[_graph.Key]:
    return (each.key for each in cluster.kustomizations if _graph.of_renderer(each.object.renderer) in keys)


def _is_blind(repo: Repository, keys: set[_graph.Key], group: str) -> bool:
    """Whether one of these Kustomizations has unreadable input that may define the API group."""
    return any(
        _graph.of_renderer(each.renderer) in keys and _unseen.may_define(each, _unseen.DEFINITION, group)
        for each in repo.unread
    )


@dataclass(frozen=True, slots=True)
class _Provider:
    """A CRD, or a Helm release that installs it. ``key`` is its Kustomization and ``said`` its display name.

    ``staged`` is true for a plain CRD, which Flux applies before the Kustomization's other objects. ``sure`` is false
    if the CRD was inferred from the chart name alone.
    """

    key: _graph.Key
    said: str
    staged: bool
    sure: bool = True

    def in_time(
        self, user: _graph.Key, before: Mapping[_graph.Key, frozenset[_graph.Key]], above: set[_graph.Key]
    ) -> bool:
        """Whether the CRDs exist before the Kustomization ``user``, whose ancestors are ``above``, is applied."""
        return self.key in before.get(user, ()) or (self.staged and self.key in (user, *above))


def _providers(repo: Repository, cluster: Cluster, groups: set[str]) -> dict[str, list[_Provider]]:
    found: dict[str, list[_Provider]] = defaultdict(list)
    for one in cluster.kinds("CustomResourceDefinition"):
        key = _graph.of_renderer(one.renderer)
        found[str(one.get("spec", "group"))].append(_Provider(key, str(one), staged=True))
    for release in repo.releases_in(cluster):
        key = _graph.of_renderer(release.object.renderer)
        own = (one for one in release.rendered or () if one.kind == "CustomResourceDefinition")
        sure = {*_charts.groups(release), *(str(one.get("spec", "group")) for one in own)}
        for group in sure | _charts.defined(_charts.name_of(release), groups):
            found[group].append(_Provider(key, str(release), staged=False, sure=group in sure))
    return found


def _used(cluster: Cluster) -> Mapping[tuple[str, str], list[Object]]:
    used: dict[tuple[str, str], list[Object]] = defaultdict(list)
    for one in cluster.objects:
        if one.group not in (*BUILTIN, *OF_KUBERNETES, *OF_THE_CLUSTER) and not one.group.endswith(OF_FLUX):
            used[one.renderer, one.group].append(one)
    return used


DECISION = Decision(
    slug="crds-come-first",
    of_flux=True,
    warns=True,
    incident="crd-before-cr",
    applies=_graph.no_cluster,
    check=check,
)
