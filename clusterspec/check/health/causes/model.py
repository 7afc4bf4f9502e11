"""The result types of root cause analysis."""

from dataclasses import dataclass
from typing import Literal

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref

Certainty = Literal["cause", "suspect", "unknown"]


@dataclass(frozen=True, slots=True)
class Change:
    """A change to an object.

    `at` is the time in ISO 8601, `what` a description such as "created", and `by` the field manager. `revision` is the
    Git commit, if a GitOps controller applied the change.
    """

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
        start: the object or host whose failure was analyzed.
        certainty: "cause" if the finding makes `start` fail, "suspect" if it might, and "unknown" if there is no
            finding.
        path: the chain of dependencies from `start` to the finding's object. Without a finding, the chain from
            `start` to its healthy workload.
        symptoms: the findings along `path` that result from the root cause.
        others: additional root causes of the same failure.
        apart: the cluster's findings that are unrelated to this failure.
        change: the last change to an object on `path` before the failure.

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
        return f"{self.certainty}: {self.finding or f'no dependency of {self.start} shows a failure'}"
