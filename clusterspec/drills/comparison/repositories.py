"""Checks that the restored application serves every original Git repository with its branches and tags.

Repositories are discovered as bare "OWNER/NAME.git" directories in the PVC, the layout of Gitea, Forgejo and Gogs.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from http import HTTPStatus
from pathlib import PurePosixPath
from urllib.parse import quote

from clusterspec.drills.comparison import rules, trees
from clusterspec.drills.comparison.originals import ProductionContainer
from clusterspec.drills.comparison.result import Comparison
from clusterspec.drills.comparison.trees import FileTree, FileTreePair
from clusterspec.drills.site import EXIT_PROGRAM_MISSING, Shell
from clusterspec.probes.web.http import Response
from clusterspec.text import join_with_and

HttpGet = Callable[[str], Response]
"""A function that sends a GET request for a URL path to an application."""
_REF = r"refs/(?:heads|tags)/[^\s^\x00]+"
_REF_FILE_LINE = re.compile(
    rf"(/.*\.git)/(?:({_REF}):([0-9a-f]{{40,64}})|packed-refs:([0-9a-f]{{40,64}}) ({_REF}))"
)
"""A line of grep output. Groups: 1 repository; 2 ref and 3 commit if loose; 4 commit and 5 ref if packed."""
_ADVERTISED_REF = re.compile(rf"[0-9a-f]{{4}}([0-9a-f]{{64}}|[0-9a-f]{{40}}) ({_REF})(?=[\n\x00])")
_CHECK_OBJECTS_SCRIPT = """
command -v git >/dev/null || exit 127
while read -r number objects; do
  eval "folder=\\${$number}"
  echo "$objects" | tr ' ' '\\n' | git --git-dir="$folder" rev-list --objects --quiet --stdin || echo "$number"
done
"""
_GIT_INIT_FILES = ("HEAD", "config", "description")
_BATCH_SIZE = 200
_REFUSED = {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}


def compare(
    original: ProductionContainer, tree_pair: FileTreePair, application: Shell, gets: tuple[HttpGet, HttpGet]
) -> Comparison:
    """Check that each ref that predates the backup is served by the copy, and that its Git objects are complete.

    `application` is a shell in the restored application's container. `gets` sends GET requests to the production and
    the restored application, in that order.
    """
    result = Comparison("repositories", original.start.words)
    entries = tree_pair.original.entries
    folders = [
        folder
        for folder in sorted(entries)
        if re.search(r"[^/]\.git$", folder) and {f"{folder}/HEAD", f"{folder}/objects"} <= entries.keys()
        if not (tree_pair.is_excepted(folder) or tree_pair.is_excepted(folder.removesuffix(".git")))
    ]
    refs = _read_refs(tree_pair.original, folders)
    # List the files again: only timestamps read after the refs can prove that the refs predate the backup.
    relisted_trees = replace(
        tree_pair, original=trees.list_files(original.shell, original.mounts, str(original))
    )
    names_by_kind = defaultdict[str, list[str]](list)
    served: dict[str, Iterable[str]] = {}  # the expected commits of each correctly served repository
    for folder in folders:
        initial_files = (
            {f"{folder}/{name}" for name in _GIT_INIT_FILES}
            & entries.keys()
            & relisted_trees.original.entries.keys()
        )
        if not any(tree_pair.predates(file) and relisted_trees.predates(file) for file in initial_files):
            result.later += 1  # the repository was created after the backup
            continue
        expected_refs = {
            ref: commit
            for ref, (commit, file) in refs[folder].items()
            if relisted_trees.original.entries.get(file) == entries[file]
            and relisted_trees.is_unchanged(file)
        }
        kind, message = _check_served_refs(_get_repository_name(tree_pair, folder), expected_refs, gets)
        if kind:
            names_by_kind[kind].append(message)
        else:
            served[folder] = expected_refs.values()
    broken = _find_broken_repositories(tree_pair, application, served, result)
    result.same = len(served) - len(broken)
    if broken:
        names = join_with_and([_get_repository_name(tree_pair, folder) for folder in broken])
        result.losses.append((rules.BACKUP_INCONSISTENT, f"Git lacks commits or files of {names}"))
    for kind, names in names_by_kind.items():
        message = f"{_DESCRIPTIONS[kind]} {join_with_and(names)}"
        if kind in {"missing", "behind"}:
            result.losses.append((rules.BACKUP_LACKS_ITEMS, message))
        else:
            (result.doubts if kind == "refused" else result.notes).append(message)
    return result


_DESCRIPTIONS = {
    "missing": "the application does not serve",
    "behind": "the restored application lacks the last commit of",
    "refused": "the restored application needs valid administrator credentials, so these repositories are not "
    "compared:",
    "unserved": "the production application does not serve these repositories either:",
}


def _get_repository_name(tree_pair: FileTreePair, folder: str) -> str:
    return "/".join(PurePosixPath(tree_pair.shown(folder)).parts[-2:]).removesuffix(".git")


def _read_refs(tree: FileTree, folders: Iterable[str]) -> Mapping[str, dict[str, tuple[str, str]]]:
    """Return the commit and the file of each branch and tag, by repository."""
    repository_folders = set(folders)
    files = [
        path
        for path, entry in tree.entries.items()
        if entry.is_file
        and (match := re.match(rf"(.*\.git)/(?:packed-refs$|{_REF}$)", path))
        and match[1] in repository_folders
    ]
    refs = defaultdict[str, dict[str, tuple[str, str]]](dict)
    for line in tree.run_on_files('grep "" /dev/null "$@" 2>/dev/null', files).splitlines():
        if (ref_match := _REF_FILE_LINE.fullmatch(line)) and (
            folder := tree.in_claim(ref_match[1])
        ) in repository_folders:
            if ref_match[2]:
                refs[folder][ref_match[2]] = ref_match[3], f"{folder}/{ref_match[2]}"
            elif f"{folder}/{ref_match[5]}" not in tree.entries:  # a loose ref overrides a packed one
                refs[folder][ref_match[5]] = ref_match[4], f"{folder}/packed-refs"
    return refs


def _check_served_refs(
    name: str, expected_refs: Mapping[str, str], gets: tuple[HttpGet, HttpGet]
) -> tuple[str, str]:
    """Return a key of `_DESCRIPTIONS` and the repository name. The key is "" if the copy serves all expected refs."""
    path = f"/{quote(name)}.git/info/refs?service=git-upload-pack"
    response = gets[1](path)
    if response.status in _REFUSED:
        return "refused", name
    restored_refs = _parse_advertised_refs(response)
    if restored_refs is not None and expected_refs.items() <= restored_refs.items():
        return "", name
    original_refs = _parse_advertised_refs(gets[0](path))
    if original_refs is None:
        return "unserved", name
    if restored_refs is None:
        return "missing", name
    behind = [
        ref.split("/", 2)[2]
        for ref, commit in expected_refs.items()
        if original_refs.get(ref) == commit != restored_refs.get(ref)
    ]
    return ("behind", f"{name} ({join_with_and(behind, 3)})") if behind else ("", name)


def _parse_advertised_refs(response: Response) -> dict[str, str] | None:
    # A response that stops after the service header has no Git output; even an empty list has a flush packet.
    if response.status != HTTPStatus.OK or not re.match(
        r".{4}# service=git-upload-pack\n?0000.", response.text
    ):
        return None
    return {ref: commit for commit, ref in _ADVERTISED_REF.findall(response.text)}


def _find_broken_repositories(
    tree_pair: FileTreePair, application: Shell, served: Mapping[str, Iterable[str]], result: Comparison
) -> list[str]:
    """Return the repositories that lack objects only in the copy.

    Git advertises a branch even if objects are missing.
    """

    def check_objects(shell: Shell, folders: list[str]) -> list[str] | None:
        failed_folders: list[str] = []
        for first in range(0, len(folders), _BATCH_SIZE):
            batch = folders[first : first + _BATCH_SIZE]
            lines = "".join(
                f"{number} {' '.join(served[folder])}\n" for number, folder in enumerate(batch, 1)
            )
            process = shell(_CHECK_OBJECTS_SCRIPT, *map(tree_pair.shown, batch), stdin=lines)
            if process.returncode == EXIT_PROGRAM_MISSING:
                return None
            failed_folders += (batch[int(number) - 1] for number in process.stdout.split())
        return failed_folders

    broken = check_objects(application, [folder for folder, commits in served.items() if [*commits]])
    if broken is None:
        result.doubts.append(
            "the application's image has no `git`, so the contents of the commits were not checked"
        )
        return []
    broken_in_original = check_objects(tree_pair.original.shell, broken) or []
    return [folder for folder in broken if folder not in broken_in_original]
