"""Marks the few log lines of a finding's evidence that are shown without ``-v``.

A saved run keeps evidence as plain strings, so an excerpt is recognized by its "excerpt from" prefix.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from clusterspec.findings.finding import Evidence

_EXCERPT = re.compile(r"(?s)excerpt from (.+?): (.+)")


def quote_excerpt(origin: str, lines: Iterable[str]) -> list[Evidence]:
    """Return the lines as evidence; empty if there are none. `origin` is "container NAME" or a workload."""
    text = "\n".join(lines)
    return [Evidence(f"excerpt from {origin}", text)] if text else []


def read_excerpts(evidence: Iterable[str]) -> Iterator[tuple[str, list[str]]]:
    """Yield the origin and the lines of each excerpt."""
    for match in filter(None, map(_EXCERPT.fullmatch, evidence)):
        yield match[1], match[2].splitlines()
