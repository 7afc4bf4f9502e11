"""Builds the products of `pins.toml`, and unpacks Debian's, into the cache of the lab's own artifacts."""

from __future__ import annotations

import subprocess
import tempfile
from functools import cache
from pathlib import Path

from clusterspec.lab.artifacts import build, mirrors, pins, source, toolchain
from clusterspec.lab.artifacts.pins import GoModule
from clusterspec.lab.artifacts.toolchain import Go
from clusterspec.target.programs import conda
from clusterspec.target.programs.cache import default_root
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import Task, silent

HERE = Path(__file__).parent


@cache
def programs(name: str) -> Path:
    """Return the folder with the programs of a product; the first build takes minutes."""
    place, task = CacheLayout(default_root()), Task(silent, name, 1, 1)
    if name in {one.name for one in _pins().condas}:
        return conda.obtain(_pins().conda(name), place, task)
    return build.program(*_module(name), place, task)


@cache
def of_the_lab(name: str) -> Path:
    """Return the folder with the programs of one of the lab's own Go modules."""
    lab = pins.load()
    place, task = CacheLayout(default_root()), Task(silent, name, 1, 1)
    return build.program(lab.module(name), toolchain.find(lab.toolchain), place, task)


@cache
def debian(*packages: str) -> Path:
    """Return the folder with the programs of packages of Debian 12, which are not installed: no service starts."""
    folder = default_root() / "debian" / "+".join(packages)
    if not folder.exists():
        folder.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=folder.parent) as made:
            for file in mirrors.download(packages, Path(made), Path(made, "log"), lambda: None):
                subprocess.run(["dpkg-deb", "--extract", file, f"{made}/root"], check=True)
            Path(made, "root").rename(folder)
    return folder / "usr/bin"


def source_of(name: str) -> Path:
    """Return the folder with the source of a product."""
    return source.download_source(*_module(name), CacheLayout(default_root()).build_cache)


def _pins() -> pins.Pins:
    return pins.load(HERE / "pins.toml", HERE / "modules")


def _module(name: str) -> tuple[GoModule, Go]:
    return _pins().module(name), toolchain.find(_pins().toolchain)
