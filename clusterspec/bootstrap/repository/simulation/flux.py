"""Build the steps of a Flux cluster.

The behaviour follows fluxcd/pkg (ssa, ApplyAllStaged): a Kustomization applies its CRDs, Namespaces and classes, then
dry-runs all other objects, and applies none of them if one is rejected.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping

from clusterspec.bootstrap.repository.analysis import apply_order, known_charts
from clusterspec.bootstrap.repository.reading import flux
from clusterspec.bootstrap.repository.reading.flux import Cluster, FluxKustomization
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.simulation import references
from clusterspec.bootstrap.repository.simulation.providers import Providers
from clusterspec.bootstrap.repository.simulation.steps import (
    CRD,
    Link,
    Member,
    Need,
    Reference,
    Stage,
    Step,
    Target,
    collect_needs,
    find_reachable,
)
from clusterspec.bootstrap.repository.values import RenderedObject


def compute_prerequisites(cluster: Cluster) -> apply_order.Prerequisites:
    """Map each Kustomization to the Kustomizations that are ready before it is first applied."""
    stages = _build_order(cluster, filter(flux.is_kustomization, cluster.objects), {})
    graph, keys = collect_needs(stages.values()), {stage.ready: key for key, stage in stages.items()}
    return {
        key: frozenset(keys[step] for step in find_reachable(graph, stage.started) if step in keys)
        for key, stage in stages.items()
    }


def build_stages(repo: Repository, cluster: Cluster) -> dict[apply_order.Key, Stage]:
    """Return the stage of each Kustomization, with all needs."""
    releases = {
        id(release.object): (release, *list_subcharts(repo, release)) for release in repo.releases_in(cluster)
    }
    stages = _build_order(cluster, cluster.objects, releases)
    unread = [
        (entry, stages[key].started)
        for entry in repo.unread
        if (key := apply_order.parse_renderer_key(entry.renderer)) in stages
    ]
    for destination in dict.fromkeys(stage.destination for stage in stages.values()):
        local = {key: stage for key, stage in stages.items() if stage.destination == destination}
        providers = Providers(repo, list(local.values()), unread)
        for key, stage in local.items():
            # Nothing is known about how an inferred root is applied.
            if not (
                stage.object.get("spec", "suspend") is True or (cluster.guessed and key == cluster.root.key)
            ):
                _connect_stage(cluster, stage, providers, is_root=key == cluster.root.key)
        providers.connect_pvcs()
    return stages


def list_subcharts(repo: Repository, release: HelmRelease) -> Iterator[HelmRelease]:
    """Yield the remote dependencies of a release's local chart."""
    if chart := release.local:
        identity = (chart.document.file, release.release_name, release.namespace)
        for other in repo.releases:
            if other.local is None and (other.object.file, other.release_name, other.namespace) == identity:
                yield other


def _build_order(
    cluster: Cluster, objects: Iterable[RenderedObject], releases: Mapping[int, tuple[HelmRelease, ...]]
) -> dict[apply_order.Key, Stage]:
    """Return the stages with the order that the Kustomizations declare, but without the needs of their objects."""
    kustomizations = dict(cluster.by_key)
    root_manifest = apply_order.get_applied_manifest(cluster, cluster.root)
    kustomizations[cluster.root.key] = flux.parse_kustomization(root_manifest, cluster.root.path, rooted=True)
    stages = {
        key: Stage(
            str(kustomization),
            kustomization.object,
            waits=kustomization.wait,
            destination=str(kustomization.object.get("spec", "kubeConfig", default="")),
        )
        for key, kustomization in kustomizations.items()
    }
    for obj in objects:
        if stage := stages.get(apply_order.parse_renderer_key(obj.renderer)):
            member = Member(stage, obj, releases.get(id(obj), ()))
            # Flux leaves a Kustomization out of its own health checks.
            if stage.waits and obj.key != stage.object.key:
                text, place = f"{stage.name} waits for {obj}", stage.object.at("spec", "wait")
                stage.ready.needs.append(Need(Link.WAITS_FOR, (member.ready,), text, place, member))
    _connect_kustomizations(cluster, kustomizations, stages)
    return stages


def _connect_kustomizations(
    cluster: Cluster,
    kustomizations: Mapping[apply_order.Key, FluxKustomization],
    stages: Mapping[apply_order.Key, Stage],
) -> None:
    """Add the needs between Kustomizations: ``dependsOn``, health checks, and a child's manifest in its parent."""
    manifests: dict[apply_order.Key, list[Member]] = defaultdict(list)
    for owner, stage in stages.items():
        for member in stage.members:
            obj = member.object
            key = (obj.namespace or kustomizations[owner].target_namespace or owner[0], obj.name)
            if flux.is_kustomization(obj) and key in stages and key not in (owner, cluster.root.key):
                manifests[key].append(member)
                member.ready.needs.append(Need(Link.SEQUENCE, (stages[key].ready,)))
    for key, stage in stages.items():
        if key in manifests:
            stage.parent = manifests[key][0].stage
            stage.started.needs.append(Need(Link.SEQUENCE, tuple(member.exists for member in manifests[key])))
        for dependency in kustomizations[key].depends_on:
            if other := stages.get((dependency.namespace, dependency.name)):
                text = f"{stage.name} depends on {other.name}"
                stage.started.needs.append(Need(Link.DEPENDS_ON, (other.ready,), text, dependency.place))
        for check in () if stage.waits else kustomizations[key].health_checks:
            other = stages.get((check.namespace, check.name))
            if check.kind == "Kustomization" and other and other is not stage:
                text = f"{stage.name} has a health check for {other.name}"
                stage.ready.needs.append(Need(Link.HEALTH_CHECK, (other.ready,), text, check.place))


def _connect_stage(cluster: Cluster, stage: Stage, providers: Providers, *, is_root: bool) -> None:
    obj = stage.object
    # The bootstrap creates the root's source and credentials.
    if not is_root:
        wanted = [
            *references.read_references(obj, "ConfigMap", "spec", "postBuild", "substituteFrom"),
            *references.read_reference(obj, "GitRepository", "spec", "sourceRef"),
            *providers.list_key_references(obj),
        ]
        providers.add_needs(stage.started, _omit_root_source(cluster, wanted))
    for member in stage.members:
        stage.applied.needs += providers.list_admission_needs(
            member, member.object, f"{stage.name} applies {member.name}, which"
        )
        if member.object.kind in ("HelmRelease", "Terraform"):
            _connect_dependencies(member, providers)
        if member.releases:
            _connect_release(cluster, member, providers)
        elif not _is_root_source(cluster, member.object.kind, member.object.name):
            providers.connect_object(member)
    for check in () if stage.waits else flux.parse_kustomization(obj, None, rooted=True).health_checks:
        if options := _find_checked_steps(check, providers):
            target = references.build_target(check.kind, check.namespace, check.name)
            text = f"{stage.name} has a health check for {target}"
            stage.ready.needs.append(Need(Link.HEALTH_CHECK, options, text, check.place))


def _is_root_source(cluster: Cluster, kind: str, name: str) -> bool:
    source = cluster.root.source
    return kind.endswith("Repository") and name == (source.name if source else cluster.root.key[1])


def _omit_root_source(cluster: Cluster, wanted: list[Reference]) -> Iterator[Reference]:
    return (entry for entry in wanted if not _is_root_source(cluster, entry.target.kind, entry.target.name))


def _connect_dependencies(member: Member, providers: Providers) -> None:
    for dependency in references.read_references(member.object, member.object.kind, "spec", "dependsOn"):
        if options := providers.list_steps(dependency.target):
            text = f"{member.name} depends on {dependency.target}"
            member.installed.needs.append(
                Need(Link.DEPENDS_ON, tuple(options), text, dependency.place, member)
            )


def _connect_release(cluster: Cluster, member: Member, providers: Providers) -> None:
    obj = member.object
    if obj.get("spec", "suspend") is True or obj.get("spec", "kubeConfig"):
        return
    wanted = [
        *references.read_references(obj, "ConfigMap", "spec", "valuesFrom"),
        *references.read_reference(obj, "OCIRepository", "spec", "chartRef"),
        *references.read_reference(obj, "HelmRepository", "spec", "chart", "spec", "sourceRef"),
    ]
    if (namespace := member.releases[0].namespace) != obj.namespace:
        wanted.append(Reference(Target("Namespace", "", namespace), obj.at("spec", "targetNamespace")))
    providers.add_needs(member.installed, _omit_root_source(cluster, wanted), member)
    providers.connect_chart(member, waits=obj.get("spec", "install", "disableWait") is not True)


def _find_checked_steps(check: flux.Reference, providers: Providers) -> tuple[Step, ...]:
    """Return the steps at which the object of a health check is healthy."""
    if check.kind == "Kustomization":
        return ()  # This check is part of the declared order.
    if check.kind == CRD:
        need = providers.build_need("", Reference(Target(CRD, "", check.name.partition(".")[2]), check.place))
        return need.options if need else ()
    target = references.build_target(check.kind, check.namespace, check.name)
    return tuple(providers.list_steps(target)) or tuple(
        member.ready
        for release, member in providers.charts
        if release.namespace == check.namespace
        and (check.kind, check.name) in (known_charts.list_workloads(release) or ())
    )
