"""Apply ``.sourceignore`` files and ``spec.ignore`` as Flux's source-controller does."""

from functools import cache

from pathspec import GitIgnoreSpec

from clusterspec.bootstrap.repository.reading.files import CheckoutFiles
from clusterspec.bootstrap.repository.reading.kustomizations import IgnorePredicate
from clusterspec.bootstrap.repository.reading.paths import file_name_of, folder_of, is_within, walk_parents

NAME = ".sourceignore"
_DEFAULT = """
*.flv *.gif *.jpeg *.jpg *.png *.tar.gz *.wmv *.zip .circleci/ .drone.yml .flux.yaml .github/ .gitlab-ci.yml
.goreleaser.yml .sops.yaml .travis.yml appveyor.yml cloudbuild.yaml codeship-services.yml codeship-steps.yml
"""
"""Flux's default exclusions, which apply unless the repository has its own patterns."""
_MAX_WILDCARDS = 6
"""Patterns with more wildcards are skipped, because matching them can be very slow."""


def build_ignore_filter(files: CheckoutFiles, of_source: str = "") -> IgnorePredicate:
    """Return a predicate that tests whether a file is excluded. ``of_source`` is the source's ``spec.ignore``."""
    ignore_files = sorted(
        (name for name in files.names if file_name_of(name) == NAME), key=lambda name: name.count("/")
    )
    texts = [*((folder_of(name), files.read_lossy(name) or "") for name in ignore_files), ("", of_source)]
    lines = [
        (folder, line.rstrip())
        for folder, text in texts
        for line in text.removeprefix("\ufeff").splitlines()
        if line.strip() and not line.startswith("#") and line.count("*") <= _MAX_WILDCARDS
    ] or [("", pattern) for pattern in _DEFAULT.split()]
    patterns = [(folder, pattern) for folder, line in reversed(lines) for pattern in _compile_patterns(line)]

    @cache
    def find_deciding_pattern(path: str) -> int:
        """Return the index of the first match in ``patterns``, or the list's length if no pattern matches.

        The list is in reverse file order, because the last matching line wins. A folder path must end in a slash.
        """
        for position, (folder, pattern) in enumerate(patterns):
            if is_within(path, folder) and pattern.match_file(path[len(folder) :].lstrip("/")) is not None:
                return position
        return len(patterns)

    def is_ignored(name: str) -> bool:
        # Unlike in Git, a later pattern can re-include a file in an excluded folder.
        position = min(
            find_deciding_pattern(path)
            for path in (name, *(f"{folder}/" for folder in walk_parents(name) if folder))
        )
        return position < len(patterns) and bool(patterns[position][1].include)

    return is_ignored


def _compile_patterns(line: str) -> list:  # pyright: ignore[reportMissingTypeArgument]
    try:
        return [
            pattern for pattern in GitIgnoreSpec.from_lines([line]).patterns if pattern.include is not None
        ]
    except Exception:  # noqa: BLE001 - pathspec and re raise various errors; Flux ignores an invalid pattern
        return []
