"""Create the folder of an image's layer from its definition."""

import base64
import fnmatch
import os
import shutil
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from clusterspec.lab.artifacts import system as systems
from clusterspec.lab.artifacts.system_path import SystemPath
from clusterspec.lab.images import libraries
from clusterspec.lab.images.definitions import Image, Tree
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache, processes


@dataclass(frozen=True, slots=True)
class FileCopy:
    """A file to copy from `source` on this machine to the path `to` in an image.

    With `mode` None, the file keeps its permissions. `known` is a content id that makes hashing unnecessary, or None.
    """

    source: Path
    to: PurePosixPath
    mode: int | None = None
    known: str | None = None


CopiesByImage = Mapping[str, tuple[FileCopy, ...]]


@dataclass(frozen=True, slots=True)
class ImageSources:
    """The sources of image files: the built programs, the built trees by name, and the Debian system."""

    binaries: Path
    trees: Mapping[str, Path]
    system: Path = systems.HOST


def plan_copies(images: Sequence[Image], sources: ImageSources) -> CopiesByImage:
    """Return the files to copy, by image name. ``images`` must list each base before the images built on it."""
    copies_by_image: dict[str, tuple[FileCopy, ...]] = {}
    paths_by_image: dict[str, frozenset[PurePosixPath]] = {}
    for image in images:
        inherited = paths_by_image[image.base] if image.base else frozenset[PurePosixPath]()
        copies_by_image[image.name] = list_copies(image, sources, inherited)
        paths_by_image[image.name] = inherited | {copy.to for copy in copies_by_image[image.name]}
    return copies_by_image


def list_copies(
    image: Image, sources: ImageSources, inherited: Collection[PurePosixPath] = ()
) -> tuple[FileCopy, ...]:
    """Every file to copy for ``image``, in a fixed order; ``inherited`` are its base's files.

    The system's libraries that a program or plug-in needs are included, unless the base has them.
    """
    listed_files = {copy.to: copy for copy in _file_copies(image, sources)}
    library_files = {
        PurePosixPath(str(library)): FileCopy(
            systems.file(sources.system, library), PurePosixPath(str(library))
        )
        for copy in listed_files.values()
        for library in libraries.list_shared_libraries(copy.source, sources.system)
    }
    tree_files = {
        copy.to: copy for tree in image.trees for copy in _tree_copies(tree, sources.trees, sources.system)
    }
    wanted = {
        **{to: copy for to, copy in library_files.items() if to not in inherited},
        **tree_files,
        **listed_files,
    }
    return tuple(sorted(wanted.values(), key=lambda copy: copy.to))


def _file_copies(image: Image, sources: ImageSources) -> Iterator[FileCopy]:
    for file in image.files:
        if file.kind == "program":
            source = (sources.binaries / file.source).resolve()
            # The name of a program's folder in the cache contains the hash of its inputs.
            yield FileCopy(source, file.to, file.mode, known=source.parent.name)
        elif file.kind == "host":
            yield FileCopy(systems.file(sources.system, SystemPath(file.source)), file.to, file.mode)


def _tree_copies(tree: Tree, trees: Mapping[str, Path], system: Path) -> Iterator[FileCopy]:
    """Yield the files of a tree. Raises UserError for a symlink that does not point to a file.

    Symlinks are resolved, because their targets may be outside the tree.
    """
    is_artifact = tree.kind == "artifact"
    if is_artifact and tree.source not in trees:
        raise UserError(f"no artifact creates the folder {tree.source!r}", f"use one of: {', '.join(trees)}")
    root = trees[tree.source] if is_artifact else systems.file(system, SystemPath(tree.source))
    for path in cache.walk(root):
        if _is_excluded(path, tree.without):
            continue
        source = target = root / path
        if source.is_symlink():
            target = source.resolve() if is_artifact else systems.resolve_in_system(system, source)
        if target.is_file():
            content_id = f"{root.name}/{path}" if is_artifact else None
            yield FileCopy(target, tree.to / path, known=content_id)
        elif source.is_symlink():
            raise UserError(f"{source} does not lead to a file", "add it to `without`")


def _is_excluded(path: str, patterns: Collection[str]) -> bool:
    path_and_parents = (path, *(parent.as_posix() for parent in PurePosixPath(path).parents))
    return any(fnmatch.fnmatchcase(name, pattern) for name in path_and_parents for pattern in patterns)


def stage_image(image: Image, copied: Sequence[FileCopy], folder: Path) -> None:
    """Fill ``folder`` with the files of ``image``; ``copied`` are those to copy.

    All times are 0, so that the layer is deterministic.
    """
    for path, mode in image.directories.items():
        (_staged_path(folder, path)).mkdir(parents=True, exist_ok=True)
        _staged_path(folder, path).chmod(mode)
    for copy in copied:
        _create_parent(folder, copy.to)
        shutil.copyfile(copy.source, _staged_path(folder, copy.to))
        _staged_path(folder, copy.to).chmod(
            copy.source.stat().st_mode & 0o777 if copy.mode is None else copy.mode
        )
    for file in image.files:
        if file.kind in {"text", "base64"}:
            _create_parent(folder, file.to)
            literal = file.source.lstrip("\n").encode()
            _staged_path(folder, file.to).write_bytes(
                base64.b64decode(literal) if file.kind == "base64" else literal
            )
            _staged_path(folder, file.to).chmod(0o644 if file.mode is None else file.mode)
    for path, target in _applets(image, folder):
        _create_parent(folder, path)
        _staged_path(folder, path).symlink_to(target)
    for path in (folder, *folder.rglob("*")):
        os.utime(path, (0, 0), follow_symlinks=False)


def _applets(image: Image, folder: Path) -> Iterator[tuple[PurePosixPath, str]]:
    if image.applets is not None:
        applet_names = processes.output([str(_staged_path(folder, image.applets)), "--list"]).split()
        for applet in sorted(set(applet_names) - {image.applets.name}):
            yield image.applets.parent / applet, image.applets.name


def _staged_path(folder: Path, path: PurePosixPath) -> Path:
    return folder / path.relative_to("/")


def _create_parent(folder: Path, path: PurePosixPath) -> None:
    _staged_path(folder, path).parent.mkdir(parents=True, exist_ok=True)
