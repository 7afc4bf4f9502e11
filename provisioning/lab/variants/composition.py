"""Apply variants to the lab's inventory and platform repository. The results are cached by content hash."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, cast

import tomli_w

from clusterspec import paths, userfiles
from clusterspec.inventory import load
from clusterspec.inventory.problem import Problem
from clusterspec.provisioning.lab import variants
from clusterspec.provisioning.lab.artifacts import cache
from clusterspec.provisioning.lab.variants import Edit, Variant

_ROOT = "k8s/kustomization.yaml"
_OF_FLUX = re.compile(r"k8s/([^/]+/flux-kustomization\.yaml)")
_LISTED = re.compile(r"(?m)^  - [^/\n]+/flux-kustomization\.yaml\n")
_MADE = re.compile(r"__pycache__|\.terraform|\.tfstate")


def inventory(chosen: Sequence[str], file: Path = paths.LAB_INVENTORY) -> Path:
    """Return the file of a lab's inventory with these variants and their keys. Raises Problem, InventoryErrors."""
    if not chosen:
        return file
    had = load(file).cluster.variants
    if other := variants.standalone((*had, *chosen)):
        return file if had else other.folder / "inventory.toml"
    document: dict[str, Any] = userfiles.toml(file)
    for variant in variants.load(name for name in chosen if name not in had):
        for key in variant.without_keys:
            _drop(document, key.split("."))
        _merge(document, variant.inventory)
        if variant.built:
            document["cluster"]["built"] = [*document["cluster"].get("built", ()), *variant.built]
    every = document["cluster"]["variants"] = list(dict.fromkeys((*had, *chosen)))
    for variant in variants.load(every):
        for name in variant.inventory_with.keys() & every:
            _merge(document, variant.inventory_with[name])
    text = tomli_w.dumps(document).encode()
    # Runs are compared by the inventory's file name, and a smaller lab needs a history of its own.
    name = f"{every[0]}.toml" if variants.find_subset(every) else file.name
    return _kept("inventory", {name: (text, 0o644)}) / name


def _merge(table: dict[str, Any], more: Mapping[str, Any]) -> None:
    for key, value in more.items():
        match table.get(key), value:
            case dict(), dict():
                _merge(table[key], cast("dict[str, Any]", value))
            case [dict(), *_], [dict(), *_]:
                table[key] += value
            case _:
                table[key] = value


def _drop(table: dict[str, Any], key: Sequence[str]) -> None:
    if key[1:]:
        _drop(table.get(key[0], {}), key[1:])
    else:
        table.pop(key[0], None)


def repository(chosen: Sequence[str]) -> Path:
    """Return the folder of the platform's repository with these variants. Raises Problem."""
    if not chosen:
        return paths.PLATFORM
    files = {} if variants.standalone(chosen) else _files(paths.PLATFORM)
    for variant in variants.load(chosen):
        _change(files, variant)
    if not files:  # a platform without GitOps
        return _kept("platform", {"README": (b"This platform has no repository.\n", 0o644)})
    listed = "".join(f"  - {found[1]}\n" for name in sorted(files) if (found := _OF_FLUX.fullmatch(name)))
    files[_ROOT] = (_LISTED.sub("", files[_ROOT][0].decode()) + listed).encode(), 0o644
    return _kept("platform", files)


def _change(files: dict[str, tuple[bytes, int]], variant: Variant) -> None:
    for path in variant.without_files:
        if not (gone := [name for name in files if Path(name).is_relative_to(path)]):
            raise _outdated(variant, f"platform/{path} does not exist")
        for name in gone:
            del files[name]
    for word in variant.takes:
        other, _, name = word.partition("/")
        taken = _files(variants.HERE / other / "platform/k8s" / name)
        # Existing files win: the other variant may already have added and edited them.
        files.update({f"k8s/{name}/{path}": one for path, one in taken.items()} | files)
    files.update(_files(variant.folder / "platform"))
    for edit in variant.edits:
        text, mode = files.get(edit.file, (b"", 0))
        files[edit.file] = _edited(text.decode(), edit, variant).encode(), mode


def _files(folder: Path) -> dict[str, tuple[bytes, int]]:
    """Return the content and the mode of each file, by its path."""
    named = {path.relative_to(folder).as_posix(): path for path in folder.rglob("*") if path.is_file()}
    return {
        name: (path.read_bytes(), 0o755 if path.stat().st_mode & 0o100 else 0o644)
        for name, path in named.items()
        if not _MADE.search(name)
    }


def _edited(text: str, edit: Edit, variant: Variant) -> str:
    if text.count(edit.text) != 1:
        raise _outdated(variant, f"platform/{edit.file} has {edit.text!r} {text.count(edit.text)} times")
    before, _, after = text.partition(edit.text)
    if edit.until is not None:
        if edit.until not in after:
            raise _outdated(variant, f"platform/{edit.file} has no {edit.until!r} after {edit.text!r}")
        after = after[after.index(edit.until) :] if edit.until else ""
    return before + edit.by + after


def _outdated(variant: Variant, why: str) -> Problem:
    return Problem(
        f"the variant {variant.name} does not fit: {why}", f"correct {variant.folder / variants.FILE}"
    )


def _kept(what: str, files: Mapping[str, tuple[bytes, int]]) -> Path:
    def make(entry: Path) -> None:
        for name, (content, mode) in files.items():
            file = entry / what / name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(content)
            file.chmod(mode)

    key = cache.key({f"{name} {mode:o}": content for name, (content, mode) in files.items()})
    return cache.Store(cache.default_root() / "variants").obtain(what, key, make) / what
