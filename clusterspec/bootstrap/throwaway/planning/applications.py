"""Divide what a repository deploys into the applications that a user can select.

An application is an Argo CD Application or a Flux Kustomization with workloads or Helm releases. A Kustomization that
holds several products, such as "apps", is split by folder or file. Objects that belong to no application, such as
issuers and Namespaces, are "shared".
"""

import json
import posixpath
import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from clusterspec.bootstrap.repository.analysis import known_charts
from clusterspec.bootstrap.repository.reading import argo, flux
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.paths import file_name_of, folder_of, is_within
from clusterspec.bootstrap.repository.simulation import simulation
from clusterspec.bootstrap.repository.simulation.steps import Link, Member, Stage
from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.bootstrap.throwaway.planning.deployment import LEFT_OUT_ANNOTATION, Deployment, name_release
from clusterspec.bootstrap.throwaway.rewrite import yaml_files
from clusterspec.core.jsonobjects import filter_mappings

FLUX_CHARTS = ("flux-operator", "flux-instance", "flux2", "flux2-sync")
_JOB_KINDS = ("Job", "CronJob")
_WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "Pod", "Rollout", *_JOB_KINDS)
_RELEASE_FIELD = re.compile(r"\{\{-? *\.Release\.(Name|Namespace) *-?\}\}")


@dataclass(eq=False, slots=True)
class Unit:
    """A Flux Kustomization, or an Argo CD Application with all its sync waves.

    Attributes:
        object: The manifest, which may be an ApplicationSet.
        manifest: That manifest as an object of the parent unit; None for a root.
        source: For Argo CD, the first source.
        unread: The URLs of the remote manifests that it also applies.

    """

    name: str
    object: RenderedObject
    stages: list[Stage]
    source: argo.Source | None = None
    manifest: Member | None = None
    unread: str = ""
    depends_on: list[Unit] = field(default_factory=list["Unit"])

    @property
    def members(self) -> list[Member]:
        """The objects and releases that it applies."""
        return [member for stage in self.stages for member in stage.members if _is_applied(member)]

    @property
    def is_generated(self) -> bool:
        """Whether an ApplicationSet generates it, so that it has no manifest of its own."""
        return self.object.kind == "ApplicationSet"

    def __str__(self) -> str:
        if not self.is_generated:
            return str(self.object)
        namespace = get(self.source and self.source.application, "metadata", "namespace")
        prefix = namespace or self.object.namespace
        return f"Application {prefix}/{self.name}" if prefix else f"Application {self.name}"


@dataclass(frozen=True, slots=True)
class Application:
    """An application of the repository.

    Attributes:
        unit: The name of the Kustomization or Application that applies it.
        path: The folder or file with its manifests, if it shares that unit with others; else "". "FILE#NAME" is
            one of several releases in a file.
        workloads: The names of its main workloads and releases.

    """

    name: str
    namespace: str
    unit: str
    path: str
    workloads: frozenset[str]
    hosts: frozenset[str] = frozenset()


def name_member(member: Member) -> str:
    """Return the name of an object or chart in the settings and in messages."""
    return name_release(member.releases[0]) if member.releases else str(member.object)


def get_namespace(member: Member) -> str:
    """Return the namespace of an object, or of the objects of a release."""
    return member.releases[0].namespace if member.releases else member.object.namespace


def get_short_name(member: Member) -> str:
    """Return the name of an object, or of a chart that has no object of its own."""
    is_chart = member.releases and member.object.kind != "HelmRelease"
    return file_name_of(member.releases[0].chart) if is_chart else member.object.name


def is_workload(member: Member) -> bool:
    """Return whether an object runs pods: a workload, a release, or an operator's main resource such as a database."""
    obj = member.object
    if member.releases or obj.kind in _WORKLOAD_KINDS:
        return True
    is_custom = "." in obj.group and not obj.group.endswith("k8s.io")
    return is_custom and (obj.kind == "Cluster" or obj.kind.lower() in re.split(r"(?:db)?\.", obj.group))


def is_unit_manifest(member: Member) -> bool:
    """Return whether an object is a Kustomization, an Application or an ApplicationSet."""
    return not member.releases and (
        flux.is_kustomization(member.object) or argo.is_application(member.object)
    )


def is_flux_component(member: Member) -> bool:
    """Return whether an object is a part of Flux itself."""
    obj = member.object
    is_labelled = obj.get("metadata", "labels", "app.kubernetes.io/part-of") == "flux"
    return is_labelled or obj.file.endswith("gotk-components.yaml")


def _is_flux(member: Member) -> bool:
    """A run installs Flux itself, so it is not an application."""
    return is_flux_component(member) or any(known_charts.name_of(r) in FLUX_CHARTS for r in member.releases)


def _is_applied(member: Member) -> bool:
    objects = (member.object, *(release.object for release in member.releases[:1]))
    return not any(obj.get("metadata", "annotations", LEFT_OUT_ANNOTATION) for obj in objects)


def expand_values(release: HelmRelease) -> Any:
    """Return the values of a release with its name and namespace in place of the templates for them."""
    fields = {"Name": release.release_name, "Namespace": release.namespace}
    text = json.dumps(release.values, default=str)
    return json.loads(_RELEASE_FIELD.sub(lambda match: json.dumps(fields[match[1]])[1:-1], text))


class Layout:
    """The units that the roots lead to, and the application of each of their objects.

    A rewritten copy is divided into the applications of its `original`, so that names stay the same when workloads
    are left out.
    """

    def __init__(self, deployment: Deployment, original: Layout | None = None) -> None:
        self.deployment = deployment
        repository, cluster = deployment.repository, deployment.cluster
        self.simulation = (
            simulation.simulate_cluster(repository, cluster)
            if cluster
            else simulation.simulate_applications(repository)
        )
        self.units = _list_deployed_units(deployment, self.simulation.stages)
        self._units_by_stage = {stage: unit for unit in self.units for stage in unit.stages}
        self.members = [member for unit in self.units for member in unit.members]
        self._contents: dict[Member, list[Any]] = {}
        self.applications: tuple[Application, ...] = (
            original.applications if original else _rename_duplicates([*self._find_applications()])
        )
        self._owners = dict(self._assign_by_path())
        for kinds in (("Service",), ("Ingress", "IngressRoute", "HTTPRoute", "GRPCRoute")):
            self._owners |= dict(self._assign_by_backend(kinds))
        self._members_by_name = defaultdict[str, list[Member]](list)
        for member, name in self._owners.items():
            self._members_by_name[name].append(member)
        self.applications = tuple(
            replace(application, hosts=self._list_hosts(application)) for application in self.applications
        )
        self._applications = {application.name: application for application in self.applications}

    def get_unit(self, stage: Stage | None) -> Unit | None:
        """Return the unit of a stage; None if no root leads to it."""
        return self._units_by_stage.get(stage) if stage else None

    def find_unit(self, application: Application) -> Unit | None:
        """Return the unit of an application; None if it is left out."""
        return next((unit for unit in self.units if str(unit) == application.unit), None)

    def get_application(self, member: Member) -> Application | None:
        """Return the application of an object; None if it is shared."""
        return self._applications.get(self._owners.get(member, ""))

    def list_members(self, application: Application) -> list[Member]:
        """Return the objects and releases of an application."""
        return self._members_by_name[application.name]

    def list_contents(self, member: Member) -> list[Any]:
        """Return the manifest of an object, or the values and the known objects of a release."""
        if member not in self._contents:
            contents: list[Any] = [] if member.releases else [member.object.body]
            for release in member.releases:
                rendered = release.rendered
                contents += [expand_values(release)] if rendered is None else (obj.body for obj in rendered)
            self._contents[member] = [] if member.object.kind == "CustomResourceDefinition" else contents
        return self._contents[member]

    def _find_applications(self) -> Iterator[Application]:
        cluster = self.deployment.cluster
        for unit in self.units:
            workloads = [member for member in unit.members if is_workload(member) and not _is_flux(member)]
            names = {*map(get_short_name, workloads)}
            key = (unit.object.namespace, unit.object.name)
            path = (cluster.by_key.get(key, cluster.root).path or "") if cluster else ""
            files = {member.object.file for member in workloads}
            is_one_product = unit.manifest and (
                (
                    len(files) == 1
                    and sum(bool(member.releases) for member in workloads) <= 1
                    and not _find_named_folders(workloads, path)
                )
                or any(f"-{unit.name}-" in f"-{name}-" or f"-{name}-" in f"-{unit.name}-" for name in names)
            )
            if cluster and workloads and not is_one_product:
                yield from _split_unit(unit, workloads, path)
            elif workloads or (
                unit.unread and unit.manifest and not any(map(is_unit_manifest, unit.members))
            ):
                yield _build_application(unit.name, unit, "", workloads)

    def _assign_by_path(self) -> Iterator[tuple[Member, str]]:
        by_unit = defaultdict[str, list[Application]](list)
        for application in sorted(self.applications, key=lambda application: -len(application.path)):
            by_unit[application.unit].append(application)
        for unit in self.units:
            for member in unit.members:
                if is_unit_manifest(member) or is_flux_component(member):
                    continue
                file = member.object.file
                for application in by_unit[str(unit)]:
                    if application.path in {"", file, f"{file}#{member.object.name}"} or is_within(
                        file, application.path
                    ):
                        yield member, application.name
                        break

    def _assign_by_backend(self, kinds: Sequence[str]) -> Iterator[tuple[Member, str]]:
        """Give a shared Service or route to the only application that it leads to."""
        for member in self.members:
            if member.object.kind not in kinds or member in self._owners or is_flux_component(member):
                continue
            names = {name for other, name in self._owners.items() if _leads_to(member.object, other)}
            if len(names) == 1:
                yield member, names.pop()

    def _list_hosts(self, application: Application) -> frozenset[str]:
        members = self.list_members(application)
        releases = [release for member in members for release in member.releases]
        part = replace(
            self.deployment,
            objects=(
                *(member.object for member in members if not member.releases),
                *(obj for release in releases for obj in release.rendered or ()),
            ),
            releases=tuple(replace(release, values=expand_values(release)) for release in releases),
        )
        is_gateway = any(obj.kind == "Gateway" for obj in part.objects)
        hosts = replace(
            part, objects=tuple(obj for obj in part.objects if obj.kind != "Gateway")
        ).list_hosts()
        text = json.dumps([*map(self.list_contents, members)], default=str)
        # `list_hosts` also returns the parent domain of a wildcard.
        return frozenset(
            host for host in hosts if re.search(rf"[\"`]{re.escape(host)}", text) and not is_gateway
        )


def _leads_to(obj: RenderedObject, other: Member) -> bool:
    if obj.namespace != get_namespace(other):
        return False
    if obj.kind == "Service":
        selector = obj.get("spec", "selector", default={})
        labels = other.object.get("spec", "template", "metadata", "labels", default={})
        return bool(selector) and all(labels.get(key) == value for key, value in selector.items())
    backends = {
        str(entry.get("name"))
        for mapping in yaml_files.iter_nested_mappings(obj.get("spec"))
        for entry in filter_mappings([mapping.get("service"), *get(mapping, "backendRefs", default=[])])
    }
    routes = filter_mappings(obj.get("spec", "routes"))
    backends |= {
        str(entry.get("name")) for route in routes for entry in filter_mappings(route.get("services"))
    }
    if other.releases:
        return any(f"{name}-".startswith(f"{other.releases[0].release_name}-") for name in backends)
    return other.object.kind == "Service" and other.object.name in backends


def _build_application(name: str, unit: Unit, path: str, workloads: list[Member]) -> Application:
    main = [member for member in workloads if member.object.kind not in _JOB_KINDS] or workloads
    namespace = get_namespace(main[0]) if main else unit.object.namespace
    return Application(name, namespace, str(unit), path, frozenset(map(name_member, main)))


def _find_named_folders(workloads: list[Member], unit_path: str) -> set[str]:
    return {
        folder
        for member in workloads
        for folder in _list_folders(member.object.file, unit_path)
        if f"{member.object.name}-".startswith(f"{file_name_of(folder)}-")
    }


def _split_unit(unit: Unit, workloads: list[Member], unit_path: str) -> Iterator[Application]:
    """Group workloads by the outermost folder that is named after one, else by their folder or file."""
    named_folders = _find_named_folders(workloads, unit_path)
    groups = defaultdict[str, list[Member]](list)
    for member in workloads:
        file = member.object.file
        folders = _list_folders(file, unit_path)
        # Several releases in one folder are several products.
        is_alone = (
            sum(bool(other.releases) and folder_of(other.object.file) in folders[-1:] for other in workloads)
            <= 1
        )
        has_own_file = not any(
            other.releases and other.object.file == file for other in workloads if other is not member
        )
        fallback = (
            folders[-1] if folders and is_alone else file if has_own_file else f"{file}#{member.object.name}"
        )
        groups[next((folder for folder in folders if folder in named_folders), fallback)].append(member)
    for path, members in groups.items():
        shortest = min((member.object.name for member in members), key=len)
        yield _build_application(
            file_name_of(path) if path in named_folders else shortest, unit, path, members
        )


def _list_folders(file: str, unit_path: str) -> list[str]:
    """Return the folders around a file, outermost first, except those that hold the whole unit."""
    parts = file.split("/")[:-1]
    folders = (posixpath.join(*parts[:length]) for length in range(1, len(parts) + 1))
    return [folder for folder in folders if not f"{unit_path}/".startswith(f"{folder}/")]


def _rename_duplicates(applications: list[Application]) -> tuple[Application, ...]:
    counts = Counter(application.name for application in applications)
    seen = Counter[str]()
    renamed: list[Application] = []
    for application in applications:
        name = application.name
        if counts[name] > 1:
            name = f"{application.namespace}/{name}"
        seen[name] += 1
        renamed.append(replace(application, name=name if seen[name] == 1 else f"{name}-{seen[name]}"))
    return tuple(renamed)


def _identify_manifest(obj: RenderedObject) -> tuple[str, ...]:
    return (obj.file, obj.kind, obj.name, obj.namespace if flux.is_kustomization(obj) else "")


def _list_deployed_units(deployment: Deployment, stages: Iterable[Stage]) -> list[Unit]:
    """Return the roots and their descendants, parents first."""
    by_manifest = defaultdict[tuple[str, ...], list[Unit]](list)
    units = _build_units(deployment, stages)
    for unit in units:
        by_manifest[_identify_manifest(unit.object)].append(unit)
    roots = [deployment.cluster.root.object] if deployment.cluster else deployment.applications
    deployed = [
        unit
        for unit in units
        if any(
            unit.object.key == root.key
            if deployment.cluster
            else _identify_manifest(unit.object) == _identify_manifest(root)
            for root in roots
        )
    ]
    for parent in deployed:  # The list grows during the loop.
        for member in filter(is_unit_manifest, parent.members):
            obj = member.object
            namespace = (
                obj.namespace or parent.object.get("spec", "targetNamespace") or parent.object.namespace
            )
            for unit in by_manifest[_identify_manifest(replace(obj, namespace=namespace))]:
                if unit not in deployed:
                    unit.manifest = member
                    deployed.append(unit)
    by_stage = {stage: unit for unit in deployed for stage in unit.stages}
    for unit in deployed:
        needs = (need for need in unit.stages[0].started.needs if need.link is Link.DEPENDS_ON)
        awaited = (option.stage for need in needs for option in need.options)
        unit.depends_on += (by_stage[stage] for stage in awaited if stage in by_stage)
    return deployed


def _build_units(deployment: Deployment, stages: Iterable[Stage]) -> list[Unit]:
    repository = deployment.repository
    remote = [entry for entry in repository.unread if entry.elsewhere and entry.cause != "chart"]
    if deployment.cluster:
        units = [Unit(stage.object.name, stage.object, [stage]) for stage in stages]
        for unit in units:
            renderer = f"{unit.object.namespace}/{unit.name}"
            unit.unread = " ".join(entry.text or renderer for entry in remote if entry.renderer == renderer)
        return units
    waves = defaultdict[Any, list[Stage]](list)
    for stage in stages:
        waves[stage.application].append(stage)
    units = []
    for sync, unit_stages in waves.items():
        obj, name = unit_stages[0].object, sync.subject.removeprefix("Application ")
        outputs = (output for output in repository.synced if output.source.object is obj)
        sources = [output.source for output in outputs if output.source.name == name]
        unread = (
            entry.text or ""
            for entry in remote
            for source in sources
            if (source.path and is_within(entry.place.file, source.path))
            or entry.place == source.at("repoURL")
        )
        units.append(Unit(name, obj, unit_stages, sources[0], unread=" ".join(unread)))
    return units


def list_changed(old: Layout, new: Layout) -> list[str]:
    """Return the applications and shared objects of `new` that `old` lacks, or renders differently."""
    before, after = _describe_parts(old), _describe_parts(new)
    return [name for name, contents in after.items() if before.get(name) != contents]


def _describe_parts(layout: Layout) -> dict[str, list[str]]:
    parts = defaultdict[str, list[Any]](list)
    for unit in layout.units:
        settings = [unit.source.application if unit.source else unit.object.body, unit.unread]
        owners = [application.name for application in layout.applications if application.unit == str(unit)]
        for name in owners:
            parts[name].append(settings)
    for member in layout.members:
        if is_unit_manifest(member) or is_flux_component(member):
            continue
        application = layout.get_application(member)
        charts = [(release.chart, release.version) for release in member.releases]
        # The object of a chart in Argo CD may be an ApplicationSet, which other Applications share.
        body = None if argo.is_application(member.object) else member.object.body
        parts[application.name if application else name_member(member)].append(
            [body, charts, layout.list_contents(member)]
        )
    return {
        name: sorted(json.dumps(entry, sort_keys=True, default=str) for entry in entries)
        for name, entries in parts.items()
    }
