"""Marks the parts of a finding's evidence that are shown without ``-v``: a few log lines, and notes.

A saved run keeps evidence as plain strings, so each part is recognized by its prefix.
"""

import re
from collections.abc import Iterable, Iterator

from clusterspec.core.findings.finding import Evidence

_EXCERPT = re.compile(r"(?s)excerpt from (.+?): (.+)")
CHANGE_PREFIX = "just before: "
"""Begins the evidence about a change that was made shortly before a failure."""
_NOTE = "note"
_PROVIDERS = "relies on"


def quote_excerpt(origin: str, lines: Iterable[str]) -> list[Evidence]:
    """Return the lines as evidence; empty if there are none. `origin` is "container NAME" or a workload."""
    text = "\n".join(lines)
    return [Evidence(f"excerpt from {origin}", text)] if text else []


def read_excerpts(evidence: Iterable[str]) -> Iterator[tuple[str, list[str]]]:
    """Yield the origin and the lines of each excerpt."""
    for match in filter(None, map(_EXCERPT.fullmatch, evidence)):
        yield match[1], match[2].splitlines()


def make_note(sentence: str) -> Evidence:
    """Return a sentence as evidence that is printed below the message."""
    return Evidence(_NOTE, sentence)


def read_notes(evidence: Iterable[str]) -> list[str]:
    """Return the sentences of the notes."""
    return _read_texts(evidence, _NOTE)


def read_change(evidence: Iterable[str]) -> str:
    """Return the change that was made shortly before the failure, or ""."""
    return next(
        (quote.removeprefix(CHANGE_PREFIX) for quote in evidence if quote.startswith(CHANGE_PREFIX)), ""
    )


def quote_providers(providers: Iterable[str]) -> list[Evidence]:
    """Return what an object relies on, so that a report can name what equal findings share."""
    return [Evidence(_PROVIDERS, provider) for provider in providers]


def read_providers(evidence: Iterable[str]) -> list[str]:
    """Return the names that `quote_providers` received."""
    return _read_texts(evidence, _PROVIDERS)


def _read_texts(evidence: Iterable[str], source: str) -> list[str]:
    return [quote.removeprefix(f"{source}: ") for quote in evidence if quote.startswith(f"{source}: ")]
