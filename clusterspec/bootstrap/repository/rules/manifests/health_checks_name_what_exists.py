"""Repository rule: the healthChecks of Flux Kustomizations refer to objects that exist."""

from collections.abc import Iterator, Mapping
from dataclasses import replace

from clusterspec.bootstrap.repository.analysis import apply_order, known_charts, unseen
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.reading.flux import Cluster, FluxKustomization, Reference
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.simulation.flux import compute_prerequisites
from clusterspec.bootstrap.repository.simulation.simulation import simulate_cluster
from clusterspec.bootstrap.repository.values import RenderedObject, get

WORKLOADS = {"DaemonSet", "Deployment", "StatefulSet"}
MAKES_SECRETS = {"Certificate", "ExternalSecret", "SealedSecret", "VaultStaticSecret"}
BUILTIN = {"", "apps", "batch", "autoscaling", "networking.k8s.io", "policy", "rbac.authorization.k8s.io"}
"""Built-in API groups, whose objects a chart or operator may create. Other objects are expected in manifests."""


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report health checks on objects that do not exist, or that are created only after the check."""
    for cluster in repo.clusters:
        prerequisites = compute_prerequisites(cluster)
        for kustomization in cluster.kustomizations:
            for target in kustomization.health_checks:
                if "${" not in target.namespace + target.name:
                    # Flux ignores healthChecks when `wait: true` is set.
                    violations = _check_target(repo, cluster, kustomization, target, prerequisites)
                    yield from (
                        replace(violation, minor=violation.minor or kustomization.wait)
                        for violation in violations
                    )


def _check_target(
    repo: Repository,
    cluster: Cluster,
    kustomization: FluxKustomization,
    target: Reference,
    prerequisites: Mapping[apply_order.Key, frozenset[apply_order.Key]],
) -> Iterator[Violation | Undetermined]:
    owners = {
        apply_order.parse_renderer_key(obj.renderer)
        for obj in cluster.objects
        if _matches_target(obj, target)
    }
    unknown_releases: list[HelmRelease] = []
    for release in repo.releases_in(cluster):
        is_created = _is_created_by(release, target)
        if is_created:
            owners.add(apply_order.parse_renderer_key(release.object.renderer))
        elif is_created is None:
            unknown_releases.append(release)
    if any(_is_applied_in_time(cluster, owner, kustomization, prerequisites) for owner in owners):
        return
    if owners:
        late_owner = "/".join(min(owners))
        message = f"it has a health check for {target}, which {late_owner} creates, but does not depend on {late_owner}"
        # The check passes once the other Kustomization is applied, unless that one depends on this one.
        is_minor = not all(kustomization.key in prerequisites.get(owner, ()) for owner in owners)
        can_depend = simulate_cluster(repo, cluster).can_depend_on(kustomization.key, min(owners))
        expected = f"a dependency on {late_owner}, or no such check" if can_depend else "no such check"
        yield Violation(
            target.place,
            str(kustomization),
            message,
            expected,
            cause=f"{kustomization} {late_owner}",
            minor=is_minor,
        )
    elif unknown_releases:
        names = ", ".join(sorted({candidate.chart for candidate in unknown_releases}))
        yield Undetermined(
            target.place,
            str(kustomization),
            f"cannot determine whether {target} will exist: not rendered here: {names}",
        )
    elif _may_come_from_operator(cluster, target):
        yield Undetermined(
            target.place, str(kustomization), f"cannot determine whether an operator creates the {target}"
        )
    elif kustomization.path is not None:
        violation = Violation(
            target.place,
            str(kustomization),
            f"it has a health check for {target}, which nothing creates",
            "the name of an object that this Kustomization or one of its dependencies creates",
        )
        yield unseen.unless_source_unread(repo, violation, target.kind, target.name)


def _is_applied_in_time(
    cluster: Cluster,
    owner: apply_order.Key,
    checker: FluxKustomization,
    prerequisites: Mapping[apply_order.Key, frozenset[apply_order.Key]],
) -> bool:
    """Whether the Kustomization `owner` is applied before the health checks of `checker` have to pass."""
    ancestors = [ancestor.key for ancestor in apply_order.ancestors(cluster, checker)]
    if owner in {checker.key, *prerequisites[checker.key], *ancestors}:
        return True
    if owner not in cluster.by_key or checker.key in prerequisites[owner]:
        return False
    # A child is applied after its parent, but before the parent's health checks have to pass.
    return any(
        ancestor.key == checker.key for ancestor in apply_order.ancestors(cluster, cluster.by_key[owner])
    )


def _matches_target(obj: RenderedObject, target: Reference) -> bool:
    group = target.api_version.rpartition("/")[0]
    if obj.kind == target.kind and (obj.group == group or not target.api_version):
        namespace_matches = (
            obj.namespace == target.namespace or not obj.namespace or obj.kind.startswith("Cluster")
        )
        return obj.name == target.name and namespace_matches
    if target.kind == "Secret" and obj.kind in MAKES_SECRETS and obj.namespace == target.namespace:
        names = {str(obj.get("spec", *path, default="")) for path in (("target", "name"), ("secretName",))}
        return target.name in (names - {""} or {obj.name})
    return False


def _is_created_by(release: HelmRelease, target: Reference) -> bool | None:  # noqa: PLR0911 - one for each kind
    """Whether a release creates the object; None if its chart is unknown."""
    if release.rendered is not None:
        if any(_matches_target(obj, target) for obj in release.rendered):
            return True
        has_subcharts = release.local and get(release.local.document.body, "dependencies")
        if not has_subcharts:
            return False
    chart_workloads = known_charts.list_workloads(release)
    if target.kind == "CustomResourceDefinition":
        defined = known_charts.list_api_groups(release)
        return target.name.partition(".")[2] in defined if defined or chart_workloads is not None else None
    if release.namespace != target.namespace:
        return False
    if target.kind == "CephCluster" and known_charts.name_of(release) == "rook-ceph-cluster":
        return target.name == (get(release.values, "clusterName") or release.namespace)
    if chart_workloads is None:
        return None
    if target.api_version.rpartition("/")[0] not in BUILTIN:
        return False
    if target.kind in WORKLOADS:
        return (target.kind, target.name) in chart_workloads
    # A Service or Role often has the name of the workload; other names are unknown.
    return True if target.name in {name for _, name in chart_workloads} else None


def _may_come_from_operator(cluster: Cluster, target: Reference) -> bool:
    """Whether the namespace has a custom resource, for which an operator may create the object."""
    return any(
        obj.namespace == target.namespace
        and obj.group not in BUILTIN
        and "fluxcd" not in obj.group
        and (target.name.startswith(obj.name) or target.kind == "Secret")
        for obj in cluster.objects
    )


def _skip_reason(repo: Repository) -> str:
    if reason := apply_order.why_not_applicable(repo):
        return reason
    return "" if any(member.health_checks for member in repo.kustomizations) else "there are no health checks"


DECISION = Decision(
    slug="health-checks-name-what-exists",
    of_flux=True,  # Checks only objects that Flux applies.
    signs="healthChecks",
    warns=True,  # Violations are warnings by default.
    incident="health-check-of-nothing",
    applies=_skip_reason,
    check=check,
)
