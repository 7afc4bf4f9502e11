"""Convert audit results to the report model. Findings with the same cause become one entry with a count.

``together=False`` turns the grouping off.
"""

from collections.abc import Hashable, Iterable, Iterator, Mapping
from dataclasses import replace

from clusterspec.bootstrap.repository import waivers
from clusterspec.bootstrap.repository.audit import Audit, RuleResult
from clusterspec.bootstrap.repository.decision import Undetermined, Violation
from clusterspec.bootstrap.repository.reading import paths
from clusterspec.bootstrap.repository.values import UnreadFile
from clusterspec.bootstrap.repository.waivers import WaiverProblem
from clusterspec.core.text import join_with_and
from clusterspec.reports.record import model

WAIVERS = "waivers"
WARNING = "warning"
"""The level of a violation whose rule only warns."""
_EXPECTED_BY_TYPE: Mapping[type, str] = {
    UnreadFile: "a readable file",
    Undetermined: "a value that the files contain",
    WaiverProblem: "a waiver that is needed and has not expired",
}
_MAX_EXAMPLES = 3
_HABIT_THRESHOLD = 5
"""The number of cases at which a habit is listed only once, so that it does not bury other findings."""

AuditFinding = Violation | Undetermined | UnreadFile | WaiverProblem


def list_findings(checked: Audit, *, together: bool = True) -> list[model.Violation]:
    """Return all findings, including waived ones, sorted by file and line."""
    findings = [
        finding
        for rule_result in checked.judgements.values()
        for finding in list_rule_findings(rule_result, together=together)
    ]
    findings += (*list_unread_files(checked, together=together), *list_waiver_problems(checked))
    return sorted(
        findings,
        key=lambda finding: (finding.file, finding.line, finding.rule, finding.object, finding.found),
    )


def list_rule_findings(judgement: RuleResult, *, together: bool = True) -> Iterator[model.Violation]:
    """Yield a rule's violations and the objects that it could not check."""
    slug = judgement.rule.slug
    for finding in _group_by_cause(slug, (*judgement.findings, *judgement.unsure), should_group=together):
        yield replace(finding, level=WARNING) if judgement.warns else finding
    yield from (record(slug, finding, waiver.reason) for finding, waiver in judgement.waived)


def list_unread_files(checked: Audit, *, together: bool = True) -> Iterator[model.Violation]:
    """Yield a finding for each unreadable file that no violation already explains."""
    explained = {
        finding.unread for rule_result in checked.judgements.values() for finding in rule_result.findings
    }
    unread = (finding for finding in checked.unread if finding not in explained)
    yield from _group_by_cause(waivers.UNREAD_RULE, unread, should_group=together)
    yield from (record(waivers.UNREAD_RULE, finding, waiver.reason) for finding, waiver in checked.waived)


def list_waiver_problems(checked: Audit) -> Iterator[model.Violation]:
    """Yield a finding for each waiver that needs correcting, such as an expired or unused one."""
    return (record(WAIVERS, finding) for finding in checked.problems)


def list_out_of_scope(checked: Audit) -> list[model.Violation]:
    """Return the out-of-scope references, sorted by file and line. They affect no verdict."""
    findings = (
        record(slug, unsure)
        for slug, rule_result in checked.judgements.items()
        for unsure in rule_result.outside
    )
    return sorted(findings, key=lambda finding: (finding.file, finding.line))


def explain_incomplete_rules(checked: Audit) -> dict[str, str]:
    """Map the name of each rule that could not be checked completely to a message that lists the files at fault."""
    reasons: dict[str, str] = {}
    for slug, rule_result in checked.judgements.items():
        unchecked = (*rule_result.unread, *rule_result.unsure)
        if files := list(dict.fromkeys(paths.to_printable(finding.place.file) for finding in unchecked)):
            reasons[slug] = f"{slug} could not be checked in full, because of {join_with_and(files)}"
    return reasons


def _group_by_cause(
    rule: str, findings: Iterable[Violation | Undetermined | UnreadFile], *, should_group: bool
) -> Iterator[model.Violation]:
    causes: dict[Hashable, list[AuditFinding]] = {}
    for finding in findings:
        message = finding.found if isinstance(finding, Violation) else finding.why
        cause = type(finding), finding.cause or (finding.place, message)
        causes.setdefault(cause if should_group else finding, []).append(finding)
    groups = _merge_habits(list(causes.values())) if should_group else causes.values()
    for first, *others in groups:
        entry = record(rule, first)
        if others:
            names = (other.object if other.place == first.place else str(other.place) for other in others)
            examples = list(dict.fromkeys(names))
            if len(examples) > _MAX_EXAMPLES:
                examples = [*examples[:_MAX_EXAMPLES], "…"]
            entry = replace(entry, found=f"{entry.found} (and {len(others)} more: {', '.join(examples)})")
        yield entry


def _merge_habits(causes: list[list[AuditFinding]]) -> Iterator[list[AuditFinding]]:
    habits: dict[str, list[list[AuditFinding]]] = {}
    for cause in causes:
        habits.setdefault(cause[0].habit if isinstance(cause[0], Violation) else "", []).append(cause)
    for habit, habit_causes in habits.items():
        if habit and len(habit_causes) >= _HABIT_THRESHOLD:
            yield [finding for cause in habit_causes for finding in cause]
        else:
            yield from habit_causes


def record(rule: str, finding: AuditFinding, waived: str = "") -> model.Violation:
    """Convert one finding to the report model."""
    violation = finding if isinstance(finding, Violation) else None
    return model.Violation(
        rule=rule,
        file=paths.to_printable(finding.place.file),
        line=finding.place.line,
        object=paths.to_printable(finding.object),
        found=paths.to_printable(finding.found if isinstance(finding, Violation) else finding.why),
        would_satisfy=paths.to_printable(violation.would_satisfy)
        if violation
        else _EXPECTED_BY_TYPE[type(finding)],
        level="violation" if isinstance(finding, Violation | WaiverProblem) else "unknown",
        waived=waived,
        aspect=violation.aspect if violation else "",
    )
