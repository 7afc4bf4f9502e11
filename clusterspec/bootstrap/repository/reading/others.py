"""Render everything that Flux does not apply: Argo CD Applications, kustomizations, charts and manifests.

An input that cannot be rendered is recorded as an ``UnreadFile``, so that the report can say what was not checked.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from clusterspec.bootstrap.repository.reading import argo, charts
from clusterspec.bootstrap.repository.reading.argo import Source, SourceOutput
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.helm_template import ChartRenderer
from clusterspec.bootstrap.repository.reading.kustomize import Render
from clusterspec.bootstrap.repository.reading.paths import NOT_APPLIED_PATH, folder_of
from clusterspec.bootstrap.repository.reading.rendering import RenderTracker
from clusterspec.bootstrap.repository.reading.sources import normalize_repo_url
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject, UnreadFile, get

_MAX_NESTING = 10
"""Maximum nesting depth of the app-of-apps pattern."""


class NonFluxReader:
    """Collects the objects and Helm releases that Flux does not manage.

    Attributes:
        applied: The objects that Argo CD Applications apply.
        releases: The Helm releases that an Application or an applied kustomization installs.
        unused_releases: The Helm releases that nothing is known to install.
        foreign: The Application sources that point to other repositories.
        synced: The output of each Application source.
    """

    def __init__(
        self,
        rendering: RenderTracker,
        helm: ChartRenderer,
        written: tuple[RenderedObject, ...],
        own: set[str],
    ) -> None:
        """``written`` has the unrendered objects. ``own`` has this repository's URLs, and receives inferred ones."""
        self._rendering = rendering
        self._index = rendering.known
        self._helm = helm
        self._written = written
        self._own_urls = own
        self._seen: set[tuple[FileLocation, str]] = set()
        self._top_level_objects: dict[str, tuple[RenderedObject, ...]] = {}
        self._applied_folders: set[str] = set()
        self.applied: list[RenderedObject] = []
        self.releases: list[HelmRelease] = []
        self.unused_releases: list[HelmRelease] = []
        self.foreign: list[Source] = []
        self.synced: list[SourceOutput] = []

    @property
    def unused(self) -> list[RenderedObject]:
        """The objects that neither Flux nor an Application is known to apply so far. Final only after ``read``."""
        rendered = (
            obj
            for folder, objects in self._top_level_objects.items()
            if folder not in self._applied_folders
            for obj in objects
        )
        return [*rendered, *(obj for obj in self._written if obj.file not in self._rendering.used)]

    def read(self, flux_objects: Iterable[RenderedObject], *, tell: bool) -> None:
        """Render all folders and charts that were not already rendered for Flux.

        ``flux_objects`` may include Argo CD Applications. With ``tell``, a folder that Kustomize rejects is reported
        as unread; otherwise its files are checked without rendering.
        """
        flux_folders = set(self._rendering.folders)
        top_level_folders = (
            top
            for top in self._index.tops()
            if top not in flux_folders and not NOT_APPLIED_PATH.search(f"{top}/")
        )
        self._top_level_objects = self._rendering.standalone(top_level_folders, tell=tell)
        self._follow_applications(
            [*flux_objects, *(obj for obj in self.unused if not NOT_APPLIED_PATH.search(obj.file))]
        )
        self._render_kustomize_charts(flux_folders)
        self._render_unused_charts()

    def _render_kustomize_charts(self, flux_folders: set[str]) -> None:
        for folder in sorted(self._rendering.folders & self._index.documents.keys()):
            document = self._index.documents[folder]
            releases = list(charts.kustomization_releases(document, self._helm.own, self._index.by_file))
            if not releases:
                continue
            argo_inputs = (self._index.reach(top) for top in self._applied_folders)
            if folder in flux_folders or any(folder in inputs.folders for inputs in argo_inputs):
                self.releases += self._helm.render_releases(releases)
            else:
                self.unused_releases += self._helm.render_releases(releases)

    def _render_unused_charts(self) -> None:
        for folder, chart in sorted(self._helm.own.items()):
            is_library = get(chart.document.body, "type") == "library"
            if folder not in self._helm.used and not is_library and not NOT_APPLIED_PATH.search(f"{folder}/"):
                chart_object = charts.make_chart_placeholder(chart.name, chart.document)
                standalone = charts.build_release(
                    chart_object, folder, chart.version, chart.document.at(), (), local=chart
                )
                (release,) = self._helm.render_releases([standalone])
                self.unused_releases.append(release)
                self._follow_applications(release.rendered or ())

    def _follow_applications(self, objects: Iterable[RenderedObject]) -> None:
        """Read the sources of the Applications among the objects, recursively."""
        files = self._index.files
        folders = files.folders
        pending_objects = list(objects)
        for _ in range(_MAX_NESTING):
            sources = [
                source
                for obj in pending_objects
                if argo.is_application(obj)
                for source in argo.list_sources(obj, folders, files)
            ]
            local_sources = (
                source for source in sources if not source.text("chart") and source.path in folders - {""}
            )
            self._own_urls.update(normalize_repo_url(source.text("repoURL")) for source in local_sources)
            outputs = [self._collect_output(source) for source in self._skip_seen(sources)]
            releases = list(
                self._helm.render_releases([output.release for output in outputs if output.release])
            )
            rendered = iter(releases)
            for output in outputs:
                self.synced.append(replace(output, release=next(rendered)) if output.release else output)
            self.releases += releases
            pending_objects = [
                *(obj for output in outputs for obj in output.objects),
                *(obj for release in releases for obj in release.rendered or ()),
            ]

    def _skip_seen(self, sources: list[Source]) -> Iterator[Source]:
        for source in sources:
            key = source.at(), f"{source.name} {source.namespace} {source.body}"
            if key not in self._seen:
                self._seen.add(key)
                yield source

    def _collect_output(self, source: Source) -> SourceOutput:
        """Read a source. Its output is what ``_read_source`` appends to ``applied`` and to the unreadable inputs."""
        objects_before, unread_before = len(self.applied), len(self._rendering.unread)
        release = self._read_source(source)
        is_complete = all(unread.cause == "chart" for unread in self._rendering.unread[unread_before:])
        return SourceOutput(source, tuple(self.applied[objects_before:]), release, is_complete)

    def _read_source(self, source: Source) -> HelmRelease | None:
        """Read a source; return its release if it is a chart."""
        url, files = source.text("repoURL"), self._index.files
        path = files.real(source.path)
        if argo.TEMPLATE_OPEN in url + source.text("chart") + path:
            reason = "the output of its generator cannot be determined"
            text = f"kind: {source.object.kind} {source.text('path')}"
            self._record_unread(source, "path", reason, text, elsewhere=True)
        elif source.text("chart") or (url.startswith("oci://") and not path):
            return self._read_chart_source(source, None)
        elif normalize_repo_url(url) not in self._own_urls and (path or self._own_urls):
            self.foreign.append(source)
            if "path" in source.body:
                reason = f"its source {normalize_repo_url(url)} is another repository"
                self._record_unread(source, "repoURL", reason, f"{url} {path}", elsewhere=True)
        elif "path" not in source.body:
            pass  # A `ref` source only provides values files to another source.
        elif path not in files.folders:
            self._record_unread(
                source, "path", f"the path {path} of {source.object} is not a folder in the repository", None
            )
        elif "plugin" in source.body and path not in self._index.names and path not in self._helm.own:
            self._record_unread(source, "plugin", "it is rendered by a plugin, and plugins are not run", None)
        elif path in self._helm.own and path not in self._index.names:
            return self._read_chart_source(source, path)
        else:
            read_objects = self._render_kustomization if path in self._index.names else self._read_directory
            for obj in read_objects(source, path):
                namespaced = replace(obj, namespace=obj.namespace or source.namespace)
                self.applied.append(self._rendering.scopes.normalize_namespace(namespaced))
        return None

    def _read_chart_source(self, source: Source, path: str | None) -> HelmRelease | None:
        if path is not None and argo.has_open_values(source):
            # Rendering a local chart with only its default values would produce the wrong objects.
            self._record_unread(source, "helm", "its values are a template that is not expanded", None)
            self._helm.used.add(path)
            return None
        lenient = get(source.body, "helm", "ignoreMissingValueFiles") is True
        for name, place in argo.value_files(source):
            if name not in self._index.files and not lenient:
                reason = f"its values {name} are not in the repository"
                self._rendering.record_unread(UnreadFile(place, "rendered", reason, name, elsewhere=True))
        return argo.build_release(source, None if path is None else self._helm.own[path], self._index.by_file)

    def _render_kustomization(self, source: Source, path: str) -> tuple[RenderedObject, ...]:
        self._applied_folders.add(path)
        spec, renderer = argo.kustomize_overrides(source), self._rendering.renderer
        if not spec and path in self._top_level_objects:
            return self._top_level_objects[path]
        rendered = renderer.start_render(path, spec).result()
        if not self._rendering.record_render(path, renderer.reach(path, spec), rendered):
            return ()
        objects = self._rendering.objects(rendered.text, path or ".", source.at("path"))
        self._rendering.renders.append(Render(path, objects))
        return objects

    def _read_directory(self, source: Source, path: str) -> list[RenderedObject]:
        resolved_source = replace(source, body={**source.body, "path": path})
        objects = [obj for obj in self._written if argo.includes_file(resolved_source, obj.file)]
        if any(folder_of(name) == path for name in self._index.files.with_suffixes(".jsonnet")):
            self._record_unread(source, "path", f"the path {path or '.'} has Jsonnet, which is not run", None)
        elif not objects:
            self._record_unread(
                source, "path", f"the path {path or '.'} of {source.object} has no manifest", ""
            )
        self._rendering.used |= {obj.file: "resource" for obj in objects}
        return objects

    def _record_unread(
        self, source: Source, key: str, reason: str, text: str | None, *, elsewhere: bool = False
    ) -> None:
        cause = "source" if key == "repoURL" else ""
        self._rendering.record_unread(UnreadFile(source.at(key), "rendered", reason, text, elsewhere, cause))
