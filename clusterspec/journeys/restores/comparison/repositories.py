"""Checks that the restored application serves every original Git repository with its branches and tags.

Repositories are discovered as bare "OWNER/NAME.git" directories in the PVC, the layout of Gitea, Forgejo and Gogs.
The refs whose production files have not changed since the backup are expected. The restored application must advertise
them over HTTP, and `git rev-list` must find their objects. A problem that production also has is not a data loss.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from enum import Enum
from http import HTTPStatus
from pathlib import PurePosixPath
from urllib.parse import quote

from clusterspec.core.text import join_with_and
from clusterspec.journeys.restores.comparison import rules, trees
from clusterspec.journeys.restores.comparison.originals import ProductionContainer
from clusterspec.journeys.restores.comparison.result import Comparison
from clusterspec.journeys.restores.comparison.trees import FileTree, FileTreePair
from clusterspec.journeys.restores.site import EXIT_PROGRAM_MISSING, Shell
from clusterspec.probes.web.http import Response

HttpGet = Callable[[str], Response]
"""A function that sends a GET request for a URL path to an application."""
_REF = r"refs/(?:heads|tags)/[^\s^\x00]+"
_COMMIT = "[0-9a-f]{40,64}"
_REF_FILE_LINE = re.compile(
    rf"(?P<repository>/.*\.git)/(?:(?P<loose_ref>{_REF}):(?P<loose_commit>{_COMMIT})"
    rf"|packed-refs:(?P<packed_commit>{_COMMIT}) (?P<packed_ref>{_REF}))"
)
_ADVERTISED_REF = re.compile(rf"[0-9a-f]{{4}}([0-9a-f]{{64}}|[0-9a-f]{{40}}) ({_REF})(?=[\n\x00])")
# Takes repositories as arguments, reads lines of "ARGUMENT-NUMBER COMMIT...", and prints the numbers of broken ones.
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


class _Problem(Enum):
    """A reason why a repository is not verified. The values are used in messages."""

    MISSING = "the application does not serve"
    BEHIND = "the restored application lacks the last commit of"
    REFUSED = "the restored application needs valid administrator credentials, so these repositories are not compared:"
    MISSING_IN_PRODUCTION = "the production application does not serve these repositories either:"


def compare(
    original: ProductionContainer, tree_pair: FileTreePair, application: Shell, gets: tuple[HttpGet, HttpGet]
) -> Comparison:
    """Check that each ref that predates the backup is served by the copy, and that its Git objects are complete.

    `application` is a shell in the restored application's container. `gets` sends GET requests to the production and
    the restored application, in that order.
    """
    result = Comparison("repositories", original.start.words)
    entries = tree_pair.original.entries
    folders = sorted(path for path in entries if _is_compared_repository(tree_pair, path))
    refs = _read_refs(tree_pair.original, folders)
    # List the files again: only timestamps read after the refs can prove that the refs predate the backup.
    new_listing = trees.list_files(original.shell, original.mounts, str(original))
    relisted_trees = replace(tree_pair, original=new_listing)
    names_by_problem = defaultdict[_Problem, list[str]](list)
    served: dict[str, Iterable[str]] = {}  # the expected commits of each correctly served repository
    for folder in folders:
        initial_files = {f"{folder}/{name}" for name in _GIT_INIT_FILES}
        initial_files = {file for file in initial_files if file in entries and file in new_listing.entries}
        if not any(tree_pair.predates(file) and relisted_trees.predates(file) for file in initial_files):
            result.later += 1  # the repository was created after the backup
            continue
        expected_refs = {
            ref: commit
            for ref, (commit, file) in refs[folder].items()
            if new_listing.entries.get(file) == entries[file] and relisted_trees.is_unchanged(file)
        }
        problem, label = _check_served_refs(_get_repository_name(tree_pair, folder), expected_refs, gets)
        if problem:
            names_by_problem[problem].append(label)
        else:
            served[folder] = expected_refs.values()
    broken = _find_broken_repositories(tree_pair, application, served, result)
    result.same = len(served) - len(broken)
    if broken:
        names = join_with_and([_get_repository_name(tree_pair, folder) for folder in broken])
        result.losses.append((rules.BACKUP_INCONSISTENT, f"Git lacks commits or files of {names}"))
    for problem, names in names_by_problem.items():
        message = f"{problem.value} {join_with_and(names)}"
        if problem is _Problem.MISSING_IN_PRODUCTION:
            result.notes.append(message)
        elif problem is _Problem.REFUSED:
            result.doubts.append(message)
        else:
            result.losses.append((rules.BACKUP_LACKS_ITEMS, message))
    return result


def _is_compared_repository(tree_pair: FileTreePair, path: str) -> bool:
    has_git_files = {f"{path}/HEAD", f"{path}/objects"} <= tree_pair.original.entries.keys()
    if not (has_git_files and re.search(r"[^/]\.git$", path)):
        return False
    return not tree_pair.is_excepted(path) and not tree_pair.is_excepted(path.removesuffix(".git"))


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
    # With /dev/null as an extra file, grep prints every line as "FILE:LINE", even for a single file.
    for line in tree.run_on_files('grep "" /dev/null "$@" 2>/dev/null', files).splitlines():
        match = _REF_FILE_LINE.fullmatch(line)
        if not match or (folder := tree.in_claim(match["repository"])) not in repository_folders:
            continue
        if loose_ref := match["loose_ref"]:
            refs[folder][loose_ref] = match["loose_commit"], f"{folder}/{loose_ref}"
        elif f"{folder}/{match['packed_ref']}" not in tree.entries:  # a loose ref overrides a packed one
            refs[folder][match["packed_ref"]] = match["packed_commit"], f"{folder}/packed-refs"
    return refs


def _check_served_refs(
    name: str, expected_refs: Mapping[str, str], gets: tuple[HttpGet, HttpGet]
) -> tuple[_Problem | None, str]:
    """Return the problem, or None if the copy serves all expected refs, and the repository's label for messages."""
    get_from_original, get_from_copy = gets
    path = f"/{quote(name)}.git/info/refs?service=git-upload-pack"
    response = get_from_copy(path)
    if response.status in _REFUSED:
        return _Problem.REFUSED, name
    restored_refs = _parse_advertised_refs(response)
    if restored_refs is not None and expected_refs.items() <= restored_refs.items():
        return None, name
    original_refs = _parse_advertised_refs(get_from_original(path))
    if original_refs is None:
        return _Problem.MISSING_IN_PRODUCTION, name
    if restored_refs is None:
        return _Problem.MISSING, name
    behind = [
        ref.split("/", 2)[2]
        for ref, commit in expected_refs.items()
        if original_refs.get(ref) == commit != restored_refs.get(ref)
    ]
    return (_Problem.BEHIND, f"{name} ({join_with_and(behind, 3)})") if behind else (None, name)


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
