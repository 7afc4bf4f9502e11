"""Unpack Debian packages into a folder for an image, without installing them in the lab's Debian system.

apt verifies the packages against its signed lists. Debian replaces a release with its security update, so only the
release series is pinned.
"""

import json
import shutil
import tempfile
from collections.abc import Iterable
from dataclasses import asdict
from pathlib import Path

from clusterspec.lab.artifacts import debian, mirrors, pythons
from clusterspec.lab.artifacts import system as systems
from clusterspec.lab.artifacts.pins import DebianTree
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache, processes
from clusterspec.target.programs.progress import State, Task

_CACHE_VERSION = b"1"  # increase it when this module's output changes for the same inputs


def key(tree: DebianTree) -> str:
    """Return the cache key, a hash of the entry in pins.toml."""
    return cache.key({"recipe": _CACHE_VERSION, "pin": json.dumps(asdict(tree), sort_keys=True).encode()})


def build(tree: DebianTree, into: Path, log: Path, task: Task, system: Path = systems.HOST) -> None:
    """Fill ``into`` as an image's root. Raises UserError if apt fails, or serves another series."""
    log.parent.mkdir(parents=True, exist_ok=True)
    log.write_text("")
    with tempfile.TemporaryDirectory(dir=into) as downloads:
        files = mirrors.download(
            tree.packages, Path(downloads), log, lambda: task.report_state(State.BUILDING, "downloading")
        )
        unpack(tree, files, into, log)
    pythons.compile_all(into, log, task, system)


def unpack(tree: DebianTree, files: Iterable[Path], into: Path, log: Path) -> None:
    """Extract .deb files, then delete the omitted paths and all symlinks that do not point to a file in `into`."""
    for file in files:
        if file.name.startswith(f"{tree.packages[0]}_"):
            _check_series(tree, file)
        processes.run(("dpkg-deb", "--extract", str(file), str(into)), log=log)
    # Remove links first: a pattern could otherwise match host files through an absolute symlink.
    _remove_stray_links(into)
    for pattern in tree.without:
        for path in sorted(into.glob(pattern), reverse=True):
            shutil.rmtree(path) if path.is_dir() else path.unlink()
    _remove_stray_links(into)


def _check_series(tree: DebianTree, file: Path) -> None:
    actual_version = debian.upstream(processes.output(("dpkg-deb", "--field", str(file), "Version")))
    if not f"{actual_version}.".startswith(f"{tree.version}."):
        raise UserError(
            f"{tree.packages[0]} is {actual_version}, but {tree.version} is pinned", "correct pins.toml"
        )


def _remove_stray_links(root: Path) -> None:
    for link in [path for path in root.rglob("*") if path.is_symlink()]:
        if not (link.is_file() and link.resolve().is_relative_to(root.resolve())):
            link.unlink()
