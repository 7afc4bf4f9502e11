"""Apply variants to the lab's inventory and platform repository. The results are cached by content hash."""

import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple, cast

import tomli_w

from clusterspec.core import paths, userfiles
from clusterspec.lab import variants
from clusterspec.lab.variants import Edit, Variant
from clusterspec.target.inventory import load
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache

_ROOT_KUSTOMIZATION = "k8s/kustomization.yaml"
_FLUX_KUSTOMIZATION = re.compile(r"k8s/([^/]+/flux-kustomization\.yaml)")
_RESOURCE_LINE = re.compile(r"(?m)^  - [^/\n]+/flux-kustomization\.yaml\n")
_GENERATED = re.compile(r"__pycache__|\.terraform|\.tfstate")


class _File(NamedTuple):
    content: bytes
    mode: int = 0o644


def compose_inventory(chosen: Sequence[str], file: Path = paths.LAB_INVENTORY) -> Path:
    """Return the file of a lab's inventory with these variants and their keys. Raises UserError, InventoryErrors."""
    if not chosen:
        return file
    existing_variants = load(file).cluster.variants
    if standalone_variant := variants.find_standalone((*existing_variants, *chosen)):
        return file if existing_variants else standalone_variant.folder / "inventory.toml"
    document: dict[str, Any] = userfiles.read_toml(file)
    for variant in variants.load(name for name in chosen if name not in existing_variants):
        for key in variant.without_keys:
            _drop_key(document, key.split("."))
        _merge(document, variant.inventory)
        if variant.built:
            document["cluster"]["built"] = [*document["cluster"].get("built", ()), *variant.built]
    all_variants = document["cluster"]["variants"] = list(dict.fromkeys((*existing_variants, *chosen)))
    for variant in variants.load(all_variants):
        for name in variant.inventory_with.keys() & all_variants:
            _merge(document, variant.inventory_with[name])
    text = tomli_w.dumps(document).encode()
    # Runs are compared by the inventory's file name, and a smaller lab needs a history of its own.
    name = f"{all_variants[0]}.toml" if variants.find_subset(all_variants) else file.name
    return _store_in_cache("inventory", {name: _File(text)}) / name


def _merge(table: dict[str, Any], overrides: Mapping[str, Any]) -> None:
    for key, value in overrides.items():
        match table.get(key), value:
            case dict(), dict():
                _merge(table[key], cast("dict[str, Any]", value))
            case [dict(), *_], [dict(), *_]:
                table[key] += value
            case _:
                table[key] = value


def _drop_key(table: dict[str, Any], key: Sequence[str]) -> None:
    if key[1:]:
        _drop_key(table.get(key[0], {}), key[1:])
    else:
        table.pop(key[0], None)


def compose_repository(chosen: Sequence[str]) -> Path:
    """Return the folder of the platform's repository with these variants. Raises UserError."""
    if not chosen:
        return paths.PLATFORM
    files = {} if variants.find_standalone(chosen) else _read_files(paths.PLATFORM)
    for variant in variants.load(chosen):
        _apply_variant(files, variant)
    if not files:  # a platform without GitOps
        return _store_in_cache("platform", {"README": _File(b"This platform has no repository.\n")})
    resource_lines = "".join(
        f"  - {match[1]}\n" for name in sorted(files) if (match := _FLUX_KUSTOMIZATION.fullmatch(name))
    )
    other_lines = _RESOURCE_LINE.sub("", files[_ROOT_KUSTOMIZATION].content.decode())
    files[_ROOT_KUSTOMIZATION] = _File((other_lines + resource_lines).encode())
    return _store_in_cache("platform", files)


def _apply_variant(files: dict[str, _File], variant: Variant) -> None:
    for path in variant.without_files:
        if not (removed_files := [name for name in files if Path(name).is_relative_to(path)]):
            raise _outdated_variant_error(variant, f"platform/{path} does not exist")
        for name in removed_files:
            del files[name]
    for reference in variant.takes:
        other, _, name = reference.partition("/")
        borrowed = _read_files(variants.VARIANTS_DIR / other / "platform/k8s" / name)
        # Existing files win: the other variant may already have added and edited them.
        for path, file in borrowed.items():
            files.setdefault(f"k8s/{name}/{path}", file)
    files.update(_read_files(variant.folder / "platform"))
    for edit in variant.edits:
        file = files.get(edit.file, _File(b"", 0))
        files[edit.file] = _File(_apply_edit(file.content.decode(), edit, variant).encode(), file.mode)


def _read_files(folder: Path) -> dict[str, _File]:
    paths_by_name = {
        path.relative_to(folder).as_posix(): path for path in folder.rglob("*") if path.is_file()
    }
    return {
        name: _File(path.read_bytes(), 0o755 if path.stat().st_mode & 0o100 else 0o644)
        for name, path in paths_by_name.items()
        if not _GENERATED.search(name)
    }


def _apply_edit(text: str, edit: Edit, variant: Variant) -> str:
    if text.count(edit.text) != 1:
        raise _outdated_variant_error(
            variant, f"platform/{edit.file} has {edit.text!r} {text.count(edit.text)} times; expected once"
        )
    before, _, after = text.partition(edit.text)
    if edit.until is not None:
        if edit.until not in after:
            raise _outdated_variant_error(
                variant, f"platform/{edit.file} has no {edit.until!r} after {edit.text!r}"
            )
        after = after[after.index(edit.until) :] if edit.until else ""
    return before + edit.by + after


def _outdated_variant_error(variant: Variant, reason: str) -> UserError:
    return UserError(
        f"the variant {variant.name} cannot be applied: {reason}", f"correct {variant.folder / variants.FILE}"
    )


def _store_in_cache(entry_name: str, files: Mapping[str, _File]) -> Path:
    def make(entry: Path) -> None:
        for name, (content, mode) in files.items():
            file = entry / entry_name / name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(content)
            file.chmod(mode)

    key = cache.key({f"{name} {mode:o}": content for name, (content, mode) in files.items()})
    return cache.Store(cache.default_root() / "variants").obtain(entry_name, key, make) / entry_name
