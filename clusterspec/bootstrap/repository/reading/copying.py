"""Simulate the copy operations of a Flux ArtifactGenerator on file names.

Source: fluxcd/source-watcher, internal/builder/builder.go and docs/spec/v1beta1/artifactgenerators.md, 825fa15.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from fnmatch import fnmatchcase
from itertools import takewhile

from clusterspec.bootstrap.repository.reading.paths import file_name_of, is_within, join_path

_GLOB = re.compile(r"[*?\[\]]")
_CAPTURE = re.compile(r"(?<!\$)\{(\w+)\}")
_CHOICE = re.compile(r"\{([^{}]*)\}")
_MAX_BRACE_GROUPS = 4
"""Maximum number of ``{a,b}`` groups to expand. The number of expansions grows exponentially."""


def literal_prefix(pattern: str) -> str:
    """The part of a pattern before its first path segment with a wildcard."""
    return "/".join(takewhile(lambda segment: not _GLOB.search(segment), join_path("", pattern).split("/")))


def plan_copy(
    names: Collection[str], pattern: str, to: str, excluded: Sequence[str], present: Collection[str]
) -> dict[str, str] | None:
    """Map each destination path of a copy to its source. Return None if nothing matches, which fails in Flux.

    ``names`` are the files in the source, and ``present`` those already in the artifact. ``pattern``, ``to`` and
    ``excluded`` are the operation's ``from`` (without the source alias), ``to`` and ``exclude``.
    """
    base_path, target = literal_prefix(pattern), join_path("", to)
    if _GLOB.search(pattern):
        return _plan_glob_copy(names, pattern, target, excluded) or None
    if base_path not in names:
        return _plan_folder_copy(names, base_path, target, excluded)
    is_into_folder = not target or to.endswith("/") or any(name.startswith(f"{target}/") for name in present)
    path = join_path(target, file_name_of(base_path)) if is_into_folder else target
    return {} if _is_excluded(base_path, "", excluded) else {path: base_path}


def _plan_folder_copy(
    names: Collection[str], folder: str, target: str, excluded: Sequence[str]
) -> dict[str, str] | None:
    files = [name for name in names if is_within(name, folder)]
    if not files:
        return None
    depth = len(folder.split("/")) + 1 if folder else 1
    included = (name for name in files if not _is_excluded_with_parents(name, depth, folder, excluded))
    destination = join_path(target, file_name_of(folder))
    return {join_path(destination, _relative(name, folder)): name for name in included}


def _plan_glob_copy(
    names: Collection[str], pattern: str, target: str, excluded: Sequence[str]
) -> dict[str, str]:
    """As in Go's fs.Glob, ** is one path segment. A folder that matches is copied whole."""
    base_path, segments = literal_prefix(pattern), pattern.split("/")
    stripped_prefix = base_path if pattern == f"{base_path}/**" else ""
    return {
        join_path(target, _relative(name, stripped_prefix)): name
        for name in names
        if is_within(name, base_path) and _begins_with(name.split("/"), segments)
        if not _is_excluded_with_parents(name, len(segments), base_path, excluded)
    }


def match_path_pattern(pattern: str, folders: Iterable[str]) -> Iterator[dict[str, str]]:
    """The values of the placeholders of a ``pathPattern``, for each folder that it matches."""
    parts = _CAPTURE.split(pattern.strip("/"))
    texts, names = parts[::2], parts[1::2]
    regex = re.compile("([^/]+)".join(re.escape(text).replace(r"\*", "[^/]*") for text in texts))
    for folder in sorted(folders):
        if match := regex.fullmatch(folder):
            yield dict(zip(names, match.groups(), strict=True))


def fill_placeholders(text: object, values: dict[str, str]) -> str:
    """Substitute values for the placeholders in a string."""
    return _CAPTURE.sub(lambda match: values.get(match[1], match[0]), str(text or ""))


def _relative(name: str, folder: str) -> str:
    return name[len(folder) :].lstrip("/")


def _begins_with(segments: Sequence[str], patterns: Sequence[str]) -> bool:
    return len(segments) >= len(patterns) and all(map(_matches_segment, segments, patterns, strict=False))


def _matches_segment(segment: str, pattern: str) -> bool:
    return fnmatchcase(segment, pattern.replace("[^", "[!"))


def _is_excluded_with_parents(name: str, depth: int, base_path: str, excluded: Sequence[str]) -> bool:
    """Whether a file, or a parent folder with at least ``depth`` path segments, is excluded."""
    segments = name.split("/")
    return any(
        _is_excluded("/".join(segments[:end]), base_path, excluded) for end in range(depth, len(segments) + 1)
    )


def _is_excluded(path: str, base_path: str, excluded: Sequence[str]) -> bool:
    return any(
        _matches(expansion, name)
        for pattern in excluded
        for expansion in _expand_braces(pattern)
        for name in (path, _relative(path, base_path), *([] if "/" in pattern else [file_name_of(path)]))
    )


def _expand_braces(pattern: str) -> Iterator[str]:
    """Yield every expansion of the ``{a,b}`` groups in a pattern."""
    match = _CHOICE.search(pattern)
    if match is None or pattern.count("{") > _MAX_BRACE_GROUPS:
        yield pattern
        return
    for choice in match[1].split(","):
        yield from _expand_braces(f"{pattern[: match.start()]}{choice}{pattern[match.end() :]}")


def _matches(pattern: str, path: str) -> bool:
    """Whether a path matches an exclude pattern, in which ``**`` matches any number of segments."""
    segments, matched_lengths = path.split("/"), {0}
    for part in pattern.split("/"):
        if part != "**":
            remaining = (end for end in matched_lengths if end < len(segments))
            matched_lengths = {end + 1 for end in remaining if _matches_segment(segments[end], part)}
        elif matched_lengths:
            matched_lengths = set(range(min(matched_lengths), len(segments) + 1))
    return len(segments) in matched_lengths
