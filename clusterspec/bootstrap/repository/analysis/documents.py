"""Select the Markdown documents and lines that describe the current state, rather than history or examples."""

import re
from collections.abc import Iterator

from clusterspec.bootstrap.repository.reading.markdown import Line, MarkdownFile
from clusterspec.bootstrap.repository.repository import Repository

HISTORICAL_PATH = re.compile(
    r"(^|/)(archived?|changelog|decisions|examples?|history|incidents?|node_modules|old|postmortems?|templates?)(/|\.md$)",
    re.IGNORECASE,
)
"""Matches the paths of documents that contain history or examples."""
NOT_CURRENT = re.compile(
    r"\b(?:create|e\.g\.|earlier|examples?(?![.\w])|former(?:ly)?|instead of|legacy|no longer|obsolete|old|once|"
    r"planned|previously|removed|renamed|renumbered|retired|to be|todo|used to|was|were|will|would)\b",
    re.IGNORECASE,
)
"""Matches words that mark a line as historical or hypothetical, so it may name something that does not exist."""


def list_current(repo: Repository) -> Iterator[MarkdownFile]:
    """Yield the Markdown documents whose path does not mark them as history or examples."""
    return (document for document in repo.texts if not HISTORICAL_PATH.search(document.file))


def list_current_lines(text: MarkdownFile) -> Iterator[Line]:
    """Yield the lines of a document, except those that are worded as historical or hypothetical."""
    return (line for line in text.lines if not NOT_CURRENT.search(f"{line.heading} {line.text}"))


def why_not_applicable(repo: Repository) -> str:
    """Why a rule about documents does not apply; an empty string when it does."""
    return "" if next(list_current(repo), None) else "this repository has no current Markdown documents"
