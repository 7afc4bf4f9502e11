"""Download the source of a pinned Go module and apply the lab's patches to a copy.

pins.toml declares four kinds of patches: `without` deletes files, `instead` replaces files, `unimported` removes
imports, and `edits` replaces text. `product` is the directory with the unmodified upstream source.
"""

import json
import os
import re
import shutil
from collections.abc import Iterable, Mapping
from pathlib import Path
from tempfile import TemporaryDirectory

from clusterspec.lab.artifacts import toolchain
from clusterspec.lab.artifacts.pins import Edit, GoModule
from clusterspec.lab.artifacts.toolchain import Go
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache, processes

_NOT_COMPILED = shutil.ignore_patterns("*_test.go", "testdata", "*.png", "*.gif", "*.jpg", "*.pdf")


def download_source(module: GoModule, go: Go, build_cache: Path) -> Path:
    """The read-only folder with the source of ``module``, verified by go.sum; downloaded if necessary.

    Raises UserError if go.sum lacks its hash or has a different hash.
    """
    line_prefix = f"{module.module} {module.version} h1:"
    go_sum = module.folder / "go.sum"
    # Without a line in go.sum, Go would ask a checksum server for the hash.
    if not any(line.startswith(line_prefix) for line in go_sum.read_text().splitlines()):
        raise UserError(f"{go_sum} has no hash of {module.module} {module.version}", "add the line")
    # Use a temporary go.mod, because the real one refers to patched copies that do not exist yet.
    with TemporaryDirectory(prefix="go-sum-") as folder:
        Path(folder, "go.mod").write_text("module download\n")
        shutil.copyfile(go_sum, Path(folder, "go.sum"))
        output = processes.output(
            [str(go.program), "-C", folder, "mod", "download", "-json", f"{module.module}@{module.version}"],
            toolchain.environment(module.settings, build_cache),
            seconds=600,
        )
    return Path(json.loads(output)["Dir"])


def lay_out(module: GoModule, go: Go, build_cache: Path, folder: Path) -> Path:
    """Create ``folder`` as a build directory with the module's go.mod and a copy of every patched module."""
    for patched_module in module.changed:
        create_patched_copy(patched_module, download_source(patched_module, go, build_cache), folder)
    return folder


def create_patched_copy(module: GoModule, product: Path, folder: Path) -> Path:
    """Create ``folder`` as a go.mod folder, or add to it, with a copy of ``product`` that has the module's changes.

    Raises UserError if the product lacks a file, or if a text to edit does not occur exactly once in it. go.mod and
    go.sum are links to the pinned ones, so that Go updates those.
    """
    if not folder.exists():
        shutil.copytree(module.folder, folder)
        for name in ("go.mod", "go.sum"):
            (folder / name).unlink()
            (folder / name).symlink_to(module.folder / name)
    patched_source = folder / module.copy
    # Do not copy permissions, because the files in Go's module cache are read-only.
    shutil.copytree(product, patched_source, copy_function=shutil.copyfile, ignore=_NOT_COMPILED)
    for parent, _, _ in os.walk(patched_source):
        Path(parent).chmod(0o755)
    _apply_patches(module, patched_source)
    return folder


def _apply_patches(module: GoModule, patched_source: Path) -> None:
    for pattern in module.without:
        for path in _match_files(module, patched_source, pattern, "without"):
            path.unlink()
    for replaced, replacement in module.instead.items():
        for path in _match_files(module, patched_source, replaced, "instead"):
            shutil.copyfile(module.folder / replacement, path)
    for file, imports in module.unimported.items():
        for path in _match_files(module, patched_source, file, "unimported"):
            path.write_text(_remove_imports(module, file, path.read_text(), imports))
    for edit in module.edits:
        path = patched_source / edit.file
        path.write_text(_apply_edit(module, edit, path.read_text() if path.is_file() else ""))


def _match_files(module: GoModule, patched_source: Path, pattern: str, key: str) -> list[Path]:
    if not (matching_paths := sorted(patched_source.glob(pattern))):
        raise UserError(
            f"{module.module} {module.version} has no file that matches {pattern}",
            f"correct `{key}` in pins.toml",
        )
    return matching_paths


def _remove_imports(module: GoModule, file: str, text: str, imports: Iterable[str]) -> str:
    for package in imports:
        text, removed_count = re.subn(rf'(?m)^\t(?:\w+ )?"{re.escape(package)}".*\n', "", text)
        if not removed_count:
            raise UserError(
                f"{file} of {module.module} {module.version} does not import {package}",
                "correct `unimported` in pins.toml",
            )
    return text


def _apply_edit(module: GoModule, edit: Edit, text: str) -> str:
    location, advice = f"{edit.file} of {module.module} {module.version}", "correct `edits` in pins.toml"
    if text.count(edit.text) != 1:
        raise UserError(f"{location} has {edit.text!r} {text.count(edit.text)} times; expected once", advice)
    before, _, after = text.partition(edit.text)
    if edit.until is not None:
        if edit.until not in after:
            raise UserError(f"{location} has no {edit.until!r} after {edit.text!r}", advice)
        after = after[after.index(edit.until) :] if edit.until else ""
    return before + edit.by + after


def key(module: GoModule) -> str:
    """The cache key of the module's folders: version and hash of the module, and the paths."""
    pin = [module.module, module.version, module.go_sum, dict(module.folders)]
    return cache.key({"folders": json.dumps(pin, sort_keys=True).encode()})


def export(folders: Mapping[str, str], product: Path, into: Path) -> None:
    """Copy folders of a module's source; ``folders`` maps a path in it to a path below ``into``."""
    for path, destination in folders.items():
        shutil.copytree(product / path, into / destination, copy_function=shutil.copyfile)
    for path in into.rglob("*"):
        path.chmod(0o755 if path.is_dir() else 0o644)
