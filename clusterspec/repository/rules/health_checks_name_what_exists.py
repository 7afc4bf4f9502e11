"""Health checks refer to existing objects."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace

from clusterspec.repository.decision import Decision, Unsure, Violation
from clusterspec.repository.reading.flux import Cluster, FluxKustomization, Reference
from clusterspec.repository.reading.helm import HelmRelease
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _charts, _graph, _unseen
from clusterspec.repository.values import Object, get

WORKLOADS = {"DaemonSet", "Deployment", "StatefulSet"}
MAKES_SECRETS = {"Certificate", "ExternalSecret", "SealedSecret", "VaultStaticSecret"}
BUILTIN = {"", "apps", "batch", "autoscaling", "networking.k8s.io", "policy", "rbac.authorization.k8s.io"}
"""Groups whose objects a chart or an operator may create; those of other groups are in manifests."""


def check(repo: Repository) -> Iterator[Violation | Unsure]:
    """Report health checks on objects that do not exist, or that are created only after the check."""
    for cluster in repo.clusters:
        before = _graph.before(cluster)
        for one in cluster.kustomizations:
            for checked in one.health_checks:
                if "${" not in checked.namespace + checked.name:
                    # Flux ignores healthChecks when `wait: true` is set.
                    violations = _check(repo, cluster, one, checked, before)
                    yield from (
                        replace(violation, minor=violation.minor or one.wait) for violation in violations
                    )


def _check(
    repo: Repository,
    cluster: Cluster,
    one: FluxKustomization,
    checked: Reference,
    before: Mapping[_graph.Key, frozenset[_graph.Key]],
) -> Iterator[Violation | Unsure]:
    owners = {_graph.of_renderer(each.renderer) for each in cluster.objects if _is(each, checked)}
    unknown: list[HelmRelease] = []
    for release in repo.releases_in(cluster):
        made = _made_by(release, checked)
        if made:
            owners.add(_graph.of_renderer(release.object.renderer))
        elif made is None:
            unknown.append(release)
    in_time = {one.key, *before[one.key], *(each.key for each in _graph.ancestors(cluster, one))}
    if owners & in_time:
        return
    if owners:
        late = "/".join(min(owners))
        found = f"it checks {checked}, which {late} brings, and does not depend on {late}"
        # The check passes once the other Kustomization is applied, unless that one depends on this one.
        is_minor = not all(_graph.waits_for(cluster, before, owner, one.key) for owner in owners)
        wanted = f"a dependency on {late}, or no such check"
        yield Violation(checked.place, str(one), found, wanted, cause=f"{one} {late}", minor=is_minor)
    elif unknown:
        names = ", ".join(sorted({each.chart for each in unknown}))
        yield Unsure(
            checked.place, str(one), f"whether there will be a {checked}: not rendered here: {names}"
        )
    elif _by_operator(cluster, checked):
        yield Unsure(checked.place, str(one), f"whether an operator makes the {checked}")
    elif one.path is not None:
        violation = Violation(
            checked.place,
            str(one),
            f"it checks {checked}, and nothing makes that",
            "the name of an object that this Kustomization or one of its dependencies creates",
        )
        yield _unseen.unless_source_unread(repo, violation, checked.kind, checked.name)


def _is(each: Object, checked: Reference) -> bool:
    group = checked.api_version.rpartition("/")[0]
    if each.kind == checked.kind and (each.group == group or not checked.api_version):
        scoped = each.namespace == checked.namespace or not each.namespace or each.kind.startswith("Cluster")
        return each.name == checked.name and scoped
    if checked.kind == "Secret" and each.kind in MAKES_SECRETS and each.namespace == checked.namespace:
        names = {str(each.get("spec", *path, default="")) for path in (("target", "name"), ("secretName",))}
        return checked.name in (names - {""} or {each.name})
    return False


def _made_by(release: HelmRelease, checked: Reference) -> bool | None:  # noqa: PLR0911 - one for each kind
    """Whether a release creates the object; None if its chart is unknown."""
    if release.rendered is not None and any(_is(each, checked) for each in release.rendered):
        return True
    if release.rendered is not None and not get(
        release.local and release.local.document.body, "dependencies"
    ):
        return False
    known = _charts.workloads(release)
    if checked.kind == "CustomResourceDefinition":
        defined = _charts.groups(release)
        return checked.name.partition(".")[2] in defined if defined or known is not None else None
    if release.namespace != checked.namespace:
        return False
    if checked.kind == "CephCluster" and _charts.name_of(release) == "rook-ceph-cluster":
        return checked.name == (get(release.values, "clusterName") or release.namespace)
    if known is None:
        return None
    if checked.api_version.rpartition("/")[0] not in BUILTIN:
        return False
    if checked.kind in WORKLOADS:
        return (checked.kind, checked.name) in known
    # A Service or Role often has the name of the workload; other names are unknown.
    return True if checked.name in {name for _, name in known} else None


def _by_operator(cluster: Cluster, checked: Reference) -> bool:
    """Whether the namespace has a custom resource, for which an operator may create the object."""
    return any(
        each.namespace == checked.namespace
        and each.group not in BUILTIN
        and "fluxcd" not in each.group
        and (checked.name.startswith(each.name) or checked.kind == "Secret")
        for each in cluster.objects
    )


DECISION = Decision(
    slug="health-checks-name-what-exists",
    of_flux=True,
    signs="healthChecks",
    warns=True,
    incident="health-check-of-nothing",
    applies=lambda repo: (
        _graph.no_cluster(repo)
        or ("" if any(member.health_checks for member in repo.kustomizations) else "there are no health checks")
    ),
    check=check,
)
