"""Merges the problems that one change caused into a single entry, which lists the other problems as effects."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from clusterspec.core.findings.slugs import format_reason
from clusterspec.reports.evaluation.digest import DigestEntry
from clusterspec.reports.evaluation.findings import CHANGED_REASON
from clusterspec.reports.evaluation.negative_tests import began_during_negative_test
from clusterspec.reports.record.model import Cause, Scenario
from clusterspec.verify.changes.data_risks import VOLUME_DELETED
from clusterspec.verify.gitops.consumers import abbreviate_sha
from clusterspec.verify.memory.original_values import OriginalValues
from clusterspec.verify.regressions.rules import SIGNAL_LOST


@dataclass(frozen=True, slots=True)
class AttributedEntry(DigestEntry):
    """A problem or a warning with the changes to which it is attributed.

    Attributes:
        original_values: The values that the changes have replaced.
        commits: The ids of the commits that may have made the changes.
        is_on_path: Whether the failing object is known to depend on the changes.
        is_carried: Whether the problem is from before the current change.
        is_reverted: Whether the changes have been undone, so that they no longer explain the problem.
    """

    original_values: OriginalValues | None = None
    commits: tuple[str, ...] = ()
    is_on_path: bool = False
    is_carried: bool = False
    is_reverted: bool = False

    @classmethod
    def of(cls, entry: DigestEntry) -> AttributedEntry:
        """Convert a digest entry to this class, unless it already is one."""
        return (
            entry if isinstance(entry, cls) else cls(entry.cause, entry.scenarios, entry.root, entry.is_new)
        )

    @property
    def objects(self) -> set[str]:
        """The changed objects."""
        return set(self.original_values or ())


def list_broken(cause: Cause) -> set[str]:
    """Return the objects and hosts that fail because of a finding, including its own object."""
    return {cause.object, *cause.effects, *cause.affects, *cause.hosts}


def _is_unconfirmed(cause: Cause) -> bool:
    return cause.suspect or cause.blamed or not cause.object


def _has_same_fault(first: AttributedEntry, other: AttributedEntry) -> bool:
    """Whether one change explains both problems, judging by the changed objects and commits behind each."""
    if VOLUME_DELETED.reason in {first.reason, other.reason}:  # data loss is always reported separately
        return False
    if other.is_reverted and any(hop.name == other.cause.object for hop in first.cause.path[:-1]):
        return True  # Its own cause has gone, and its requests now fail further along their path.
    if first.objects.isdisjoint(other.objects):
        # A commit can be known without its objects, as when it changes a Secret's value.
        return (
            not (first.objects or other.objects)
            and len(first.commits) == 1
            and first.commits == other.commits
        )
    is_other_uncertain = _is_unconfirmed(other.cause) or not other.is_on_path
    # Both problems share a changed object. For an uncertain problem, one shared commit is then enough.
    if is_other_uncertain and not set(first.commits).isdisjoint(other.commits):
        return True
    # With several candidate commits, two confirmed problems may each have their own cause.
    is_one_change = len(first.commits) == 1 or len(first.objects | other.objects) == 1 or is_other_uncertain
    is_same_symptom = first.reason == other.reason and first.objects == other.objects
    return set(first.commits) == set(other.commits) and (is_one_change or is_same_symptom)


def _rank(entry: AttributedEntry) -> tuple[bool, ...]:
    """Sort first the entry that should head its group: confirmed, traced, not reverted, carried over, an outage."""
    cause = entry.cause
    doubts = cause.suspect, not cause.object, cause.blamed, entry.is_reverted
    return *doubts, not entry.is_carried, not cause.affects


def merge_by_fault(
    problems: Sequence[AttributedEntry], warnings: Sequence[AttributedEntry]
) -> tuple[list[AttributedEntry], list[AttributedEntry]]:
    """Return one problem for each fault, new ones first, and the warnings that are not effects of a problem."""
    groups: list[list[AttributedEntry]] = []
    for entry in sorted(problems, key=_rank):
        if group := next((group for group in groups if _has_same_fault(group[0], entry)), None):
            group.append(entry)
        else:
            groups.append([entry])
    groups.sort(key=lambda group: min(map(problems.index, group)))
    merged = [replace(group[0], is_carried=_is_carried(group)) for group in groups]
    separate_warnings: list[AttributedEntry] = []
    for warning in warnings:
        # A warning about data has no scenario, and its advice must stay visible.
        matching = (group for group in groups if warning.scenarios and _has_same_fault(group[0], warning))
        next(matching, separate_warnings).append(warning)
    entries = (_add_effects(first, group[1:]) for first, group in zip(merged, groups, strict=True))
    separate_warnings = [_omit_repeated_change(warning, merged) for warning in separate_warnings]
    return sorted(entries, key=lambda entry: entry.is_carried), separate_warnings


def _is_carried(group: Sequence[AttributedEntry]) -> bool:
    """Whether a fault predates the current change. The leftover of a reverted fault does not make another one old."""
    return any(entry.is_carried for entry in group if group[0].is_reverted or not entry.is_reverted)


def _add_effects(primary: AttributedEntry, others: Sequence[AttributedEntry]) -> AttributedEntry:
    same_reason = (entry for entry in (primary, *others) if entry.reason == primary.reason)
    cause = replace(
        primary.cause,
        affects=tuple(dict.fromkeys(host for entry in same_reason for host in entry.cause.affects)),
        effects=tuple(dict.fromkeys((*_describe_effects(others), *primary.cause.effects))),
        evidence=(*primary.cause.evidence, *(f"It causes: {entry.cause.headline}" for entry in others)),
    )
    scenarios = tuple(dict.fromkeys(scenario for entry in (primary, *others) for scenario in entry.scenarios))
    return replace(primary, cause=cause, scenarios=scenarios)


def _describe_effects(entries: Sequence[AttributedEntry]) -> Iterator[str]:
    """Name each affected object once, with all of its symptoms."""
    symptoms: dict[str, list[str]] = {}
    for entry in entries:
        cause = entry.cause
        if cause.suspect or not cause.object:
            symptoms |= {f"the failure of {scenario}": [] for scenario in entry.scenarios}
        else:
            # The reason does not say which signal was lost.
            lost = cause.message.partition(", although")[0] if cause.reason == SIGNAL_LOST.reason else ""
            symptoms.setdefault(cause.object, []).append(entry.outage or lost or format_reason(cause.reason))
    for subject, names in symptoms.items():
        yield f"{subject} ({'; '.join(dict.fromkeys(names))})" if names else subject


def _omit_repeated_change(warning: AttributedEntry, problems: Sequence[AttributedEntry]) -> AttributedEntry:
    """Refer to a problem that already shows a warning's commit and revert command."""
    cause = warning.cause
    if not any(cause.commit and cause.commit == problem.cause.commit for problem in problems):
        return warning
    return replace(
        warning, cause=replace(cause, change=f"commit {abbreviate_sha(cause.commit)}, as above", revert="")
    )


def dismiss_provoked_suspect(entry: AttributedEntry, results: Iterable[Scenario]) -> AttributedEntry:
    """Drop a suspected cause, such as a logged error, that began during one of clusterspec's negative tests."""
    cause = entry.cause
    may_be_provoked = cause.suspect and cause.reason != CHANGED_REASON and not cause.affects
    if not (may_be_provoked and began_during_negative_test(cause, results)):
        return entry
    message = "" if entry.observations else "The scenario failed, and no cause was found."
    failure = Cause("", "", message, change=cause.change, commit=cause.commit, revert=cause.revert)
    return replace(entry, cause=failure)
