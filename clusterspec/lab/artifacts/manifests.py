"""Extract upstream Kubernetes manifests and Helm charts for the lab.

They come from the same Go modules as the programs, at the versions pinned in pins.toml.
"""

import json
import shutil
from dataclasses import asdict
from pathlib import Path

from clusterspec.lab.artifacts import charts
from clusterspec.lab.artifacts.pins import GoModule, Pins
from clusterspec.lab.artifacts.source import download_source
from clusterspec.lab.artifacts.toolchain import Go
from clusterspec.target.programs import cache

CHARTS = "charts"
"""The folder with the files of a Helm repository."""
_CACHE_VERSION = b"4"  # increase it when the output changes for the same inputs


def key(pins: Pins) -> str:
    """The cache key: the files and charts, with their modules' versions."""
    modules = {module.name: _serialize_pin(module) for module in _modules_with_manifests(pins)}
    return cache.key({"recipe": _CACHE_VERSION} | modules)


def _serialize_pin(module: GoModule) -> bytes:
    chart_settings = [asdict(chart) for chart in module.charts]
    pin = [module.module, module.version, module.go_sum, module.manifests, chart_settings]
    return json.dumps(pin, sort_keys=True).encode()


def _modules_with_manifests(pins: Pins) -> tuple[GoModule, ...]:
    return tuple(module for module in (*pins.modules, *pins.libraries) if module.manifests or module.charts)


def export(pins: Pins, go: Go, into: Path, *, build_cache: Path) -> None:
    """Write each module's manifest files to the folder of its name below ``into``, and all charts to `CHARTS`."""
    chart_files: list[charts.Files] = []
    for module in _modules_with_manifests(pins):
        source = download_source(module, go, build_cache)
        for pattern in module.manifests:
            (into / module.name).mkdir(exist_ok=True)
            for file in source.glob(pattern):
                shutil.copyfile(file, into / module.name / file.name)
        chart_files += [charts.read(chart, source, module.version) for chart in module.charts]
    charts.publish(chart_files, into / CHARTS)
