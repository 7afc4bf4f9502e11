"""The source of a pinned Go module."""

from __future__ import annotations

import json
import shutil
from collections.abc import Mapping
from pathlib import Path

from clusterspec.inventory.problem import Problem
from clusterspec.provisioning.lab.artifacts import cache, processes, toolchain
from clusterspec.provisioning.lab.artifacts.pins import PRODUCT, GoModule
from clusterspec.provisioning.lab.artifacts.toolchain import Go


def original(module: GoModule, go: Go, build_cache: Path) -> Path:
    """The read-only folder with the source of ``module``, verified by go.sum; downloaded if necessary.

    Raises Problem if go.sum lacks its hash or has another one.
    """
    named = f"{module.module} {module.version} h1:"
    go_sum = module.folder / "go.sum"
    # Without a line in go.sum, Go would ask a checksum server for the hash.
    if not any(line.startswith(named) for line in go_sum.read_text().splitlines()):
        raise Problem(f"{go_sum} has no hash of {module.module} {module.version}", "add the line")
    printed = processes.output(
        [
            *(str(go.program), "-C", str(module.folder), "mod", "download", "-json"),
            f"{module.module}@{module.version}",
        ],
        toolchain.environment(module.settings, build_cache),
    )
    return Path(json.loads(printed)["Dir"])


def changed(module: GoModule, product: Path, folder: Path) -> Path:
    """Create ``folder`` as a go.mod folder whose product is ``product`` with ``instead`` and ``edits`` applied.

    Raises Problem if the product lacks a file, or if a text to edit does not occur exactly once in it. go.mod and
    go.sum are links to the pinned ones, so that Go updates those.
    """
    shutil.copytree(module.folder, folder)
    for name in ("go.mod", "go.sum"):
        (folder / name).unlink()
        (folder / name).symlink_to(module.folder / name)
    # Without modes: the files in Go's module cache are read-only.
    shutil.copytree(product, folder / PRODUCT, copy_function=shutil.copyfile)
    for path in (folder / PRODUCT, *(folder / PRODUCT).rglob("*")):
        if path.is_dir():
            path.chmod(0o755)
    for path, ours in module.instead.items():
        if not (folder / PRODUCT / path).is_file():
            raise Problem(f"{module.module} {module.version} has no {path}", "correct `instead` in pins.toml")
        shutil.copyfile(module.folder / ours, folder / PRODUCT / path)
    for edit in module.edits:
        path = folder / PRODUCT / edit.file
        text = path.read_text() if path.is_file() else ""
        if text.count(edit.text) != 1:
            raise Problem(
                f"{edit.file} of {module.module} {module.version} has {edit.text!r} {text.count(edit.text)} times",
                "correct `edits` in pins.toml",
            )
        path.write_text(text.replace(edit.text, edit.by))
    return folder


def key(module: GoModule) -> str:
    """The cache key of the module's folders: version and hash of the module, and the paths."""
    pin = [module.module, module.version, module.go_sum, dict(module.folders)]
    return cache.key({"folders": json.dumps(pin, sort_keys=True).encode()})


def export(folders: Mapping[str, str], product: Path, into: Path) -> None:
    """Copy folders of a module's source; ``folders`` maps a path in it to a path below ``into``."""
    for path, to in folders.items():
        shutil.copytree(product / path, into / to, copy_function=shutil.copyfile)
    for path in into.rglob("*"):
        path.chmod(0o755 if path.is_dir() else 0o644)
