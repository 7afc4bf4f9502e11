"""Run rules against a repository, apply the waivers, and return a result for each rule."""

import signal
import threading
import time
import traceback
from collections import Counter
from collections.abc import Generator, Iterable, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, replace
from datetime import date
from enum import Enum
from fnmatch import fnmatchcase
from types import FrameType

from clusterspec.bootstrap.repository import baseline
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.reading import limits
from clusterspec.bootstrap.repository.reading.hcl import Block
from clusterspec.bootstrap.repository.reading.paths import NOT_APPLIED_PATH, is_within
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import Document, FileLocation, RenderedObject, UnreadFile
from clusterspec.bootstrap.repository.waivers import UNREAD_RULE, Waiver, WaiverProblem, Waivers

IN_BASELINE, EXCLUDED = "it is in the baseline", "its file is excluded"
PREEXISTING = "it was there before the change"
"""Reasons for accepting a finding that has no explicit waiver."""


class Verdict(Enum):
    """The verdict of a rule, in the words of the report."""

    PASS = "pass"  # noqa: S105 - a verdict, not a password
    FAIL = "fail"
    UNKNOWN = "unknown"
    DOES_NOT_APPLY = "unsupported"


@dataclass(frozen=True, slots=True)
class RuleResult:
    """The result of one rule.

    Attributes:
        findings: The violations that are not waived.
        unsure: The objects that the rule could not evaluate. They turn a passing verdict into unknown.
        unread: The unreadable files that could hide a violation. They also turn a passing verdict into unknown.
        waived: Each accepted finding with its waiver.
        why: The reason why the rule does not apply, or a description of the exception that it raised.
        outside: References that were not checked, because their targets may be defined outside the repository.
        warns: Whether the findings are only warnings, which do not affect the verdict.
        notes: The findings that are only information.

    """

    rule: Decision
    verdict: Verdict
    findings: tuple[Violation, ...] = ()
    unsure: tuple[Undetermined, ...] = ()
    unread: tuple[UnreadFile, ...] = ()
    waived: tuple[tuple[Violation | Undetermined, Waiver], ...] = ()
    why: str = ""
    seconds: float = 0.0
    outside: tuple[Undetermined, ...] = ()
    warns: bool = False
    notes: tuple[Violation, ...] = ()


@dataclass(frozen=True, slots=True)
class Audit:
    """The result of running all rules against a repository.

    Attributes:
        judgements: The result of each rule, by rule name.
        unread: The files that could not be read or rendered, and that are not waived.
        waived: Each accepted unreadable file with its waiver.
        problems: The waivers that need correcting, such as expired or unused ones.
        mended: The number of baseline entries that no longer match a finding.

    """

    repository: Repository
    judgements: Mapping[str, RuleResult]
    unread: tuple[UnreadFile, ...]
    waived: tuple[tuple[UnreadFile, Waiver], ...]
    problems: tuple[WaiverProblem, ...]
    mended: int = 0

    @property
    def summary(self) -> str:
        """A one-line count of the files and objects that were read."""
        repository = self.repository
        checked_files = {obj.file for obj in repository.manifests}
        parts = {
            "files": len(repository.files.names),
            "YAML documents": len(repository.documents),
            "rendered folders": len(repository.renders),
            "objects": len(repository.objects),
            "objects of charts": len(repository.charted),
            "objects that nothing applies": len(repository.unused),
            "example objects, checked only for secrets": sum(
                obj.file not in checked_files and bool(NOT_APPLIED_PATH.search(obj.file))
                for obj in repository.written
            ),
            "Flux Kustomizations": len(repository.kustomizations),
            "HCL blocks": len(repository.blocks),
            "scripts": len(repository.scripts),
        }
        return ", ".join(f"{number} {name}" for name, number in parts.items() if number)


def audit_repository(
    repository: Repository, rules: Iterable[Decision], waivers: Waivers, today: date
) -> Audit:
    """Check every rule."""
    matcher = _WaiverMatcher(waivers)
    unread_with_waivers = [
        (unreadable, matcher.find_waiver(UNREAD_RULE, unreadable)) for unreadable in repository.unread
    ]
    unread = tuple(unreadable for unreadable, waiver in unread_with_waivers if waiver is None)
    waived = tuple((unreadable, waiver) for unreadable, waiver in unread_with_waivers if waiver is not None)
    judgements = {rule.slug: _run_rule_safely(rule, repository, unread, matcher) for rule in rules}
    active = [result.rule for result in judgements.values() if result.rule.reads]
    unread = tuple(
        entry
        for entry in unread
        if not (active and all(rule.ignores and rule.ignores(repository, entry) for rule in active))
    )
    problems = waivers.problems(matcher.used, judgements, today)
    # A disabled rule reads nothing, so its baseline entries cannot be counted as fixed.
    checked = {UNREAD_RULE, *(slug for slug, rule_result in judgements.items() if rule_result.rule.reads)}
    fixed_count = sum(count for entry, count in matcher.unmatched_baseline.items() if entry.rule in checked)
    return Audit(repository, judgements, unread, waived, problems, fixed_count)


class _WaiverMatcher:
    """Matches findings to waivers, exclusions and the baseline, and tracks which entries were used."""

    def __init__(self, waivers: Waivers) -> None:
        self._waivers = waivers
        self.used: set[Waiver] = set()
        self.unmatched_baseline = Counter(waivers.baseline)
        self._earlier = Counter(waivers.earlier)

    def find_waiver(self, rule: str, finding: Violation | Undetermined | UnreadFile) -> Waiver | None:
        is_preexisting = self._consume_earlier_finding(rule, finding)
        if waiver := self._waivers.of_finding(rule, finding.object):
            self.used.add(waiver)
            return waiver
        if any(
            fnmatchcase(finding.place.file, pattern)
            or is_within(finding.place.file, pattern.rstrip("/") or "/")
            for pattern in self._waivers.excluded
        ):
            return Waiver(finding.place, rule, finding.object, EXCLUDED, date.max)
        if (
            self.unmatched_baseline
            and self.unmatched_baseline[entry := baseline.build_entry(rule, finding)] > 0
        ):
            self.unmatched_baseline[entry] -= 1
            return Waiver(finding.place, rule, finding.object, IN_BASELINE, date.max)
        return Waiver(finding.place, rule, finding.object, PREEXISTING, date.max) if is_preexisting else None

    def _consume_earlier_finding(self, rule: str, finding: Violation | Undetermined | UnreadFile) -> bool:
        if not self._earlier:
            return False
        identity = baseline.make_entry(rule, finding)
        self._earlier[identity] -= 1
        return self._earlier[identity] >= 0


def _run_rule_safely(
    rule: Decision, repository: Repository, unread: tuple[UnreadFile, ...], matcher: _WaiverMatcher
) -> RuleResult:
    started_at = time.perf_counter()
    try:
        with _limit_cpu_time():
            rule_result = _evaluate_rule(rule, repository, unread, matcher)
    except Exception as error:  # noqa: BLE001 - one broken rule does not stop the others
        frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
        where = f"line {frames[-1].f_lineno} of {frames[-1].f_code.co_filename}"
        why = f"the rule itself broke: {type(error).__name__}: {error} ({where})"
        place = _locate_current_object(frames)
        unsure = Undetermined(place, place.file, why)
        rule_result = RuleResult(rule, Verdict.UNKNOWN, unsure=(unsure,), why=why)
    return replace(rule_result, seconds=time.perf_counter() - started_at)


def _locate_current_object(frames: list[FrameType]) -> FileLocation:
    """Locate the object that a crashed rule was processing, which tells the user which file to look at."""
    for frame in reversed(frames):
        for variable in frame.f_locals.values():
            if isinstance(variable, RenderedObject | Document | Block):
                return variable.at()
    return FileLocation(".")


@contextmanager
def _limit_cpu_time() -> Generator[None]:
    """Interrupt a rule that exceeds its CPU time limit. Only the main thread receives signals."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return

    def raise_timeout(*_: object) -> None:
        raise TimeoutError(f"it took more than the limit of {limits.RULE_SECONDS} seconds")

    previous_handler = signal.signal(signal.SIGVTALRM, raise_timeout)
    signal.setitimer(signal.ITIMER_VIRTUAL, limits.RULE_SECONDS)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
        signal.signal(signal.SIGVTALRM, previous_handler)


def _evaluate_rule(
    rule: Decision, repository: Repository, unread: tuple[UnreadFile, ...], matcher: _WaiverMatcher
) -> RuleResult:
    hiding = filter(rule.is_hidden_by, unread)
    relevant_unread = tuple(
        entry for entry in hiding if not (rule.ignores and rule.ignores(repository, entry))
    )
    reason = rule.applies(repository)
    if reason:
        # The rule may apply to an unreadable file.
        verdict = Verdict.UNKNOWN if relevant_unread else Verdict.DOES_NOT_APPLY
        return RuleResult(rule, verdict, unread=relevant_unread, why=reason)
    violations: list[Violation] = []
    unsure: list[Undetermined] = []
    outside: list[Undetermined] = []
    notes: list[Violation] = []
    warns = rule.warns and rule.lenient and repository.earlier is None  # see `Decision.warns`
    waived: list[tuple[Violation | Undetermined, Waiver]] = []
    for finding in sorted(
        set(rule.check(repository)), key=lambda finding: (finding.place, finding.object, str(finding))
    ):
        if isinstance(finding, Violation) and finding.unread is not None and finding.unread not in unread:
            continue  # the unreadable input was waived, which also accepts the violation that causes it
        if isinstance(finding, Violation) and finding.note:
            notes.append(finding)
        elif waiver := matcher.find_waiver(rule.slug, finding):
            waived.append((finding, waiver))
        elif finding.minor and rule.lenient:
            continue
        elif isinstance(finding, Violation):
            violations.append(finding)
        elif finding.outside or rule.only_where_read or warns:
            outside.append(finding)
        else:
            unsure.append(finding)
    verdict = Verdict.UNKNOWN if unsure or relevant_unread else Verdict.PASS
    if violations and not warns:
        verdict = Verdict.FAIL
    return RuleResult(
        rule,
        verdict,
        tuple(violations),
        tuple(unsure),
        relevant_unread,
        tuple(waived),
        outside=tuple(outside),
        warns=warns,
        notes=tuple(notes),
    )
