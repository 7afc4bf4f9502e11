"""Render local charts with ``helm template``, omitting dependencies that Helm would have to download.

Each chart is first "staged": copied to a temporary folder without those dependencies. A chart that fails to render is
recorded as an ``UnreadFile``.
"""

import json
import re
import shutil
import tempfile
from collections.abc import Iterator, Mapping
from concurrent.futures import Future
from dataclasses import replace
from pathlib import Path

import yaml

from clusterspec.bootstrap.repository.reading import limits, yamls
from clusterspec.bootstrap.repository.reading.charts import CHART_FILE
from clusterspec.bootstrap.repository.reading.helm import Chart, HelmRelease
from clusterspec.bootstrap.repository.reading.kubernetes import build_object, extract_manifests
from clusterspec.bootstrap.repository.reading.kustomize import (
    RenderOutput,
    strip_quoted_content,
    to_builtin_types,
)
from clusterspec.bootstrap.repository.reading.paths import file_name_of, is_within, join_path
from clusterspec.bootstrap.repository.reading.rendering import RenderTracker
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject, UnreadFile, get
from clusterspec.core.jsonobjects import filter_mappings

_SOURCE_COMMENT = re.compile(r"^# Source: [^/\n]+/(.+)$", re.MULTILINE)
_UNSTAGED_FILES = {CHART_FILE, "Chart.lock", "requirements.lock", "requirements.yaml", "values.schema.json"}
"""Files that are not staged, because they refer to charts or schemas that Helm would download."""
_SYNTAX_ERROR = re.compile(r"(?<!YAML )parse error (?:at|in) |cannot load values\.yaml")
_VALUES_DEPENDENT_ERROR = re.compile(r"YAML parse error|execution error|executing \"|error calling ")
_NEEDS_CLUSTER = re.compile(r"\blookup\s|\.Capabilities\b")
_UNRESOLVED_VALUE = re.compile(r"\$\{|\{\{|ENC\[")
_UNSUPPORTED_ARGO_INPUTS = re.compile(r"'(?:fileParameters|plugin|templatePatch)':")
_MANIFEST_FOLDER = re.compile(r"(^|/)(templates|crds|charts)/")
_SKIP_SCHEMA_FLAG = "--skip-schema-validation"
_MAX_NAME_LENGTH = 53
_MAX_NESTING = 5


class ChartRenderer:
    """Renders the charts of a repository.

    ``own`` has the repository's charts by folder. ``used`` collects the folders of the charts that a release uses,
    directly or as a subchart.
    """

    def __init__(self, rendering: RenderTracker, own: Mapping[str, Chart]) -> None:
        self._rendering = rendering
        self._files = rendering.files
        self.own = own
        self.used: set[str] = set()

    def render_releases(self, releases: list[HelmRelease]) -> Iterator[HelmRelease]:
        """Yield the releases, with rendered objects for those that use a local chart."""
        futures = [
            self._start_render(release, release.local) if release.local else None for release in releases
        ]
        for release, future in zip(releases, futures, strict=True):
            if release.local is None or future is None:
                yield release
            else:
                yield replace(release, rendered=self._parse_output(release, release.local, future.result()))

    def _list_files(self, chart: Chart) -> list[str]:
        return [name for name in (*self._files.names, *self._files.links) if is_within(name, chart.folder)]

    def _start_render(self, release: HelmRelease, chart: Chart) -> Future[RenderOutput]:
        self.used.add(chart.folder)
        runner = self._rendering.renderer.runner
        work_dir = Path(tempfile.mkdtemp(prefix="chart-", dir=self._rendering.renderer.scratch))
        name = re.sub(r"[^a-z0-9]+", "-", release.release_name.lower())[:_MAX_NAME_LENGTH].strip("-")
        arguments = [
            name or "release",
            str(work_dir / "chart"),
            f"--values={work_dir}/values.yaml",
            "--include-crds",
        ]
        arguments += ["--skip-tests", f"--namespace={release.namespace or 'default'}"]

        def render() -> RenderOutput:
            if release.object.get("spec", "postRenderers"):
                return RenderOutput(error="its postRenderers are not applied here")
            names = (file[len(chart.folder) :] for file in self._list_files(chart))
            if not any(map(_MANIFEST_FOLDER.search, names)) and not self._find_subcharts(chart):
                return RenderOutput()
            try:
                self._stage(chart, work_dir / "chart", 0)
            except (OSError, limits.LimitExceeded) as error:
                return RenderOutput(error=f"a file of it is not read: {getattr(error, 'strerror', error)}")
            (work_dir / "values.yaml").write_text(
                yaml.safe_dump(to_builtin_types(release.values)), encoding="utf-8"
            )
            output = runner.run("helm", [*arguments, _SKIP_SCHEMA_FLAG])
            if _SKIP_SCHEMA_FLAG in output.error:  # Helm before 3.16
                output = runner.run("helm", arguments)
            return replace(output, error=output.error.replace(f"{work_dir}/", ""))

        return runner.submit(render)

    def _find_subcharts(self, chart: Chart) -> dict[str, Chart]:
        """Return a chart's local subcharts and dependencies, keyed by their folder name under ``charts/``."""
        charts_folder = join_path(chart.folder, "charts")
        subcharts = {
            file_name_of(folder): subchart
            for folder, subchart in self.own.items()
            if folder == join_path(charts_folder, file_name_of(folder))
        }
        for dependency in filter_mappings(get(chart.document.body, "dependencies")):
            address = str(dependency.get("repository"))
            other = self.own.get(join_path(chart.folder, address.removeprefix("file://")))
            if address.startswith("file://") and other is not None and other not in subcharts.values():
                subcharts[file_name_of(other.folder)] = other
        return subcharts

    def _stage(self, chart: Chart, destination: Path, depth: int) -> None:
        """Copy a chart and its local subcharts to ``destination``, and drop its remote dependencies."""
        if depth > _MAX_NESTING:
            raise limits.LimitExceeded(f"charts are nested above the limit of {_MAX_NESTING} levels")
        subcharts = self._find_subcharts(chart)
        available = {subchart.name for subchart in subcharts.values()}
        destination.mkdir(parents=True)
        for name in self._list_files(chart):
            relative_path = name[len(chart.folder) :].lstrip("/")
            is_subchart = relative_path.startswith("charts/")
            if is_subchart and relative_path.count("/") == 1 and relative_path.endswith(".tgz"):
                available.add(re.sub(r"-v?\d+\.\d+.*", "", file_name_of(relative_path)))
            elif is_subchart or relative_path in _UNSTAGED_FILES or self._files.real(name) not in self._files:
                continue
            if self._files.size(name) > limits.MAX_MANIFEST_BYTES:
                raise limits.LimitExceeded(
                    f"{name} is above the limit of {limits.MAX_MANIFEST_BYTES // limits.MIB} MiB"
                )
            (destination / relative_path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(self._files.root / name, destination / relative_path)
        for name, subchart in subcharts.items():
            self.used.add(subchart.folder)
            self._stage(subchart, destination / "charts" / name, depth + 1)
        metadata = to_builtin_types(chart.document.body)
        metadata.pop("kubeVersion", None)
        metadata["dependencies"] = [
            dependency
            for dependency in filter_mappings(metadata.get("dependencies"))
            if str(dependency.get("name")) in available
        ]
        (destination / CHART_FILE).write_text(json.dumps(metadata, ensure_ascii=False), encoding="utf-8")

    def _parse_output(
        self, release: HelmRelease, chart: Chart, rendered: RenderOutput
    ) -> tuple[RenderedObject, ...] | None:
        """Parse Helm's output into objects. If Helm failed, record the chart as unread and return None."""
        objects: list[RenderedObject] = []
        error = rendered.error.removeprefix("Error: ").partition("\n\n")[0]
        for part in re.split(r"(?m)^---\n(?=# Source: )", rendered.text):
            source = _SOURCE_COMMENT.search(part)
            file = join_path(chart.folder, source[1]) if source else ""
            file = file if file in self._files else chart.document.file
            documents, parse_errors = yamls.parse_documents(file, part)
            error = error or next((unread.why for unread in parse_errors), "")
            text = self._files.read_lossy(file) or ""
            for body in (body for document in documents for body in extract_manifests(document.body)):
                obj = build_object(body, None)
                namespace = obj.namespace or release.namespace
                obj = replace(
                    obj, namespace=namespace, generated_in=file, renderer=str(release), template=text
                )
                objects.append(self._rendering.scopes.normalize_namespace(obj))
        self._rendering.used |= dict.fromkeys(self._list_files(chart), "chart")
        if not error:
            return tuple(objects)
        self._record_failure(release, chart, error)
        return None

    def _record_failure(self, release: HelmRelease, chart: Chart, error: str) -> None:
        names = (name for name in self._list_files(chart) if not name.endswith((".md", ".tgz")))
        text = "\n".join(self._files.read_lossy(name) or "" for name in names)
        reason = f"the chart {chart.folder or '.'} is not rendered: {strip_quoted_content(' '.join(error.split()))}"
        is_broken = bool(_SYNTAX_ERROR.search(error))
        if not is_broken and _VALUES_DEPENDENT_ERROR.search(error):
            is_broken = self._has_all_inputs(release, chart, text)
        place, renderer = FileLocation(chart.document.file), release.object.renderer
        self._rendering.record_unread(
            UnreadFile(place, "rendered", reason, text, cause=error, renderer=renderer, broken=is_broken)
        )

    def _has_all_inputs(self, release: HelmRelease, chart: Chart, text: str) -> bool:
        """Whether this render matches a controller's: it has all values and dependencies, and needs no cluster."""
        owner = release.object
        return not (
            owner.kind == "Chart"
            or owner.get("spec", "valuesFrom")
            or get(chart.document.body, "dependencies")
            or join_path(chart.folder, "requirements.yaml") in self._files
            or any(unread.place.file == owner.file for unread in self._rendering.unread)
            or _NEEDS_CLUSTER.search(text)
            or _UNRESOLVED_VALUE.search(str(release.values))
            or _UNSUPPORTED_ARGO_INPUTS.search(str(owner.body))
        )
