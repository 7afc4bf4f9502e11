"""Simulate the copy operations of a Flux ArtifactGenerator on file names.

Source: fluxcd/source-watcher, internal/builder/builder.go and docs/spec/v1beta1/artifactgenerators.md, 825fa15.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from fnmatch import fnmatchcase
from itertools import takewhile

from clusterspec.repository.reading.paths import base_of, join, within

_GLOB = re.compile(r"[*?\[\]]")
_CAPTURE = re.compile(r"(?<!\$)\{(\w+)\}")
_CHOICE = re.compile(r"\{([^{}]*)\}")
_MOST_CHOICES = 4
"""Maximum number of ``{a,b}`` groups to expand. The number of expansions grows exponentially."""


def base(pattern: str) -> str:
    """The part of a pattern before its first path segment with a wildcard."""
    return "/".join(takewhile(lambda step: not _GLOB.search(step), join("", pattern).split("/")))


def copied(
    names: Collection[str], pattern: str, to: str, excluded: Sequence[str], present: Collection[str]
) -> dict[str, str] | None:
    """Map each destination path of a copy to its source. Return None if nothing matches, which fails in Flux.

    ``present`` lists the files that are already in the artifact.
    """
    top, target = base(pattern), join("", to)
    if not _GLOB.search(pattern):
        if top in names:
            is_folder = (
                not target or to.endswith("/") or any(name.startswith(f"{target}/") for name in present)
            )
            path = join(target, base_of(top)) if is_folder else target
            return {} if _is_excluded(top, "", excluded) else {path: top}
        below = [name for name in names if within(name, top)]
        depth = len(top.split("/")) + 1 if top else 1
        kept = (name for name in below if not _is_left_out(name, depth, top, excluded))
        return (
            {join(join(target, base_of(top)), _relative(name, top)): name for name in kept} if below else None
        )
    # As in Go's fs.Glob, ** is one path segment. A folder that matches is copied whole.
    steps = pattern.split("/")
    stripped = pattern.removesuffix("/**") if pattern == f"{top}/**" else ""
    return {
        join(target, _relative(name, stripped)): name
        for name in names
        if within(name, top) and _begins_with(name.split("/"), steps)
        if not _is_left_out(name, len(steps), top, excluded)
    } or None


def captures(pattern: str, folders: Iterable[str]) -> Iterator[dict[str, str]]:
    """The values of the placeholders of a ``pathPattern``, for each folder that it matches."""
    texts, names = (parts := _CAPTURE.split(pattern.strip("/")))[::2], parts[1::2]
    whole = re.compile("([^/]+)".join(re.escape(text).replace(r"\*", "[^/]*") for text in texts))
    for folder in sorted(folders):
        if found := whole.fullmatch(folder):
            yield dict(zip(names, found.groups(), strict=True))


def filled(text: object, values: dict[str, str]) -> str:
    """Substitute values for the placeholders in a string."""
    return _CAPTURE.sub(lambda found: values.get(found[1], found[0]), str(text or ""))


def _relative(name: str, folder: str) -> str:
    return name[len(folder) :].lstrip("/")


def _begins_with(steps: Sequence[str], patterns: Sequence[str]) -> bool:
    return len(steps) >= len(patterns) and all(map(_fits, steps, patterns))


def _fits(step: str, pattern: str) -> bool:
    return fnmatchcase(step, pattern.replace("[^", "[!"))


def _is_left_out(name: str, depth: int, top: str, excluded: Sequence[str]) -> bool:
    """Whether a file, or a parent folder with at least ``depth`` path segments, is excluded."""
    steps = name.split("/")
    return any(_is_excluded("/".join(steps[:end]), top, excluded) for end in range(depth, len(steps) + 1))


def _is_excluded(path: str, top: str, excluded: Sequence[str]) -> bool:
    return any(
        _matches(spelling, name)
        for pattern in excluded
        for spelling in _spellings(pattern)
        for name in (path, _relative(path, top), *([] if "/" in pattern else [base_of(path)]))
    )


def _spellings(pattern: str) -> Iterator[str]:
    """Yield every expansion of the ``{a,b}`` groups in a pattern."""
    found = _CHOICE.search(pattern)
    if found is None or pattern.count("{") > _MOST_CHOICES:
        yield pattern
        return
    for choice in found[1].split(","):
        yield from _spellings(f"{pattern[: found.start()]}{choice}{pattern[found.end() :]}")


def _matches(pattern: str, path: str) -> bool:
    """Whether a path matches an exclude pattern, in which ``**`` matches any number of segments."""
    steps, ends = path.split("/"), {0}
    for part in pattern.split("/"):
        if part == "**":
            ends = set(range(min(ends), len(steps) + 1)) if ends else ends
        else:
            ends = {end + 1 for end in ends if end < len(steps) and _fits(steps[end], part)}
    return len(steps) in ends
