"""What the hosts have shown of one promise."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, replace

from clusterspec.findings.finding import Evidence, Finding
from clusterspec.reports.model import NotJudged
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


Result = Kept | Undecided | Finding
NO_ANSWER = "they do not answer"


@dataclass(frozen=True, slots=True)
class Outcome:
    """The results of all hosts. findings: each once, with all hosts that it takes down."""

    kept: tuple[Kept, ...]
    undecided: tuple[Undecided, ...]
    findings: tuple[Finding, ...]

    @classmethod
    def of(cls, results: Iterable[Result]) -> Outcome:
        """Sort results."""
        results = tuple(results)
        merged: dict[Finding, Finding] = {}
        findings = (result for result in results if isinstance(result, Finding))
        for finding in sorted(findings, key=lambda finding: (finding.warning, finding.suspect)):
            first = merged.get(finding, finding)
            further = () if finding.message == first.message else (Evidence("also", finding.message),)
            merged[finding] = replace(
                first,
                affects=tuple(dict.fromkeys((*first.affects, *finding.affects))),
                evidence=tuple({str(quote): quote for quote in (*first.evidence, *further)}.values()),
            )
        return cls(
            tuple(dict.fromkeys(result for result in results if isinstance(result, Kept))),
            tuple(dict.fromkeys(result for result in results if isinstance(result, Undecided))),
            tuple(merged.values()),
        )

    @property
    def is_decided(self) -> bool:
        """Whether any host was judged."""
        return bool(self.kept or self.findings)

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
