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
from clusterspec.drills.comparison.originals import Original
from clusterspec.drills.comparison.result import Comparison
from clusterspec.drills.comparison.trees import Tree, Trees
from clusterspec.drills.site import NO_PROGRAM, Shell
from clusterspec.probes.web.http import Response
from clusterspec.text import listed

Get = Callable[[str], Response]
"""Requests a path of an application."""
_REF = r"refs/(?:heads|tags)/[^\s^\x00]+"
_IN_FILE = re.compile(
    rf"(/.*\.git)/(?:({_REF}):([0-9a-f]{{40,64}})|packed-refs:([0-9a-f]{{40,64}}) ({_REF}))"
)
_ADVERTISED = re.compile(rf"[0-9a-f]{{4}}([0-9a-f]{{64}}|[0-9a-f]{{40}}) ({_REF})(?=[\n\x00])")
_IS_WHOLE = """
command -v git >/dev/null || exit 127
while read -r number objects; do
  eval "folder=\\${$number}"
  echo "$objects" | tr ' ' '\\n' | git --git-dir="$folder" rev-list --objects --quiet --stdin || echo "$number"
done
"""
_FIRST_FILES = ("HEAD", "config", "description")
_AT_ONCE = 200
_REFUSED = {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}


def compare(original: Original, both: Trees, application: Shell, gets: tuple[Get, Get]) -> Comparison:
    """Compare the repositories. application: a shell in the restored container. gets: for the original and the copy."""
    result = Comparison("repositories", original.start.words)
    entries = both.original.entries
    folders = [
        folder
        for folder in sorted(entries)
        if re.search(r"[^/]\.git$", folder) and {f"{folder}/HEAD", f"{folder}/objects"} <= entries.keys()
        if not (both.is_excepted(folder) or both.is_excepted(folder.removesuffix(".git")))
    ]
    refs = _refs(both.original, folders)
    # List the files again: only timestamps read after the refs can prove that the refs predate the backup.
    now = replace(both, original=trees.listed(original.shell, original.mounts, str(original)))
    said = defaultdict[str, list[str]](list)
    served: dict[str, Iterable[str]] = {}
    for folder in folders:
        witnesses = (
            {f"{folder}/{name}" for name in _FIRST_FILES} & entries.keys() & now.original.entries.keys()
        )
        if not any(both.predates(file) and now.predates(file) for file in witnesses):
            result.later += 1
            continue
        old = {
            ref: commit
            for ref, (commit, file) in refs[folder].items()
            if now.original.entries.get(file) == entries[file] and now.is_unchanged(file)
        }
        kind, words = _served(_name(both, folder), old, gets)
        if kind:
            said[kind].append(words)
        else:
            served[folder] = old.values()
    broken = _broken(both, application, served, result)
    result.same = len(served) - len(broken)
    if broken:
        names = listed([_name(both, folder) for folder in broken])
        result.losses.append((rules.BACKUP_INCONSISTENT, f"Git lacks commits or files of {names}"))
    for kind, names in said.items():
        words = f"{_WORDS[kind]} {listed(names)}"
        if kind in {"missing", "behind"}:
            result.losses.append((rules.BACKUP_LACKS_ITEMS, words))
        else:
            (result.doubts if kind == "refused" else result.notes).append(words)
    return result


_WORDS = {
    "missing": "the application does not serve",
    "behind": "the application lacks the last commit of",
    "refused": "without an administrator's credential that the copy accepts, these are not compared:",
    "unserved": "the original does not serve these either:",
}


def _name(both: Trees, folder: str) -> str:
    return "/".join(PurePosixPath(both.shown(folder)).parts[-2:]).removesuffix(".git")


def _refs(tree: Tree, folders: Iterable[str]) -> Mapping[str, dict[str, tuple[str, str]]]:
    """Return the commit and the file of each branch and tag, by repository."""
    wanted = set(folders)
    files = [
        path
        for path, entry in tree.entries.items()
        if entry.is_file
        and (found := re.match(rf"(.*\.git)/(?:packed-refs$|{_REF}$)", path))
        and found[1] in wanted
    ]
    refs = defaultdict[str, dict[str, tuple[str, str]]](dict)
    for line in tree.each('grep "" /dev/null "$@" 2>/dev/null', files).splitlines():
        if (said := _IN_FILE.fullmatch(line)) and (folder := tree.in_claim(said[1])) in wanted:
            if said[2]:
                refs[folder][said[2]] = said[3], f"{folder}/{said[2]}"
            elif f"{folder}/{said[5]}" not in tree.entries:
                refs[folder][said[5]] = said[4], f"{folder}/packed-refs"
    return refs


def _served(name: str, old: Mapping[str, str], gets: tuple[Get, Get]) -> tuple[str, str]:
    """Return a key of `_DESCRIPTIONS` and the repository name. The key is "" if the copy serves all expected refs."""
    path = f"/{quote(name)}.git/info/refs?service=git-upload-pack"
    answer = gets[1](path)
    if answer.status in _REFUSED:
        return "refused", name
    copied = _advertised(answer)
    if copied is not None and old.items() <= copied.items():
        return "", name
    own = _advertised(gets[0](path))
    if own is None:
        return "unserved", name
    if copied is None:
        return "missing", name
    behind = [
        ref.split("/", 2)[2] for ref, commit in old.items() if own.get(ref) == commit != copied.get(ref)
    ]
    return ("behind", f"{name} ({listed(behind, 3)})") if behind else ("", name)


def _advertised(answer: Response) -> dict[str, str] | None:
    # A response that stops after the service header has no Git output; even an empty list has a flush packet.
    if answer.status != HTTPStatus.OK or not re.match(r".{4}# service=git-upload-pack\n?0000.", answer.text):
        return None
    return {ref: commit for commit, ref in _ADVERTISED.findall(answer.text)}


def _broken(
    both: Trees, application: Shell, served: Mapping[str, Iterable[str]], result: Comparison
) -> list[str]:
    """Return the repositories that lack objects only in the copy.

    Git advertises a branch even if objects are missing.
    """

    def failing(shell: Shell, folders: list[str]) -> list[str] | None:
        found: list[str] = []
        for first in range(0, len(folders), _AT_ONCE):
            some = folders[first : first + _AT_ONCE]
            lines = "".join(f"{number} {' '.join(served[folder])}\n" for number, folder in enumerate(some, 1))
            done = shell(_IS_WHOLE, *map(both.shown, some), stdin=lines)
            if done.returncode == NO_PROGRAM:
                return None
            found += (some[int(number) - 1] for number in done.stdout.split())
        return found

    broken = failing(application, [folder for folder, commits in served.items() if [*commits]])
    if broken is None:
        result.doubts.append(
            "the application's image has no `git`, so the contents of the commits were not checked"
        )
        return []
    in_both = failing(both.original.shell, broken) or []
    return [folder for folder in broken if folder not in in_both]
