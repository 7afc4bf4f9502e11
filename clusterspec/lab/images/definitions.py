"""Load the container image definitions of the lab from TOML files in this folder.

A variant can add images, borrow them from another variant, or select a subset.

Keys of a definition:
    ``description``, ``entrypoint``, ``command``, ``environment``: The usual image settings.
    ``version_of``: The name of the built program or Debian package whose version becomes the image tag.
    ``base``: The name of the base image.
    ``user``: The numeric user id; root by default.
    ``applets``: The path of a BusyBox binary. A symlink is created for each of its applets.
    ``directories``: The directories to create, with their modes.
    ``files``: Single files. Each has a destination (``to``) and exactly one source: ``program`` (a static
        program built for the lab), ``host`` (a file in the lab's Debian root file system, with the libraries
        that it needs), ``text`` or ``base64``.
    ``trees``: Whole folders. Each has a destination (``to``), patterns of omitted paths (``without``) and
        exactly one source: ``artifact`` (a folder built for the lab) or ``host``. Shared libraries are not
        added.
"""

import tomllib
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from graphlib import CycleError, TopologicalSorter
from pathlib import Path, PurePosixPath
from typing import Any

from clusterspec.lab.variants import find_paths, find_standalone, find_subset, list_borrowed
from clusterspec.target.inventory.problem import UserError

_HERE = Path(__file__).parent
REGISTRY = "clusterspec.lab"
_PATH = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
_GO_ENVIRONMENT = ("GOMAXPROCS=1", "GOGC=200")
"""All pods share a few CPUs, and Go programs use less CPU with one thread and fewer garbage collections."""
_SOURCES = ("program", "host", "text", "base64")
_TREE_SOURCES = ("artifact", "host")
_KEYS = {
    *("description", "version_of", "base", "entrypoint", "command", "environment"),
    *("directories", "files", "trees", "applets", "user"),
}


@dataclass(frozen=True, slots=True)
class File:
    """A file at the path `to` in an image. `kind` is the source type, such as "text", and `source` is its value."""

    to: PurePosixPath
    kind: str
    source: str
    mode: int | None  # None keeps the mode of the source


@dataclass(frozen=True, slots=True)
class Tree:
    """A folder at the path `to` in an image. `kind` is "artifact" or "host", and `source` is its name or path."""

    to: PurePosixPath
    kind: str
    source: str
    without: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Image:
    """The definition of one image. ``directories`` maps paths to modes."""

    name: str
    description: str
    version_of: str
    base: str | None
    entrypoint: tuple[str, ...]
    command: tuple[str, ...]
    environment: tuple[str, ...]
    directories: Mapping[PurePosixPath, int]
    files: tuple[File, ...]
    trees: tuple[Tree, ...]
    applets: PurePosixPath | None
    user: str = field(default="", repr=False)  # `layout.cache_key` hashes this separately from the repr

    def reference(self, versions: Mapping[str, str]) -> str:
        """The reference in manifests, such as "clusterspec.lab/pause:0.1.7"."""
        return f"{REGISTRY}/{self.name}:{versions[self.version_of]}"


def load(folder: Path = _HERE, variants: Sequence[str] = ()) -> tuple[Image, ...]:
    """Load all images, ordered by name with base images first. Raises UserError for an invalid definition."""
    folders = (folder, *find_paths(variants, _HERE.name))
    images = {
        path.stem: _read_image(path)
        for image_folder in folders
        for path in sorted(image_folder.glob("*.toml"))
    }
    for variant, name in list_borrowed(variants):
        files = (image_folder / f"{name}.toml" for image_folder in find_paths([variant], _HERE.name))
        images |= {file.stem: _read_image(file) for file in files if file.exists()}
    if selection := find_standalone(variants) or find_subset(variants):
        wanted = {
            *selection.images,
            *(path.stem for image_folder in folders[1:] for path in image_folder.glob("*.toml")),
        }
        images = {name: image for name, image in images.items() if name in wanted}
    bases = {name: image.base for name, image in images.items() if image.base}
    if missing_bases := [f"{name}.toml: {base}" for name, base in bases.items() if base not in images]:
        raise UserError(
            f"an image's base is missing: {', '.join(missing_bases)}", f"use one of: {', '.join(images)}"
        )
    needs: dict[str, set[str]] = {name: {bases[name]} if name in bases else set() for name in images}
    try:
        return tuple(images[name] for name in TopologicalSorter(needs).static_order())
    except CycleError as error:
        raise UserError(f"the base images form a cycle: {error.args[1]}", "correct `base`") from error


def _read_image(path: Path) -> Image:
    try:
        data = tomllib.loads(path.read_text())
        _reject_unknown_keys(data, _KEYS)
        return Image(
            name=path.stem,
            description=data["description"],
            version_of=data["version_of"],
            base=data.get("base"),
            entrypoint=tuple(data.get("entrypoint", ())),
            command=tuple(data.get("command", ())),
            environment=(_PATH, *_GO_ENVIRONMENT, *data.get("environment", ())),
            directories={PurePosixPath(at): int(mode, 8) for at, mode in data.get("directories", {}).items()},
            files=tuple(_parse_files(data.get("files", ()))),
            trees=tuple(_parse_trees(data.get("trees", ()))),
            applets=PurePosixPath(data["applets"]) if "applets" in data else None,
            user=data.get("user", ""),
        )
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        raise UserError(f"{path}: {type(error).__name__}: {error}", "correct that file") from error


def _reject_unknown_keys(table: Mapping[str, Any], allowed: Collection[str]) -> None:
    for key in table:
        if key not in allowed:
            raise ValueError(f"unknown key {key!r}, allowed are {', '.join(sorted(allowed))}")


def _parse_files(entries: Iterable[Mapping[str, Any]]) -> Iterable[File]:
    for entry in entries:
        _reject_unknown_keys(entry, {*_SOURCES, "to", "mode"})
        kind = _source_kind("file", entry, _SOURCES)
        mode = int(entry["mode"], 8) if "mode" in entry else None
        yield File(PurePosixPath(entry["to"]), kind, entry[kind], mode)


def _parse_trees(entries: Iterable[Mapping[str, Any]]) -> Iterable[Tree]:
    for entry in entries:
        _reject_unknown_keys(entry, {*_TREE_SOURCES, "to", "without"})
        kind = _source_kind("tree", entry, _TREE_SOURCES)
        yield Tree(PurePosixPath(entry["to"]), kind, entry[kind], tuple(entry.get("without", ())))


def _source_kind(entry_type: str, entry: Mapping[str, Any], sources: tuple[str, ...]) -> str:
    kinds = [kind for kind in sources if kind in entry]
    if len(kinds) != 1:
        raise ValueError(f"{entry_type} {entry.get('to')!r} needs exactly one of {', '.join(sources)}")
    return kinds[0]
