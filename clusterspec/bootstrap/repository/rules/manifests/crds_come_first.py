"""Repository rule: Flux applies each CRD before the custom resources that need it."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from clusterspec.bootstrap.repository.analysis import apply_order, known_charts, mentions, unseen
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.reading.flux import Cluster
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.simulation import crds
from clusterspec.bootstrap.repository.simulation.flux import compute_prerequisites
from clusterspec.bootstrap.repository.simulation.simulation import simulate_cluster
from clusterspec.bootstrap.repository.simulation.steps import CRD, Target
from clusterspec.bootstrap.repository.values import RenderedObject

_OPERATOR = "flux-operator"


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report custom resources that are applied before their CRD, once per Kustomization and API group."""
    preinstalled = set(known_charts.list_preinstalled_charts(repo))
    for cluster in repo.clusters:
        yield from _check_cluster(repo, cluster, preinstalled)


def _check_cluster(
    repo: Repository, cluster: Cluster, preinstalled: set[str]
) -> Iterator[Violation | Undetermined]:
    prerequisites = compute_prerequisites(cluster)
    by_renderer = {"/".join(key): member for key, member in cluster.by_key.items()}
    custom_resources = _group_custom_resources(cluster)
    # Objects that two Kustomizations apply are reported by the one-owner rule.
    shared = {key for key, count in Counter(obj.key for obj in cluster.objects).items() if count > 1}
    groups = {group for _, group in custom_resources}
    bootstrapped = {group for chart in preinstalled for group in known_charts.infer_api_groups(chart, groups)}
    bootstrapped |= {group for group in groups if crds.find_installation(repo, group)}
    providers_by_group = _find_providers(repo, cluster, groups)
    for (renderer, group), objects in custom_resources.items():
        key, providers = by_renderer[renderer].key, providers_by_group.get(group, [])
        ancestors = {ancestor.key for ancestor in apply_order.ancestors(cluster, by_renderer[renderer])}
        if group in bootstrapped or any(
            provider.in_time(key, prerequisites, ancestors) for provider in providers
        ):
            continue

        place = objects[0].at("kind")
        subject = str(objects[0]) + (f" and {len(objects) - 1} more" if len(objects) > 1 else "")
        applied_first = {key, *ancestors, *prerequisites[key], *_list_children(cluster, prerequisites[key])}
        certain_providers = [provider.display_name for provider in providers if provider.is_certain]
        if _may_have_unread_crds(repo, applied_first, group):
            reason = (
                f"some dependencies of Kustomization {renderer} could not be read; they may define "
                f"the CRDs of {group}"
            )
            yield Undetermined(place, subject, reason, group)
        elif not certain_providers or cluster.guessed:
            reason = f"no manifest in the repository is known to define the CRDs of {group}"
            yield Undetermined(place, subject, reason, group)
        elif repo.once("unseen bootstrap", lambda: _has_unseen_bootstrap(repo, preinstalled)):
            reason = (
                "cannot determine whether the bootstrap, which is not in the repository, installs "
                f"the CRDs of {group}"
            )
            yield Undetermined(place, subject, reason, group, outside=True)
        else:
            provider_name = min(certain_providers)
            other_keys = [provider.key for provider in providers if provider.key != key]
            # Flux retries until the CRDs exist, unless their Kustomization waits for this one.
            is_retried = not all(
                apply_order.waits_for(cluster, prerequisites, other, key) for other in other_keys
            )
            yield Violation(
                place,
                subject,
                f"Kustomization {renderer} uses CRDs of {group}, but does not wait for "
                f"{provider_name}, which installs them",
                _suggest_fix(repo, cluster, key, group, providers),
                cause=provider_name if other_keys else renderer,
                habit="order",
                minor=is_retried or all(obj.key in shared for obj in objects),
            )


def _suggest_fix(
    repo: Repository, cluster: Cluster, key: apply_order.Key, group: str, providers: list[_Provider]
) -> str:
    """Return a suggested fix that applies the CRDs first and does not deadlock the simulated bootstrap."""
    bootstrap = simulate_cluster(repo, cluster)
    if advice := bootstrap.find_advice(key, Target(CRD, "", group)):
        return advice
    safe_providers = [
        provider
        for provider in providers
        if provider.is_certain and bootstrap.can_depend_on(key, provider.key)
    ]
    if safe_providers:
        return f"a dependency on the Kustomization of {min(provider.display_name for provider in safe_providers)}"
    return (
        "these objects in a separate Kustomization that nothing waits for; a dependency here would deadlock"
    )


def _has_unseen_bootstrap(repo: Repository, preinstalled: set[str]) -> bool:
    """Whether the bootstrap is outside the repository: Flux Operator is used, but no file installs it first."""
    is_by_operator = any(known_charts.name_of(release) == _OPERATOR for release in repo.releases)
    return (
        is_by_operator
        and _OPERATOR not in preinstalled
        and not any(mentions.find_chart_installs(repo, _OPERATOR))
    )


def _list_children(cluster: Cluster, keys: frozenset[apply_order.Key]) -> Iterator[apply_order.Key]:
    return (
        child.key
        for child in cluster.kustomizations
        if apply_order.parse_renderer_key(child.object.renderer) in keys
    )


def _may_have_unread_crds(repo: Repository, keys: set[apply_order.Key], group: str) -> bool:
    """Whether one of these Kustomizations has unreadable input that may define the API group."""
    return any(
        apply_order.parse_renderer_key(unread.renderer) in keys
        and unseen.may_define(unread, unseen.CRD_KIND, group)
        for unread in repo.unread
    )


@dataclass(frozen=True, slots=True)
class _Provider:
    """A CRD, or a Helm release that installs CRDs.

    Attributes:
        key: The namespace and name of the Kustomization that applies the CRD or release.
        is_plain_crd: Whether this is a CRD manifest, which Flux applies before the Kustomization's other objects.
        is_certain: False if the CRDs were inferred from the chart name alone.
    """

    key: apply_order.Key
    display_name: str
    is_plain_crd: bool
    is_certain: bool = True

    def in_time(
        self,
        kustomization_key: apply_order.Key,
        prerequisites: Mapping[apply_order.Key, frozenset[apply_order.Key]],
        ancestors: set[apply_order.Key],
    ) -> bool:
        """Whether the CRDs exist before the given Kustomization is applied."""
        return self.key in prerequisites.get(kustomization_key, ()) or (
            self.is_plain_crd and self.key in (kustomization_key, *ancestors)
        )


def _find_providers(repo: Repository, cluster: Cluster, groups: set[str]) -> dict[str, list[_Provider]]:
    providers: dict[str, list[_Provider]] = defaultdict(list)
    for obj in cluster.kinds("CustomResourceDefinition"):
        key = apply_order.parse_renderer_key(obj.renderer)
        providers[str(obj.get("spec", "group"))].append(_Provider(key, str(obj), is_plain_crd=True))
    for release in repo.releases_in(cluster):
        key = apply_order.parse_renderer_key(release.object.renderer)
        definitions = (obj for obj in release.rendered or () if obj.kind == "CustomResourceDefinition")
        certain_groups = {
            *known_charts.list_api_groups(release),
            *(str(obj.get("spec", "group")) for obj in definitions),
        }
        for group in certain_groups | known_charts.infer_api_groups(known_charts.name_of(release), groups):
            providers[group].append(
                _Provider(key, str(release), is_plain_crd=False, is_certain=group in certain_groups)
            )
    return providers


def _group_custom_resources(cluster: Cluster) -> Mapping[tuple[str, str], list[RenderedObject]]:
    grouped: dict[tuple[str, str], list[RenderedObject]] = defaultdict(list)
    for obj in cluster.objects:
        if crds.needs_crd(obj.group):
            grouped[obj.renderer, obj.group].append(obj)
    return grouped


DECISION = Decision(
    slug="crds-come-first",
    of_flux=True,  # Checks only objects that Flux applies.
    warns=True,  # Violations are warnings by default.
    incident="crd-before-cr",
    applies=apply_order.why_not_applicable,
    check=check,
)
