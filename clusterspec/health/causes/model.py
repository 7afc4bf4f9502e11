"""The result types of root cause analysis."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref

Certainty = Literal["cause", "suspect", "unknown"]


@dataclass(frozen=True, slots=True)
class Change:
    """A change to an object. at: ISO 8601. by: its field manager. revision: the commit, if GitOps applied it."""

    object: Ref
    at: str
    what: str
    by: str = ""
    revision: str = ""

    def __str__(self) -> str:
        by, revision = self.by and f" by {self.by}", self.revision and f", at revision {self.revision}"
        return f"{self.object}: {self.what}{by} at {self.at}{revision}"


@dataclass(frozen=True, slots=True)
class Cause:
    """The root cause of a failure.

    Attributes:
        start: what failed.
        certainty: "cause": the finding breaks this path. "suspect": it may. "unknown": there is no finding.
        finding: the deepest finding on the path.
        path: from the start to the finding's object; without a finding, the healthy path to the pods.
        symptoms: the findings on the path above it, which it explains.
        others: further causes that lie behind the same start.
        apart: all other findings of the snapshot.
        change: the last change on the path before it broke.

    """

    start: Ref
    certainty: Certainty
    finding: Finding | None = None
    path: tuple[Ref, ...] = ()
    symptoms: tuple[Finding, ...] = ()
    others: tuple[Cause, ...] = ()
    apart: tuple[Finding, ...] = ()
    change: Change | None = None

    def __str__(self) -> str:
        return f"{self.certainty}: {self.finding or f'no object behind {self.start} shows a failure'}"
