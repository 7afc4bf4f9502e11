"""Names for causes that need no recognising, in `named.tsv`. Pins, tags and saved runs refer to them.

``sign`` is a regular expression for "object: reason: message" of a traced cause, or for "object: detail" on its path.
``rule`` is the aspect (``*``: any) that a repository violates in the scenario ``about``. A row with neither is what no
observation shows; only `clusterspec explain` has it.
"""

from __future__ import annotations

import csv
import re
from collections.abc import Mapping
from dataclasses import replace
from functools import cache
from pathlib import Path

from clusterspec.diagnosis.known_issue import KnownIssue, contradicted, contradicted_in, never
from clusterspec.reports.model import Cause


@cache
def _rows() -> tuple[Mapping[str, str], ...]:
    lines = Path(__file__).with_suffix(".tsv").read_text(encoding="utf-8").splitlines()
    rows = csv.DictReader(lines, delimiter="\t", quoting=csv.QUOTE_NONE)
    return tuple({key: "" if value == "-" else value for key, value in each.items()} for each in rows)


def issues() -> tuple[KnownIssue, ...]:
    """Return the rows as known issues."""
    return tuple(map(_issue, _rows()))


def _issue(row: Mapping[str, str]) -> KnownIssue:
    return KnownIssue(
        *(row[each] for each in ("slug", "symptom", "cause", "remediation")),
        matches={"": never, "*": contradicted}.get(row["rule"]) or contradicted_in(row["rule"]),
        about=tuple(row["about"].split()),
        reproduce=row["fault"] and f"clusterspec lab run --profile conformance --fault {row['fault']}",
        unproven="" if row["fault"] else "No fault of the lab has it.",
    )


def with_slug(cause: Cause) -> Cause:
    """Return a cause of the walk with the first name that fits it."""
    texts = (
        f"{cause.object}: {cause.reason}: {cause.message}",
        *(f"{hop.name}: {hop.detail}" for hop in cause.path),
    )
    signs = (row for row in _rows() if row["sign"] and not cause.suspect)
    slug = next((row["slug"] for row in signs if any(re.match(row["sign"], each) for each in texts)), "")
    return replace(cause, slug=cause.slug or slug)
