"""Build the steps of Argo CD's Applications.

The behaviour follows argoproj/gitops-engine (pkg/sync): a sync starts with a dry run of all waves, and each wave
starts when the previous one is healthy. A child Application counts as healthy at once, unless a custom health check
for Applications is configured.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from itertools import pairwise

from clusterspec.bootstrap.repository.analysis import known_charts
from clusterspec.bootstrap.repository.reading import argo
from clusterspec.bootstrap.repository.reading.argo import Source, SourceOutput
from clusterspec.bootstrap.repository.reading.clusters import decode_data
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.kustomizations import KUSTOMIZATION_FILE_NAMES
from clusterspec.bootstrap.repository.reading.paths import file_name_of, folder_of, join_path
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.simulation.flux import list_subcharts
from clusterspec.bootstrap.repository.simulation.providers import Providers
from clusterspec.bootstrap.repository.simulation.references import PVC, list_health_references
from clusterspec.bootstrap.repository.simulation.steps import CRD, Link, Member, Need, Stage, Step, after
from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.core.jsonobjects import walk_values

SKIP_DRY_RUN = "SkipDryRunOnMissingResource=true"
_PHASES = ("PreSync", "Sync", "PostSync")
_HELM_PHASES = {
    "pre-install": "PreSync",
    "pre-upgrade": "PreSync",
    "post-install": "PostSync",
    "post-upgrade": "PostSync",
}
_OWN_CLUSTER = re.compile(r"in-cluster|https://kubernetes\.default\.svc.*|.*\{\{.*")
_OWN_SERVER = re.compile(r"https://kubernetes\.default(\.svc(\.cluster\.local)?)?(:443)?/?")
_HEALTH_KEY = re.compile(r"resource\.customizations(?:\.health\..+)?")
_APPLICATION_HEALTH = re.compile(r"health\.argoproj\.io_Application\b|argoproj\.io/Application:\s+health")


@dataclass(slots=True)
class _Application:
    """An Application with its waves in order, and the steps at which its sync starts and it becomes healthy."""

    source: Source
    sync: Step
    healthy: Step
    waves: list[Stage] = field(default_factory=list[Stage])

    @property
    def options(self) -> list[object]:
        return get(self.source.application, "spec", "syncPolicy", "syncOptions", default=[])


def list_implied_outputs(repo: Repository) -> Iterator[SourceOutput]:
    """Yield the kustomizations that have sync waves, although no Application in the repository is known to apply them.

    Their sync options are unknown, so they get the most lenient ones, and each is simulated as if it were alone.
    """
    applied = {obj.file for output in repo.synced for obj in output.objects}
    applied |= {obj.file for cluster in repo.clusters for obj in cluster.objects}
    for render in repo.renders:
        objects, folder = render.objects, render.objects[0].renderer if render.objects else ""
        if (
            len({*map(_read_wave, objects)}) > 1
            and applied.isdisjoint(obj.file for obj in objects)
            and "argocd.argoproj.io/" in str([obj.get("metadata", "annotations") for obj in objects])
        ):
            spec = {"destination": {"name": folder}, "syncPolicy": {"syncOptions": [SKIP_DRY_RUN]}}
            yield SourceOutput(
                Source(objects[0], (), {"path": folder}, f"of {folder}", "", {"spec": spec}), objects
            )


def build_stages(repo: Repository, synced: Iterable[SourceOutput]) -> list[Stage]:
    """Return the sync waves of these Applications, with all needs."""
    outputs: dict[tuple[int, str], list[SourceOutput]] = defaultdict(list)
    for output in synced:
        outputs[id(output.source.object), output.source.name].append(output)
    applications = [_build_application(repo, sources) for sources in outputs.values()]
    settings = _read_health_settings(repo)
    _connect_children(applications, waits=bool(_APPLICATION_HEALTH.search(settings)))
    # Unread input is not attributed to an Application, so assume that it is applied first.
    start = Step("unread input")
    unread = [(entry, start) for entry in repo.unread if not entry.renderer]
    stages = [stage for application in applications for stage in application.waves]
    for destination in dict.fromkeys(stage.destination for stage in stages):
        providers = Providers(repo, [stage for stage in stages if stage.destination == destination], unread)
        local = [
            application for application in applications if application.waves[0].destination == destination
        ]
        for application in local:
            if "CreateNamespace=true" in application.options:
                providers.add_namespace(application.source.namespace, application.sync)
        for application in local:
            _connect_objects(application, providers, settings)
        providers.connect_pvcs()
    for application in applications:
        _connect_health(application, settings)
    return stages


def _build_application(repo: Repository, outputs: list[SourceOutput]) -> _Application:
    source = outputs[0].source
    name = f"Application {source.name}"
    application = _Application(source, Step(name), Step(name))
    objects: dict[tuple[str, int], list[RenderedObject]] = defaultdict(list, {("Sync", 0): []})
    for output in outputs:
        for obj in (*output.objects, *((output.release and output.release.rendered) or ())):
            if wave := _read_wave(obj):
                objects[wave].append(obj)
    target = get(source.application, "spec", "destination", default={})
    destination = str(target.get("name") or target.get("server") or "")
    if _OWN_CLUSTER.fullmatch(destination) or destination in find_own_cluster_names(repo):
        destination = ""
    for phase, number in sorted(objects, key=lambda wave: (_PHASES.index(wave[0]), wave[1])):
        wave = f"wave {number}" if phase == "Sync" else f"{phase} wave {number}"
        label = f"{name} ({wave})" if len(objects) > 1 else name
        stage = Stage(label, source.object, waits=True, destination=destination)
        stage.application, stage.wave = application.sync, (phase, number)
        application.waves.append(stage)
        for obj in objects[phase, number]:
            Member(stage, obj)
        for release in _list_remote_charts(repo, outputs) if stage.wave == ("Sync", 0) else ():
            Member(stage, source.object, (release,), f"the chart {known_charts.name_of(release)} of {name}")
    application.sync.stage = application.healthy.stage = application.waves[0]
    application.waves[0].started.needs.append(after(application.sync))
    for earlier, later in pairwise(application.waves):
        place = later.members[0].object.at("metadata", "annotations") if later.members else source.at()
        later.started.needs.append(
            Need(Link.SEQUENCE, (earlier.ready,), f"{later.name} starts after {earlier.name}", place)
        )
    return application


def find_own_cluster_names(repo: Repository) -> dict[str, RenderedObject | None]:
    """Return the names that Argo CD's own cluster is given, each with its Secret unless Helm values define it."""

    def find() -> Iterator[tuple[str, RenderedObject | None]]:
        for release in (*repo.releases, *repo.unused_releases):
            for name, entry in get(release.values, "configs", "clusterCredentials", default={}).items():
                if _OWN_SERVER.fullmatch(str(get(entry, "server"))):
                    yield name, None
        for obj in repo.manifests:
            if obj.get("metadata", "labels", "argocd.argoproj.io/secret-type") == "cluster":
                data = decode_data(obj)
                if _OWN_SERVER.fullmatch(str(data.get("server"))) and (name := data.get("name")):
                    yield name, obj

    return repo.once("own cluster names", lambda: dict(find()))


def _list_remote_charts(repo: Repository, outputs: list[SourceOutput]) -> Iterator[HelmRelease]:
    for release in filter(None, (output.release for output in outputs)):
        yield from list_subcharts(repo, release) if release.local else (release,)
    # The helmCharts of a kustomization and of its bases.
    folders = [
        output.source.path for output in outputs if not output.release and "path" in output.source.body
    ]
    bases = repo.once("kustomize bases", lambda: _map_bases(repo))
    for folder in folders:  # The list grows during the loop.
        folders += (base for base in bases.get(folder, ()) if base not in folders)
    for release in repo.releases:
        if (
            file_name_of(release.object.file) in KUSTOMIZATION_FILE_NAMES
            and folder_of(release.object.file) in folders
        ):
            yield release


def _map_bases(repo: Repository) -> dict[str, list[str]]:
    return {
        folder: [
            join_path(folder, str(entry))
            for key in ("resources", "bases", "components")
            for entry in get(document.body, key, default=[])
        ]
        for document in repo.documents
        if file_name_of(document.file) in KUSTOMIZATION_FILE_NAMES
        for folder in [folder_of(document.file)]
    }


def _read_wave(obj: RenderedObject) -> tuple[str, int] | None:
    """Return the phase and wave of an object, or None for a hook that a successful sync does not run."""
    annotations = obj.get("metadata", "annotations", default={})
    if hooks := annotations.get("argocd.argoproj.io/hook"):
        phases = [hook.strip() for hook in str(hooks).split(",")]
    elif hooks := annotations.get("helm.sh/hook"):
        phases = [
            _HELM_PHASES.get(hook.strip())
            for hook in str(hooks).replace("crd-install", "pre-install").split(",")
        ]
    else:
        phases = ["Sync"]
    number = str(annotations.get("argocd.argoproj.io/sync-wave", annotations.get("helm.sh/hook-weight", 0)))
    wave = int(number) if re.fullmatch(r"[+-]?[0-9]{1,18}", number) else 0
    return next(((phase, wave) for phase in _PHASES if phase in phases), None)


def _read_health_settings(repo: Repository) -> str:
    """Return the keys and the legacy block with which argocd-cm, or Helm values for it, customize health checks."""
    entries = (
        f"{path[-1]} {value if path[-1] == 'resource.customizations' else ''}"
        for document in repo.documents
        if get(document.body, "kind") in (None, "ConfigMap", "Application", "HelmRelease")
        for path, value in walk_values(document.body)
        if path and _HEALTH_KEY.fullmatch(str(path[-1]))
    )
    inline = (str(get(output.source.body, "helm", "values", default="")) for output in repo.synced)
    return "\n".join((*entries, *(text for text in inline if "resource.customizations" in text)))


def _connect_children(applications: list[_Application], *, waits: bool) -> None:
    manifests: dict[tuple[str, str, str], list[Member]] = defaultdict(list)
    for stage in (stage for application in applications for stage in application.waves):
        for member in stage.members:
            if argo.is_application(member.object) and not member.releases:
                manifests[member.object.file, member.object.kind, member.object.name].append(member)
    parents: dict[Step, list[Member]] = {}
    for application in applications:
        obj = application.source.object
        parents[application.sync] = manifests.get((obj.file, obj.kind, obj.name), [])
    for application in applications:
        members = parents[application.sync]
        # An Application that applies its own manifest, directly or not, was created by hand.
        if not members or _is_own_ancestor(application.sync, parents):
            continue
        application.waves[0].parent = members[0].stage
        application.sync.needs.append(Need(Link.SEQUENCE, tuple(member.exists for member in members)))
        for member in members if waits and application.source.object.kind == "Application" else ():
            member.ready.needs.append(after(application.healthy))


def _connect_health(application: _Application, settings: str) -> None:
    """Add the needs of an Application's health. Hooks do not affect its health."""
    waves = [stage for stage in application.waves if stage.wave[0] == "Sync"]
    name, needs = application.healthy.subject, application.healthy.needs
    needs.append(after(waves[0].started))
    for member in (member for stage in waves for member in stage.members):
        # A separate step has only what the object needs from others; the last need below covers its creation.
        earlier = (member.exists, member.installed)
        object_needs = [
            need for need in (*member.installed.needs, *member.ready.needs) if need.options[0] not in earlier
        ]
        if object_needs and not _is_hook(member.object) and not _may_stay_pending(member.object, settings):
            options = (Step(member.name, member.stage, object_needs),)
            needs.append(
                Need(Link.WAITS_FOR, options, f"{name} waits for {member.name}", member.object.at("kind"))
            )
    # Since Argo CD 3.4, an Application can be healthy although some of its objects could not be applied.
    text = f"before Argo CD 3.4, {name} is not healthy until all its objects exist"
    needs.append(Need(Link.SEQUENCE, (waves[-1].ready,), text, application.source.at(), certain=False))


def _is_hook(obj: RenderedObject) -> bool:
    return "argocd.argoproj.io/hook" in obj.get("metadata", "annotations", default={})


def _may_stay_pending(obj: RenderedObject, settings: str) -> bool:
    """Whether an object is a PVC with a custom health check, whose usual purpose is to accept the phase Pending."""
    return obj.kind == PVC and PVC in settings


def _is_own_ancestor(sync: Step, parents: dict[Step, list[Member]]) -> bool:
    ancestors: set[Step] = set()
    pending = [sync]
    while pending:
        parent_syncs = {member.stage.application for member in parents[pending.pop()]} - ancestors
        pending += filter(None, parent_syncs)
        ancestors.update(filter(None, parent_syncs))
    return sync in ancestors


def _connect_objects(application: _Application, providers: Providers, settings: str) -> None:
    for stage in application.waves:
        for member in stage.members:
            obj = member.object
            if member.releases:
                providers.connect_chart(member, waits=True)
            else:
                providers.connect_object(member)
                # An object whose kind has a custom health check may be healthy without what it refers to.
                if not re.search(rf"[._/]{re.escape(obj.kind)}\b", settings):
                    wanted = providers.keep_known(list_health_references(obj))
                    providers.add_needs(member.ready, wanted, member)
                if obj.group != argo.GROUP:
                    _connect_admission(application, member, providers)
            awaited = member.exists if _may_stay_pending(obj, settings) else member.ready
            text = f"{stage.name} waits for {member.name}"
            stage.ready.needs.append(Need(Link.WAITS_FOR, (awaited,), text, obj.at("kind"), member))


def _connect_admission(application: _Application, member: Member, providers: Providers) -> None:
    """Make an object wait for its CRD and Namespace, and the dry run of the whole sync for the CRD."""
    member.exists.needs += providers.list_admission_needs(member, member.object, member.name)
    options = str(member.object.get("metadata", "annotations", "argocd.argoproj.io/sync-options"))
    if SKIP_DRY_RUN not in options and SKIP_DRY_RUN not in application.options:
        user = f"the dry run of {application.sync.subject} includes {member.object}, which"
        needs = providers.list_admission_needs(member, member.object, user)
        application.sync.needs += (need for need in needs if need.target and need.target.kind == CRD)
