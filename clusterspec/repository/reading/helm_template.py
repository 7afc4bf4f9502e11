"""Render local charts with ``helm template``, omitting dependencies that Helm would have to download."""

from __future__ import annotations

import json
import re
import shutil
import tempfile
from collections.abc import Iterator, Mapping
from concurrent.futures import Future
from dataclasses import replace
from pathlib import Path

import yaml

from clusterspec.repository.reading import limits, yamls
from clusterspec.repository.reading.charts import CHART
from clusterspec.repository.reading.helm import Chart, HelmRelease
from clusterspec.repository.reading.kubernetes import bodies, of_body
from clusterspec.repository.reading.kustomize import Rendered, plain, unquoted
from clusterspec.repository.reading.paths import base_of, join, within
from clusterspec.repository.reading.rendering import Rendering
from clusterspec.repository.values import Object, Place, Unread, get, maps

_SOURCE = re.compile(r"^# Source: [^/\n]+/(.+)$", re.MULTILINE)
_LEFT_OUT = {CHART, "Chart.lock", "requirements.lock", "requirements.yaml", "values.schema.json"}
"""Files that are not staged, because they refer to charts or schemas that Helm would download."""
_SYNTAX = re.compile(r"(?<!YAML )parse error (?:at|in) |cannot load values\.yaml")
_WITH_THESE_VALUES = re.compile(r"YAML parse error|execution error|executing \"|error calling ")
_OF_A_CLUSTER = re.compile(r"\blookup\s|\.Capabilities\b")
_OPEN = re.compile(r"\$\{|\{\{|ENC\[")
_OTHER_INPUTS = re.compile(r"'(?:fileParameters|plugin|templatePatch)':")
_NO_SCHEMA = "--skip-schema-validation"
_LONGEST_NAME = 53
_MOST_NESTED = 5


class Charts:
    """Renders the charts of a repository."""

    def __init__(self, rendering: Rendering, own: Mapping[str, Chart]) -> None:
        self._rendering = rendering
        self._files = rendering.files
        self.own = own
        self.used: set[str] = set()

    def rendered(self, releases: list[HelmRelease]) -> Iterator[HelmRelease]:
        """Yield the releases, with rendered objects for those that use a local chart."""
        asked = [self._ask(each, each.local) if each.local else None for each in releases]
        for release, answer in zip(releases, asked, strict=True):
            if release.local is None or answer is None:
                yield release
            else:
                yield replace(release, rendered=self._objects(release, release.local, answer.result()))

    def _names(self, chart: Chart) -> list[str]:
        return [name for name in (*self._files.names, *self._files.links) if within(name, chart.folder)]

    def _ask(self, release: HelmRelease, chart: Chart) -> Future[Rendered]:
        self.used.add(chart.folder)
        runner = self._rendering.renderer.runner
        place = Path(tempfile.mkdtemp(prefix="chart-", dir=self._rendering.renderer.scratch))
        name = re.sub(r"[^a-z0-9]+", "-", release.release_name.lower())[:_LONGEST_NAME].strip("-")
        arguments = [
            name or "release",
            str(place / "chart"),
            f"--values={place}/values.yaml",
            "--include-crds",
        ]
        arguments += ["--skip-tests", f"--namespace={release.namespace or 'default'}"]

        def render() -> Rendered:
            if release.object.get("spec", "postRenderers"):
                return Rendered(error="its postRenderers are not applied here")
            if not any(
                re.search(r"(^|/)(templates|crds|charts)/", each[len(chart.folder) :])
                for each in self._names(chart)
            ) and not self._inner(chart):
                return Rendered()
            try:
                self._stage(chart, place / "chart", 0)
            except (OSError, limits.Beyond) as error:
                return Rendered(error=f"a file of it is not read: {getattr(error, 'strerror', error)}")
            (place / "values.yaml").write_text(yaml.safe_dump(plain(release.values)), encoding="utf-8")
            done = runner.run("helm", [*arguments, _NO_SCHEMA])
            if _NO_SCHEMA in done.error:  # Helm before 3.16
                done = runner.run("helm", arguments)
            return replace(done, error=done.error.replace(f"{place}/", ""))

        return runner.submit(render)

    def _inner(self, chart: Chart) -> dict[str, Chart]:
        """Return a chart's local subcharts and dependencies, keyed by their folder name under ``charts/``."""
        below = join(chart.folder, "charts")
        found = {
            base_of(folder): each
            for folder, each in self.own.items()
            if folder == join(below, base_of(folder))
        }
        for each in maps(get(chart.document.body, "dependencies")):
            address = str(each.get("repository"))
            other = self.own.get(join(chart.folder, address.removeprefix("file://")))
            if address.startswith("file://") and other is not None and other not in found.values():
                found[base_of(other.folder)] = other
        return found

    def _stage(self, chart: Chart, place: Path, depth: int) -> None:
        if depth > _MOST_NESTED:
            raise limits.Beyond(f"charts are nested above the limit of {_MOST_NESTED} levels")
        inner = self._inner(chart)
        there = {each.name for each in inner.values()}
        place.mkdir(parents=True)
        for name in self._names(chart):
            own = name[len(chart.folder) :].lstrip("/")
            if own.startswith("charts/") and own.count("/") == 1 and own.endswith(".tgz"):
                there.add(re.sub(r"-v?\d+\.\d+.*", "", base_of(own)))
            elif own in _LEFT_OUT or own.startswith("charts/") or self._files.real(name) not in self._files:
                continue
            if self._files.size(name) > limits.LARGEST_MANIFEST:
                raise limits.Beyond(
                    f"{name} is above the limit of {limits.LARGEST_MANIFEST // limits.MIB} MiB"
                )
            (place / own).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(self._files.root / name, place / own)
        for name, each in inner.items():
            self.used.add(each.folder)
            self._stage(each, place / "charts" / name, depth + 1)
        described = plain(chart.document.body)
        described.pop("kubeVersion", None)
        described["dependencies"] = [
            each for each in maps(described.get("dependencies")) if str(each.get("name")) in there
        ]
        (place / CHART).write_text(json.dumps(described, ensure_ascii=False), encoding="utf-8")

    def _objects(self, release: HelmRelease, chart: Chart, rendered: Rendered) -> tuple[Object, ...] | None:
        found: list[Object] = []
        error = rendered.error.removeprefix("Error: ").partition("\n\n")[0]
        for part in re.split(r"(?m)^---\n(?=# Source: )", rendered.text):
            source = _SOURCE.search(part)
            file = join(chart.folder, source[1]) if source else ""
            file = file if file in self._files else chart.document.file
            documents, wrong = yamls.documents(file, part)
            error = error or next((each.why for each in wrong), "")
            text = self._files.glance(file) or ""
            for body in (body for each in documents for body in bodies(each.body)):
                one = of_body(body, None)
                namespace = one.namespace or release.namespace
                one = replace(
                    one, namespace=namespace, generated_in=file, renderer=str(release), template=text
                )
                found.append(self._rendering.scopes.without_wrong(one))
        names = self._names(chart)
        self._rendering.used |= dict.fromkeys(names, "chart")
        if not error:
            return tuple(found)
        text = "\n".join(
            self._files.glance(name) or "" for name in names if not name.endswith((".md", ".tgz"))
        )
        why = f"the chart {chart.folder or '.'} is not rendered: {unquoted(' '.join(error.split()))}"
        self._rendering.lacks(
            Unread(
                Place(chart.document.file),
                "rendered",
                why,
                text,
                cause=error,
                renderer=release.object.renderer,
                broken=bool(_SYNTAX.search(error))
                or (bool(_WITH_THESE_VALUES.search(error)) and self._has_all_inputs(release, chart, text)),
            )
        )
        return None

    def _has_all_inputs(self, release: HelmRelease, chart: Chart, text: str) -> bool:
        """Whether this render matches a controller's: it has all values and dependencies, and needs no cluster."""
        by = release.object
        return not (
            by.kind == "Chart"
            or by.get("spec", "valuesFrom")
            or get(chart.document.body, "dependencies")
            or join(chart.folder, "requirements.yaml") in self._files
            or any(unread.place.file == by.file for unread in self._rendering.unread)
            or _OF_A_CLUSTER.search(text)
            or _OPEN.search(str(release.values))
            or _OTHER_INPUTS.search(str(by.body))
        )
