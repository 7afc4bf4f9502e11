"""Repository rule: links in documents lead to existing files."""

import posixpath
import re
from collections.abc import Iterator
from urllib.parse import unquote

from clusterspec.bootstrap.repository.analysis import documents
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.reading.markdown import Line
from clusterspec.bootstrap.repository.reading.paths import walk_parents
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation

LINK = re.compile(r"\[[^\]]*\]\(<?([^)\s>]+)>?(?:\s+[\"'][^)]*)?\)")
QUOTED = re.compile(r"`((?:\./)?[\w.-]+(?:/[\w.-]+)+\.(?:md|py|sh))`")
"""Matches a file path in inline code, such as `scripts/setup.sh`. The path must include a folder."""


def check(repo: Repository) -> Iterator[Violation]:
    """Report links and inline code paths whose target does not exist in the repository."""
    names = set(repo.files.names)
    folders = {parent for name in names for parent in walk_parents(name) if parent}
    for document in documents.list_current(repo):
        document_folder = posixpath.dirname(document.file)
        for line in documents.list_current_lines(document):
            for link_text, target in _extract_links(line, document_folder, folders):
                is_known_target = (
                    names & _candidate_files(target, link_text, document.file) or target in folders
                )
                if not is_known_target and not (repo.root / target).exists():
                    similar = next(
                        (candidate for candidate in sorted(names) if candidate.lower() == target.lower()), ""
                    )
                    hint = f"; there is {similar}" if similar else ""
                    place = FileLocation(document.file, line.number)
                    message = f"{target} does not exist{hint}"
                    yield Violation(place, f"link to {link_text}", message, similar or "a file that exists")


def _extract_links(line: Line, document_folder: str, folders: set[str]) -> Iterator[tuple[str, str]]:
    """Yield each link in a line, as written and as a path from the repository root."""
    for link in () if line.fenced else LINK.findall(re.sub(r"`[^`]*`", "", line.text)):
        path = unquote(link.partition("#")[0].partition("?")[0])
        if not path or re.match(r"[a-z][a-z0-9+.-]*:|/|\{|<|\$", path, re.IGNORECASE):
            continue  # An external link, or an absolute path on a generated site.
        target = posixpath.normpath(posixpath.join(document_folder, path))
        if not target.startswith(".."):
            yield link, target
    for path in () if line.fenced else QUOTED.findall(line.text):
        target = posixpath.normpath(path)
        # Require a top-level folder of this repository; other paths may be on another machine.
        if target.partition("/")[0] in folders:
            yield path, target


def _candidate_files(target: str, link_text: str, file: str) -> set[str]:
    """Return the files that a link may refer to, including pages of a generated documentation site."""
    page = posixpath.normpath(posixpath.join(posixpath.splitext(file)[0], link_text.partition("#")[0]))
    suffixes = ("", ".md", "/index.md", "/README.md", "/_index.md")
    return {target, *(f"{path}{end}" for path in (target, page) for end in suffixes)}


DECISION = Decision(
    slug="documents-point-at-files",
    optional=True,
    incident="document-of-something-gone",
    reads=("markdown",),
    applies=documents.why_not_applicable,
    check=check,
)
