"""Reads the history of a Git checkout without modifying or fetching anything."""

import os
import re
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import cast

import yaml

from clusterspec.check.health.snapshots import free_text
from clusterspec.core import git, userfiles
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.verify.changes.model import SHORT_COMMIT_LENGTH

_GIT_TIMEOUT_SECONDS = 20
_COMMIT_HASH = re.compile(r"[0-9a-f]{40}")
_LARGEST_MANIFEST_BYTES = 2 * 1024 * 1024


class GitFailed(Exception):
    """Git is not installed, the directory is not a checkout, or a commit is missing."""


@dataclass(frozen=True, slots=True)
class Commit:
    """A commit with a redacted subject. `files` lists the paths that differ from its first parent."""

    id: str
    subject: str = ""
    parents: tuple[str, ...] = ()
    files: tuple[str, ...] = ()

    def __str__(self) -> str:
        return (
            f"{self.id[:SHORT_COMMIT_LENGTH]} “{self.subject}”"
            if self.subject
            else self.id[:SHORT_COMMIT_LENGTH]
        )


class CachedGit:
    """Runs each read-only Git command in a folder at most once."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._output_cache: dict[tuple[str, ...], bytes | None] = {}

    def run(self, *arguments: str) -> bytes:
        """Return the output of a Git command. Raises ``GitFailed``."""
        if arguments not in self._output_cache:
            # Forbid all protocols, because a partial clone would otherwise fetch missing objects.
            command = ("-c", "protocol.allow=never", *arguments)
            environment = {name: value for name, value in os.environ.items() if name != "GIT_DIR"}
            try:
                process = git.run(self._folder, *command, env=environment, timeout=_GIT_TIMEOUT_SECONDS)
            except (OSError, subprocess.SubprocessError) as error:
                raise GitFailed(f"git {arguments[0]} failed in {self._folder}") from error
            self._output_cache[arguments] = None if process.returncode else process.stdout
        if (output := self._output_cache[arguments]) is None:
            raise GitFailed(f"git {arguments[0]} failed in {self._folder}")
        return output


class Checkout:
    """A directory that may be in a Git checkout. Methods cache Git's output and raise ``GitFailed``."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.git = CachedGit(folder)
        self._manifests: dict[str, list[JsonObject] | None] = {}
        self._trees: dict[str, dict[str, str]] = {}

    def has(self, revisions: Sequence[str] | None) -> bool:
        """Return whether the checkout contains all these commits. Never raises."""
        if not revisions or not all(map(_COMMIT_HASH.fullmatch, revisions)):
            return False
        try:
            self.git.run("rev-list", "--no-walk", *revisions, "--")
        except GitFailed:
            return False
        return True

    def commits(self, after: str, until: str) -> list[Commit]:
        """Return the commits in `after..until`, newest first; [] unless `after` is a first-parent ancestor."""
        if not (_COMMIT_HASH.fullmatch(after) and _COMMIT_HASH.fullmatch(until)):
            raise GitFailed("a revision is not a commit hash")
        options = (
            "--first-parent",
            "-m",
            "--name-only",
            "--no-renames",
            "--no-relative",
            "--no-show-signature",
        )
        log = self.git.run("log", *options, "-z", "--format=%x01%H %P%x02%s", f"{after}..{until}", "--")
        commits: list[Commit] = []
        for record in log.decode(errors="replace").split("\x01")[1:]:
            head, *files = record.split("\0")
            ids, _, subject = head.partition("\x02")
            commit_id, *parents = ids.split()
            names = tuple(name.lstrip("\n") for name in files if name)
            commits.append(Commit(commit_id, free_text.redact_git_text(subject), tuple(parents), names))
        return commits if commits and commits[-1].parents[:1] == (after,) else []

    def tree(self, commit: str) -> dict[str, str]:
        """Map each file of a commit, relative to the repository root, to its blob id."""
        if commit not in self._trees:
            entries = (
                self.git.run("ls-tree", "-r", "-z", "--full-tree", commit)
                .decode(errors="replace")
                .split("\0")
            )
            split_entries = (entry.split("\t", 1) for entry in entries if entry)
            self._trees[commit] = {
                name: object_info.split()[2] for object_info, name in split_entries if " blob " in object_info
            }
        return self._trees[commit]

    def manifests(self, commit: str, file: str) -> list[JsonObject] | None:
        """Return a file's YAML documents at a commit; [] if it is missing, None if it is not YAML."""
        blob = self.tree(commit).get(file)
        if blob is None:
            return []
        if blob not in self._manifests:
            is_yaml = file.endswith((".yaml", ".yml", ".json", "Kustomization"))
            self._manifests[blob] = (
                _parse_manifests(self.git.run("cat-file", "blob", blob)) if is_yaml else None
            )
        return self._manifests[blob]


def _parse_manifests(content: bytes) -> list[JsonObject] | None:
    if len(content) > _LARGEST_MANIFEST_BYTES:
        return None
    try:
        documents: list[object] = [
            *filter(None, yaml.load_all(userfiles.decode_text(content), yaml.CBaseLoader))
        ]
    except yaml.YAMLError, ValueError, RecursionError:
        return None
    return (
        cast("list[JsonObject]", documents)
        if all(isinstance(document, dict) for document in documents)
        else None
    )
