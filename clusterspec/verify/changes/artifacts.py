"""Maps repository files to their paths in an artifact built by a Flux ArtifactGenerator."""

import posixpath
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import takewhile

from clusterspec.core.jsonobjects import JsonObject
from clusterspec.verify.changes import globs
from clusterspec.verify.changes.checkout import Checkout


@dataclass(frozen=True, slots=True)
class CopyOperation:
    """One copy operation of an ArtifactGenerator, from a file, directory or glob to a path in the artifact."""

    pattern: str
    to: str
    excluded: tuple[str, ...] = ()

    def place(self, file: str) -> str:
        """Return the destination path of a file, or "" if it is not copied."""
        pattern = posixpath.normpath(self.pattern)
        root = "/".join(takewhile(lambda name: not globs.has_wildcard(name), pattern.split("/")))
        is_selected = globs.matches_path_or_parent(pattern, file)
        if not is_selected or self._excludes(file, file.removeprefix(f"{root}/")):
            return ""
        if pattern == file:  # a single file: `to` is its new directory or its new name
            is_folder = not self.to or self.to.endswith("/")
            relative_path = posixpath.basename(file) if is_folder else ""
        elif pattern == root:  # a directory, which keeps its own name
            relative_path = file.removeprefix(f"{posixpath.dirname(root)}/")
        else:  # a glob: DIR/** copies the directory's contents, and any other glob keeps the whole path
            relative_path = file.removeprefix(f"{root}/") if pattern == f"{root}/**" else file
        return posixpath.normpath(posixpath.join(self.to, relative_path))

    def _excludes(self, *paths: str) -> bool:
        patterns = (pattern if "/" in pattern else f"**/{pattern}" for pattern in self.excluded)
        return any(globs.matches_path_or_parent(pattern, path) for pattern in patterns for path in paths)


CopyChain = tuple[CopyOperation, ...]
"""A chain of copy operations that leads from the repository to the artifact; empty if files keep their paths."""


class Artifact:
    """A generated artifact, with the read methods of `Checkout`. Where two `routes` meet, the later one is read."""

    def __init__(self, checkout: Checkout, routes: Sequence[CopyChain]) -> None:
        self._checkout, self._routes = checkout, routes
        self._trees_by_commit: dict[str, dict[str, list[tuple[int, str]]]] = {}

    def tree(self, commit: str) -> dict[str, list[tuple[int, str]]]:
        """Map each artifact path to the files copied or merged there, as (route index, source file)."""
        if commit not in self._trees_by_commit:
            sources_by_path: dict[str, list[tuple[int, str]]] = {}
            for artifact_path, route_index, file in self._list_copied_files(commit):
                sources_by_path.setdefault(artifact_path, []).append((route_index, file))
            self._trees_by_commit[commit] = sources_by_path
        return self._trees_by_commit[commit]

    def manifests(self, commit: str, file: str) -> list[JsonObject] | None:
        """Return the YAML documents at an artifact path."""
        origins = self.tree(commit).get(file)
        return self._checkout.manifests(commit, origins[-1][1]) if origins else []

    def _list_copied_files(self, commit: str) -> Iterator[tuple[str, int, str]]:
        for route_index, route in enumerate(self._routes):
            for file in self._checkout.tree(commit):
                artifact_path = file
                for operation in route:
                    artifact_path = artifact_path and operation.place(artifact_path)
                if artifact_path:
                    yield artifact_path, route_index, file
