"""What the hosts have shown of one promise."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, replace

from clusterspec.findings.finding import Finding
from clusterspec.findings.rule import Rule
from clusterspec.reports.causes import finding_of
from clusterspec.reports.model import Cause, NotJudged
from clusterspec.text import counted, listed


@dataclass(frozen=True, slots=True)
class Kept:
    """A host keeps the promise. seen: the observation that shows it."""

    host: str
    seen: str


@dataclass(frozen=True, slots=True)
class Undecided:
    """Nothing was seen of a host, or of one of its addresses. why: the same words for the same cause.

    blocked: the promise applies to it, and something was in the way.
    """

    host: str
    why: str
    blocked: bool = False


Result = Kept | Undecided | Cause
NO_ANSWER = "they do not answer"


@dataclass(frozen=True, slots=True)
class Outcome:
    """The results of all hosts. causes: each once, with all hosts that it takes down."""

    kept: tuple[Kept, ...]
    undecided: tuple[Undecided, ...]
    causes: tuple[Cause, ...]

    @classmethod
    def of(cls, results: Iterable[Result]) -> Outcome:
        """Sort results."""
        results = tuple(dict.fromkeys(results))
        merged: dict[tuple[str, str], Cause] = {}
        causes = (result for result in results if isinstance(result, Cause))
        for cause in sorted(causes, key=lambda cause: (cause.warning, cause.suspect)):
            first = merged.get((cause.object, cause.reason), cause)
            further = () if cause.message == first.message else (f"also: {cause.message}",)
            merged[cause.object, cause.reason] = replace(
                first,
                affects=tuple(dict.fromkeys((*first.affects, *cause.affects))),
                evidence=tuple(dict.fromkeys((*first.evidence, *further))),
            )
        return cls(
            tuple(result for result in results if isinstance(result, Kept)),
            tuple(result for result in results if isinstance(result, Undecided)),
            tuple(merged.values()),
        )

    @property
    def findings(self) -> tuple[Finding, ...]:
        """The causes as a step hands them over, which is without their paths."""
        return tuple(map(finding_of, self.causes))

    @property
    def is_decided(self) -> bool:
        """Whether any host was judged."""
        return bool(self.kept or self.causes)

    @property
    def obstacle(self) -> str:
        """Why hosts to which the promise applies were not judged; "" if there is none."""
        blocked = [entry for entry in self.undecided if entry.blocked]
        hosts = listed(list(dict.fromkeys(entry.host for entry in blocked)), 3)
        return f"{hosts}: {'; '.join(dict.fromkeys(entry.why for entry in blocked))}" if blocked else ""

    @property
    def gaps(self) -> tuple[NotJudged, ...]:
        """What was not judged, by its reason."""
        by_reason = defaultdict[str, list[str]](list)
        for entry in self.undecided:
            by_reason[entry.why].append(entry.host)
        return tuple(
            NotJudged(len(hosts), counted(len(hosts), "host"), why, tuple(hosts))
            for why, hosts in by_reason.items()
        )


def cause_of(rule: Rule, subject: object, message: str, *evidence: str, warning: bool = False) -> Cause:
    """Return a cause with the reason, the remediation and the level of a rule."""
    is_warning = warning or rule.level == "warning"
    return Cause(str(subject), rule.reason, message, rule.remediation, evidence, warning=is_warning)
