"""The scope and result of comparing restored data with production data.

Results contain counts and names, never the data itself.
"""

from collections import defaultdict
from dataclasses import dataclass, field

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.rule import Rule
from clusterspec.core.text import pluralize, sanitize_text
from clusterspec.journeys.restores import watch
from clusterspec.journeys.restores.comparison import rules
from clusterspec.journeys.restores.comparison.selection import BackupExclusions
from clusterspec.journeys.restores.drill import RestoreTest
from clusterspec.probes.outcomes import CannotObserve


@dataclass(frozen=True, slots=True)
class ComparisonScope:
    """The data that may be absent from the copy.

    Attributes:
        excepted: Patterns for the files or tables that the scenario lists as exceptions.
        is_strict: Whether only those exceptions may be absent, regardless of the backup's own exclusions.
        selection: The exclusions that are configured in the backup.

    """

    excepted: tuple[str, ...] = ()
    is_strict: bool = False
    selection: BackupExclusions = field(default_factory=BackupExclusions)


@dataclass(slots=True)
class Comparison:
    """The result of one comparison step.

    Attributes:
        noun: the kind of item compared, such as "files".
        start: a description of the backup's start time.
        same: the number of items present in the copy.
        later: the number of items added or changed after the backup.
        losses: the rule and message for each data loss.
        doubts: warnings about data that may be missing or could not be compared.
        notes: messages about data that was skipped on purpose.
        advice: the remediation for a rule's losses, if their cause is known.

    """

    noun: str
    start: str
    same: int = 0
    later: int = 0
    losses: list[tuple[Rule, str]] = field(default_factory=list[tuple[Rule, str]])
    doubts: list[str] = field(default_factory=list[str])
    notes: list[str] = field(default_factory=list[str])
    advice: dict[Rule, str] = field(default_factory=dict[Rule, str])

    def __str__(self) -> str:
        counts = (
            f"{self.noun} of the original: {self.same:,} in the copy, {self.later:,} newer than the backup"
        )
        losses = (description for _, description in self.losses)
        return sanitize_text(
            "; ".join((counts, f"the backup began {self.start}", *losses, *self.doubts, *self.notes))
        )

    def findings(self, drill: RestoreTest) -> list[Finding]:
        """Convert the result to findings about the backup. Raises CannotObserve if nothing could be verified.

        Data loss marks the restore test as failed (`is_refuted`). If the copy was stopped because a disk was nearly
        full, that finding is returned instead of the data loss.
        """
        copy = drill.copy
        backup_ref, copy_description = copy.origin.backup.plan, f"the copy of {copy.origin.data.ref}"
        if self.losses:
            drill.is_refuted = True
            if watchdog_error := watch.find_stop_error(drill.site):
                return [*watchdog_error.findings]
        elif self.doubts and not self.same:
            raise CannotObserve(
                f"the {self.noun} of {copy_description}",
                "the restore test",
                sanitize_text("; ".join(self.doubts)),
            )
        by_rule = defaultdict[Rule, list[str]](list)
        for rule, description in self.losses:
            by_rule[rule].append(description)
        source = f"in {copy_description} from {copy.name or 'its newest backup'}"
        evidence = f"the backup began {self.start}"
        findings = [
            Finding.of(
                rule,
                backup_ref,
                sanitize_text(f"{source}, {'; '.join(description)}"),
                evidence,
                remediation=self.advice.get(rule),
            )
            for rule, description in by_rule.items()
        ]
        if self.doubts:
            findings.append(
                Finding.of(
                    rules.NOT_COMPARED,
                    backup_ref,
                    sanitize_text(f"in {copy_description}, {'; '.join(self.doubts)}"),
                )
            )
        return findings


def format_count_with_verb(count: int, noun: str) -> str:
    """Format a count with its verb: ``1 file is``, ``2 files are``."""
    return f"{pluralize(count, noun)} {'is' if count == 1 else 'are'}"
