"""What a sentence asks to compare, and what has come of it: counts and names, never content."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field

from clusterspec.drills import watch
from clusterspec.drills.comparison import rules
from clusterspec.drills.comparison.selection import Selection
from clusterspec.drills.drill import Drill
from clusterspec.findings.finding import Finding
from clusterspec.findings.rule import Rule
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.text import clean, counted


@dataclass(frozen=True, slots=True)
class Scope:
    """What need not be in the copy.

    excepted: the scenario's patterns. is_strict: only these count. selection: what the backup is told to leave out.
    """

    excepted: tuple[str, ...] = ()
    is_strict: bool = False
    selection: Selection = field(default_factory=Selection)


@dataclass(slots=True)
class Comparison:
    """The result of one sentence.

    Attributes:
        noun: what it counts.
        start: of the backup, in words.
        same: how many the copy has.
        later: how many the original has gained or changed since.
        losses: each with the words for what is missing.
        doubts: what may be missing, or could not be compared; a warning.
        notes: what was left out on purpose.

    """

    noun: str
    start: str
    same: int = 0
    later: int = 0
    losses: list[tuple[Rule, str]] = field(default_factory=list[tuple[Rule, str]])
    doubts: list[str] = field(default_factory=list[str])
    notes: list[str] = field(default_factory=list[str])

    def __str__(self) -> str:
        counts = (
            f"{self.noun} of the original: {self.same:,} in the copy, {self.later:,} newer than the backup"
        )
        losses = (words for _, words in self.losses)
        return clean(
            "; ".join((counts, f"the backup began {self.start}", *losses, *self.doubts, *self.notes))
        )

    def findings(self, drill: Drill) -> list[Finding]:
        """Return them as findings of the backup. Raises CannotObserve if there are nothing but doubts."""
        copy = drill.copy
        plan, where = copy.origin.backup.plan, f"the copy of {copy.origin.data.ref}"
        if self.losses:
            drill.is_refuted = True
            if stopped := watch.stopped(drill.site):
                return [*stopped.findings]
        elif self.doubts and not self.same:
            raise CannotObserve(f"the {self.noun} of {where}", "the drill", clean("; ".join(self.doubts)))
        by_rule = defaultdict[Rule, list[str]](list)
        for rule, words in self.losses:
            by_rule[rule].append(words)
        source = f"in {where} from {copy.name or 'its newest backup'}"
        evidence = f"the backup began {self.start}"
        found = [
            Finding.of(rule, plan, clean(f"{source}, {'; '.join(words)}"), evidence)
            for rule, words in by_rule.items()
        ]
        if self.doubts:
            found.append(Finding.of(rules.NOT_COMPARED, plan, clean(f"in {where}, {'; '.join(self.doubts)}")))
        return found


def are(count: int, noun: str) -> str:
    """``1 file is``, ``2 files are``."""
    return f"{counted(count, noun)} {'is' if count == 1 else 'are'}"
