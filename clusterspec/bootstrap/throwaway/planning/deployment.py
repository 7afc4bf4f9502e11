"""Determine what a bootstrap of the repository deploys, and from which root.

A *root* is what the owner applies by hand, and from which the controller deploys the rest: Flux' first Kustomization,
or the Applications of Argo CD that no other Application creates.
"""

import posixpath
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any, Literal

from clusterspec.bootstrap.repository import read
from clusterspec.bootstrap.repository.reading import argo
from clusterspec.bootstrap.repository.reading.charts import CHART_FILE
from clusterspec.bootstrap.repository.reading.flux import Cluster
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.paths import file_name_of, folder_of, is_within, join_path
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.simulation.argo import find_own_cluster_names
from clusterspec.bootstrap.repository.values import RenderedObject, UnreadFile, get
from clusterspec.bootstrap.throwaway.planning import argocd_apps
from clusterspec.bootstrap.throwaway.rewrite import resource_sets
from clusterspec.bootstrap.throwaway.rewrite.working_tree import Copy
from clusterspec.core.jsonobjects import walk_values
from clusterspec.core.text import join_with_and
from clusterspec.target.inventory.problem import UserError

LEFT_OUT_ANNOTATION = "clusterspec/left-out"
_OWN_SERVER = "https://kubernetes.default.svc"
_HOST_KEYS = frozenset({"host", "hosts", "hostname", "hostnames", "match"})
_ENVIRONMENT = re.compile(r"(?i)prod|stag|\bdev|\btest|\b(clusters|envs?|environments|overlays)/")
_ROUTING = re.compile(r"(?i)ingress|route|gateway|virtualservice")
_HOST = re.compile(r"(?:^|[.`])((?:[a-z0-9][a-z0-9-]*\.)+[a-z][a-z0-9-]*)(?:$|`)")


class SeveralRoots(UserError):
    """The repository has several roots. `choices` lists the values for the setting, the most likely first."""

    def __init__(self, choices: list[str]) -> None:
        super().__init__(
            f"the repository has several possible roots: {join_with_and(choices, limit=12)}",
            f'choose one in [throwaway]: root = "{choices[0]}"',
        )
        self.choices = choices


@dataclass(frozen=True, slots=True)
class Deployment:
    """The part of a repository that is deployed to one cluster.

    Attributes:
        root: The value for `throwaway.root`.
        cluster: The Flux root with its descendants; None for Argo CD.
        applications: Argo CD's root Applications and ApplicationSets.
        objects: The rendered objects, including those of local charts. For Argo CD these are all objects of the
            repository, because generators may deploy more than the files show.

    """

    repository: Repository
    controller: Literal["Flux", "Argo CD"]
    root: str
    cluster: Cluster | None
    applications: tuple[RenderedObject, ...]
    objects: tuple[RenderedObject, ...]
    releases: tuple[HelmRelease, ...]

    def check_root(self) -> None:
        """Raise UserError if Flux' root renders no object, so that nothing could be examined or tested."""
        if self.cluster and not self.cluster.objects:
            name = "/".join(self.cluster.root.key)
            causes = [
                f": {file.place}: {file.why}" for file in self.repository.unread if file.renderer == name
            ]
            raise UserError(
                f"the root {self.root} deploys nothing{causes[0] if causes else ''}",
                "correct the root Kustomization, or set throwaway.root to another one",
            )

    def list_new_errors(self, earlier: Deployment) -> Iterator[UnreadFile]:
        """Yield the deployed inputs that do not render, although they did in an earlier revision."""
        known = {(unread.renderer, unread.place.file) for unread in earlier.repository.unread}
        for unread in self.repository.unread:
            is_new = (unread.renderer, unread.place.file) not in known
            if is_new and self._deploys(unread) and _is_fault_of_the_files(unread):
                yield unread

    def _deploys(self, unread: UnreadFile) -> bool:
        """Whether a failed render is part of this deployment. With Flux, a Kustomization must need it."""
        return unread.kind == "rendered" and (self.cluster is None or bool(unread.renderer))

    def resolve_cluster(self, body: Any) -> Any:
        """Return a manifest in which a name for Argo CD's own cluster is replaced by its URL."""
        secrets_by_name = find_own_cluster_names(self.repository)
        if str(get(body, "spec", "destination", "name")) in secrets_by_name:
            return {**body, "spec": {**body["spec"], "destination": {"server": _OWN_SERVER}}}
        data = get(body, "data")
        registers_own_cluster = any(
            secret and secret.get("data") == data for secret in secrets_by_name.values()
        )
        return {**body, "stringData": {"server": _OWN_SERVER}} if data and registers_own_cluster else body

    def list_hosts(self) -> set[str]:
        """Return the hostnames that routes publish. A wildcard or a template stands for its parent domain."""
        bodies = [(obj.kind, obj.body) for obj in self.objects if not obj.kind or _ROUTING.search(obj.kind)]
        bodies += [("", release.values) for release in self.releases]
        hosts: set[str] = set()
        for kind, body in bodies:
            for path, value in walk_values(body):
                if isinstance(value, str) and _is_host_field((kind, *path)):
                    hosts.update(_HOST.findall(value.lower()))
        return {host for host in hosts if not host.endswith((".svc", ".cluster.local"))}


def _is_fault_of_the_files(unread: UnreadFile) -> bool:
    """Whether a render would also fail in a cluster, and not only for lack of a download on this machine."""
    if file_name_of(unread.place.file) == CHART_FILE:
        return unread.broken
    return bool(unread.cause) and not unread.elsewhere


def name_release(release: HelmRelease) -> str:
    """Return a release's name in the settings. A chart without a manifest needs its folder to be unique."""
    obj = release.object
    if obj.kind == "ApplicationSet" or obj.get("spec", "sources"):  # the object has other content too
        return f"Chart {release.release_name}/{file_name_of(release.chart)}"
    if obj.api_version:
        return str(obj)
    return f"Chart {join_path(folder_of(obj.file), file_name_of(release.chart))}"


def _is_host_field(path: tuple[str | int, ...]) -> bool:
    """Whether a field holds a hostname that a route publishes. `path` begins with the object's kind."""
    *parents, field = (step for step in path if isinstance(step, str))
    is_in_route = _ROUTING.search(" ".join(parents)) is not None
    names_a_backend = "destination" in parents or "filters" in parents
    return is_in_route and not names_a_backend and field in _HOST_KEYS


def read_deployment(copy: Copy, root: str | None) -> Deployment:
    """Render the copy, and select a Flux root or else Argo CD's. Raises UserError unless exactly one root matches."""
    repository = read.read(
        copy.root, copy.root.parent, ("yaml", "rendered", "hcl"), (*copy.names, *copy.links), copy.outputs
    )
    selected_root = None if root is None else join_path("", root)
    clusters = {
        cluster.root.path or "": cluster
        for cluster in sorted(repository.clusters, key=lambda cluster: -len(cluster.objects))
    }
    if selected_root is None and len(clusters) > 1:
        raise SeveralRoots(_rank_flux_roots(repository, clusters))
    cluster = next(iter(clusters.values()), None) if selected_root is None else clusters.get(selected_root)
    if cluster:
        if resource_sets.convert(copy, cluster.objects):
            return read_deployment(copy, cluster.root.path or ".")
        return _build_flux_deployment(repository, cluster)
    has_applications = any(map(argo.is_application, (*repository.objects, *repository.charted)))
    # The Applications may be values of the chart argocd-apps. Write them as manifests, and read again.
    if not (clusters or has_applications) and argocd_apps.write_manifests(copy, repository.releases):
        return read_deployment(copy, root)
    folder, applications = _find_root_applications(repository, selected_root, clusters)
    objects, releases = _drop_left_out(repository.objects, repository.releases)
    return Deployment(repository, "Argo CD", folder or ".", None, applications, objects, releases)


def _rank_flux_roots(repository: Repository, roots: Iterable[str]) -> list[str]:
    """Put the roots that Flux Operator syncs first: a repository that has moved to it often keeps its former root."""
    values = (entry for document in repository.documents for entry in walk_values(document.body))
    synced = {join_path("", str(value)) for path, value in values if path[-2:] == ("sync", "path")}
    return [root or "." for root in sorted(roots, key=lambda root: root not in synced)]


def _build_flux_deployment(repository: Repository, cluster: Cluster) -> Deployment:
    foreign_ids = {id(obj) for other in repository.clusters if other is not cluster for obj in other.objects}
    own_releases = [release for release in repository.releases if id(release.object) not in foreign_ids]
    synced_by_argo = [obj for output in repository.synced for obj in output.objects]
    objects, releases = _drop_left_out((*cluster.objects, *synced_by_argo), own_releases)
    return Deployment(repository, "Flux", cluster.root.path or ".", cluster, (), objects, releases)


def _drop_left_out(
    objects: Iterable[RenderedObject], releases: Iterable[HelmRelease]
) -> tuple[tuple[RenderedObject, ...], tuple[HelmRelease, ...]]:
    deployed_releases = tuple(release for release in releases if not _is_left_out(release.object))
    chart_objects = (obj for release in deployed_releases for obj in release.rendered or ())
    return tuple(obj for obj in (*objects, *chart_objects) if not _is_left_out(obj)), deployed_releases


def _is_left_out(obj: RenderedObject) -> bool:
    return bool(obj.get("metadata", "annotations", LEFT_OUT_ANNOTATION))


def _find_root_applications(
    repository: Repository, selected_root: str | None, flux_roots: Iterable[str]
) -> tuple[str, tuple[RenderedObject, ...]]:
    """Return the folder of the Applications that no other one creates, and those Applications. Raises UserError."""
    applications = {
        _make_object_key(obj): obj
        for obj in (*repository.objects, *repository.charted)
        if argo.is_application(obj) and not _is_left_out(obj) and _is_selected(obj, selected_root)
    }
    descendants = _map_descendants(repository)
    roots_by_folder = defaultdict[str, list[RenderedObject]](list)
    for key, obj in applications.items():
        creators = {other for other in applications if key in descendants[other]}
        # A root often manages itself, directly or through one of its children.
        if creators <= descendants[key]:
            roots_by_folder[folder_of(obj.file) if selected_root is None else selected_root].append(obj)
    if not roots_by_folder:
        where = "the repository" if selected_root is None else f"throwaway.root ({selected_root})"
        known = " or ".join(path or "." for path in flux_roots)
        advice = "pass the checkout of the manifests with --repository"
        raise UserError(
            f"{where} has no root Kustomization of Flux and no Application of Argo CD",
            f"set throwaway.root to {known}" if known else advice,
        )
    sizes = {
        folder: sum(1 + len(descendants[_make_object_key(obj)]) for obj in roots)
        for folder, roots in roots_by_folder.items()
    }
    if len(sizes) > 1:
        folders = sorted(sizes, key=lambda folder: -sizes[folder])
        # Roots such as "apps" and "infrastructure" are layers of one cluster.
        common_folder = [] if any(map(_ENVIRONMENT.search, folders)) else [posixpath.commonpath(folders)]
        raise SeveralRoots([folder or "." for folder in dict.fromkeys([*common_folder, *folders])])
    ((folder, roots),) = roots_by_folder.items()
    return folder, tuple(roots)


def _is_selected(obj: RenderedObject, root: str | None) -> bool:
    """Whether an object is in the file or folder of `throwaway.root`. Without that setting, every object is."""
    return root is None or obj.file == root or is_within(obj.file, root)


def _make_object_key(obj: RenderedObject) -> str:
    return f"{obj.file} {obj.kind} {obj.name}"


def _map_descendants(repository: Repository) -> defaultdict[str, set[str]]:
    children = defaultdict[str, set[str]](set)
    for output in repository.synced:
        created = (*output.objects, *((output.release and output.release.rendered) or ()))
        children[_make_object_key(output.source.object)].update(map(_make_object_key, created))
    return defaultdict(set, {key: set(_walk_descendants(children, key)) for key in list(children)})


def _walk_descendants(children: defaultdict[str, set[str]], start: str) -> Iterator[str]:
    seen, pending = set[str](), list(children[start])
    while pending:
        if (key := pending.pop()) not in seen:
            seen.add(key)
            pending += children.get(key, ())
            yield key
