"""Result types for checking one website requirement, such as a valid certificate, on all hosts of a cluster.

A check yields `HostPassed`, `HostNotChecked` or, if it fails, a `Finding`.
"""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, replace

from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.text import join_with_and, pluralize
from clusterspec.reports.record.model import NotJudged


@dataclass(frozen=True, slots=True)
class HostPassed:
    """A host meets the requirement. `seen` is the observation that proves it."""

    host: str
    seen: str


@dataclass(frozen=True, slots=True)
class HostNotChecked:
    """A host, or one of its addresses, could not be checked.

    Reports group hosts by `why`. `blocked` means that the requirement applies, but something prevented the check.
    """

    host: str
    why: str
    blocked: bool = False


HostResult = HostPassed | HostNotChecked | Finding
NO_RESPONSE = "the host does not respond"


@dataclass(frozen=True, slots=True)
class Outcome:
    """The results of all hosts.

    The hosts in `kept` meet the requirement, and those in `undecided` could not be checked. `findings` holds the
    distinct problems and warnings, each with all hosts that it makes unavailable.
    """

    kept: tuple[HostPassed, ...]
    undecided: tuple[HostNotChecked, ...]
    findings: tuple[Finding, ...]

    @classmethod
    def of(cls, results: Iterable[HostResult]) -> Outcome:
        """Group results by type, and merge findings that have the same object and reason."""
        results = tuple(results)
        merged: dict[Finding, Finding] = {}
        findings = (result for result in results if isinstance(result, Finding))
        for finding in sorted(findings, key=lambda finding: (finding.warning, finding.suspect)):
            first = merged.get(finding, finding)
            extra_evidence = () if finding.message == first.message else (Evidence("also", finding.message),)
            merged[finding] = replace(
                first,
                affects=tuple(dict.fromkeys((*first.affects, *finding.affects))),
                evidence=tuple({str(quote): quote for quote in (*first.evidence, *extra_evidence)}.values()),
            )
        return cls(
            tuple(dict.fromkeys(result for result in results if isinstance(result, HostPassed))),
            tuple(dict.fromkeys(result for result in results if isinstance(result, HostNotChecked))),
            tuple(merged.values()),
        )

    @property
    def is_decided(self) -> bool:
        """Whether any host was checked."""
        return bool(self.kept or self.findings)

    @property
    def obstacle(self) -> str:
        """The reason why applicable hosts could not be checked; "" if all were checked."""
        blocked = [entry for entry in self.undecided if entry.blocked]
        hosts = join_with_and(list(dict.fromkeys(entry.host for entry in blocked)), 3)
        return f"{hosts}: {'; '.join(dict.fromkeys(entry.why for entry in blocked))}" if blocked else ""

    @property
    def gaps(self) -> tuple[NotJudged, ...]:
        """The hosts that were not checked, grouped by reason."""
        by_reason = defaultdict[str, list[str]](list)
        for entry in self.undecided:
            by_reason[entry.why].append(entry.host)
        return tuple(
            NotJudged(len(hosts), pluralize(len(hosts), "host"), reason, tuple(hosts))
            for reason, hosts in by_reason.items()
        )
