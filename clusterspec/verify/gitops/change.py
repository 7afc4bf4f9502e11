"""The files changed between two commits, and which of them affect a kustomization or chart.

Flux builds from an artifact: the archive that a source produces. Files can be copied into it from other sources, for
example by a GitRepository include.
"""

import posixpath
import re
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime

from clusterspec.core import text
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.verify.changes import Fingerprint, globs
from clusterspec.verify.changes.artifacts import Artifact, CopyChain
from clusterspec.verify.changes.checkout import GitFailed
from clusterspec.verify.changes.manifests import KustomizeInputs
from clusterspec.verify.gitops.revision import GitHistory
from clusterspec.verify.verdicts.comparison import Comparison

FileSet = frozenset[str] | None
"""Paths relative to the repository root, or None if they are unknown."""
NO_FILES = frozenset[str]()


@dataclass(frozen=True, slots=True)
class BuildInputs:
    """The files from which a Kustomization, HelmRelease or Application is built, before or after the change.

    Attributes:
        files: All input files.
        changed: The changed input files, as one set per `CopyChain`.
        generated: For each input file of a Kustomize generator, the names of the generated objects.
        dropped: The files used only before the change, because they were deleted or are no longer listed.

    """

    files: frozenset[str]
    changed: tuple[frozenset[str], ...]
    generated: Mapping[str, set[str]]
    dropped: frozenset[str] = frozenset()


class Change:
    """The difference between two commits, as checked by ``clusterspec verify``.

    Attributes:
        since: The commit before the change.
        commit: The last commit of the change.
        files: The changed files, with both names of a renamed file; None unless a checkout has both commits.
        comparison: The latest cluster snapshot compared with the baseline; None before the first snapshot.
        asked: The time at which the verification began.

    """

    def __init__(self, history: GitHistory | None = None, since: str = "", commit: str = "") -> None:
        self.comparison: Comparison | None = None
        self.asked: datetime | None = None
        self.history, self.since, self.commit = history, since, commit
        differing = history.files(since, commit) if history and since and commit else None
        self.files: FileSet = None if differing is None else frozenset(differing)
        self._inputs_cache: dict[object, BuildInputs | None] = {}
        self._artifacts: dict[tuple[CopyChain, ...], Artifact] = {}

    @classmethod
    def up_to(cls, commit: str, history: GitHistory, earlier: Iterable[str] = ()) -> Change:
        """Return the change from the newest ancestor in ``earlier``, or else from the commit's parent."""
        newest = ""
        for other in sorted(set(earlier) - {"", commit}):
            if history.contains(commit, other) and (not newest or history.contains(other, newest)):
                newest = other
        return cls(history, newest or history.resolve_commit(f"{commit}~"), commit)

    @property
    def before(self) -> Fingerprint | None:
        """The state of the cluster's objects in the baseline run, if known."""
        return self.comparison.before if self.comparison else None

    @property
    def earlier(self) -> datetime | None:
        """The start time of the baseline run, if there is one."""
        baseline = self.comparison.earlier if self.comparison else None
        return text.parse_utc_time(baseline.run.started) if baseline else None

    def built_from(self, *folders: str) -> FileSet:
        """Return the changed files from which these folders' objects are built, before or after the change.

        A kustomization includes its bases, components, patches and generator files. A plain folder includes all
        manifests below it. A chart includes its own files and its file:// dependencies.
        """
        inputs = self.find_inputs(folders)
        return inputs.changed[0] if inputs else None

    def find_inputs(
        self, places: tuple[str, ...], routes: tuple[CopyChain, ...] = ((),), *, whole: bool = False
    ) -> BuildInputs | None:
        """Return the repository files needed to build some paths of an artifact, or None if they are unknown.

        `places` are the folders, charts or files to build. `routes` describe how repository files are copied into the
        artifact; by default, their paths are unchanged. With `whole`, every file of the artifact counts as an input.
        """
        key = places, routes, whole
        if key not in self._inputs_cache:
            self._inputs_cache[key] = None
            if self.history and self.files is not None:
                with suppress(GitFailed):
                    artifact = self._artifacts.setdefault(routes, Artifact(self.history, routes))
                    self._inputs_cache[key] = self._read(artifact, places, len(routes), whole=whole)
        return self._inputs_cache[key]

    def _read(
        self, artifact: Artifact, artifact_paths: tuple[str, ...], route_count: int, *, whole: bool
    ) -> BuildInputs:
        files_by_route, generated = [set[str]() for _ in range(route_count)], dict[str, set[str]]()
        used_now = set[str]()
        for commit in (self.since, self.commit):
            tree = artifact.tree(commit)
            used_now.clear()  # after the loop, it holds only the inputs of the new commit
            for inputs in (KustomizeInputs(artifact, location, (commit,)) for location in artifact_paths):
                for path in tree if whole else inputs.read:
                    for route, file in tree[path]:
                        files_by_route[route].add(file)
                        used_now.add(file)
                        if path in inputs.generated:
                            generated.setdefault(file, set()).update(inputs.generated[path])
        changed = tuple(frozenset(files.intersection(self.files or ())) for files in files_by_route)
        all_files = NO_FILES.union(*files_by_route)
        return BuildInputs(all_files, changed, generated, all_files - used_now)

    def find_variable_users(self, variables: Iterable[str]) -> set[str]:
        """Return the files that refer to any of these variables as ${NAME}, with or without a default."""
        names = "|".join(sorted(name for name in variables if re.fullmatch(r"\w+", name)))
        if not (self.history and names):
            return set()
        pattern = rf"\$\{{#?({names})([^A-Za-z0-9_]|$)"
        grep_output = self.history.git_output(
            "grep", "--full-name", "--no-color", "-zlE", pattern, self.commit, "--", ":/"
        )
        return {name.partition(":")[2] for name in grep_output.split("\0") if name}

    def manifests(self, commit: str, file: str) -> list[JsonObject]:
        """Parse the manifests in a file. Return none if it is not YAML or is missing from a partial clone."""
        with suppress(GitFailed):
            return (self.history.manifests(commit, file) if self.history else None) or []
        return []

    def list_declared_objects(self, commit: str, file: str) -> set[tuple[str, str]]:
        """Return the kinds and names of the objects in a file."""
        manifests = self.manifests(commit, file)
        identities = (
            (manifest.get("kind"), mapping_or_empty(manifest, "metadata").get("name"))
            for manifest in manifests
            if "apiVersion" in manifest
        )
        return {(str(kind), str(name)) for kind, name in identities if kind and name}

    def within(self, *places: str) -> FileSet:
        """Return the changed files at or below these paths, which may contain `*`, `**` and `{a,b}`."""
        if self.files is None:
            return None
        patterns = [posixpath.normpath(location.lstrip("/") or ".") for location in places]
        return frozenset(
            file
            for file in self.files
            if any(globs.matches_path_or_parent(pattern, file) for pattern in patterns)
        )


UNKNOWN_CHANGE = Change()


def union_files(file_sets: Iterable[FileSet]) -> FileSet:
    """Return the union of file sets. The result is unknown if one set is unknown and the rest are empty."""
    parts = list(file_sets)
    known = frozenset(file for files in parts for file in files or ())
    return None if None in parts and not known else known
