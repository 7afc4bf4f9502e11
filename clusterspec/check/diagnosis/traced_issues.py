"""Loads the known causes of failure that are listed in `traced_issues.tsv`.

Some issues are detected by matching a root cause against the patterns in `signatures`. Others are detected by a
static check of the cluster's Git repository. For those, the ``about`` column names the scenario that runs the check,
and the ``rule`` column names the part of the check that must fail (``*`` for any). The remaining issues cannot be
detected and appear only in `clusterspec explain`.
"""

import csv
from collections.abc import Mapping
from dataclasses import replace
from functools import cache
from pathlib import Path

from clusterspec.check.diagnosis import signatures
from clusterspec.check.diagnosis.known_issue import KnownIssue, has_violation, match_never, match_violation
from clusterspec.reports.record.causes import cause_to_finding
from clusterspec.reports.record.model import Cause


@cache
def _read_rows() -> tuple[Mapping[str, str], ...]:
    lines = Path(__file__).with_suffix(".tsv").read_text(encoding="utf-8").splitlines()
    rows = csv.DictReader(lines, delimiter="\t", quoting=csv.QUOTE_NONE)
    return tuple({key: "" if value == "-" else value for key, value in row.items()} for row in rows)


def load_issues() -> tuple[KnownIssue, ...]:
    """Return the rows as known issues."""
    return tuple(map(_parse_issue, _read_rows()))


def _parse_issue(row: Mapping[str, str]) -> KnownIssue:
    return KnownIssue(
        *(row[column] for column in ("slug", "symptom", "cause", "remediation")),
        matches={"": match_never, "*": has_violation}.get(row["rule"]) or match_violation(row["rule"]),
        about=tuple(row["about"].split()),
        reproduce=row["fault"] and f"clusterspec lab run --profile conformance --fault {row['fault']}",
        unproven="" if row["fault"] else "No lab fault reproduces this issue.",
    )


def attach_slug(cause: Cause) -> Cause:
    """Return a traced cause with the slug of the first matching signature."""
    return replace(cause, slug=signatures.find_issue_slug(cause_to_finding(cause)))
