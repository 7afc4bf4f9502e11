"""Repository rule: Markdown documents have lowercase file names."""

import posixpath
import re
from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import documents
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation

CONVENTIONAL_NAME = re.compile(
    r"(?:AGENTS|AUTHORS|CLAUDE|CODE_OF_CONDUCT|CONTRIBUTING|GEMINI|LICENSE|NOTICE|README|SECURITY|SKILL|SUPPORT)\."
)
"""Matches the names by which Git forges and other tools find a file."""


def check(repo: Repository) -> Iterator[Violation]:
    """Report current documents whose file name has an uppercase letter."""
    for document in documents.list_current(repo):
        name = posixpath.basename(document.file)
        if name != name.lower() and not CONVENTIONAL_NAME.match(name):
            yield Violation(
                FileLocation(document.file),
                f"document {document.file}",
                "its name has uppercase letters",
                f"the name {name.lower()}",
            )


DECISION = Decision(
    slug="documents-have-lowercase-names",
    optional=True,
    incident="document-name-case",
    reads=("markdown",),
    applies=documents.why_not_applicable,
    check=check,
)
