"""Formats the findings, rule list and rule explanations of ``clusterspec decisions``."""

import os
import shlex
import sys
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import asdict, replace
from itertools import pairwise
from pathlib import Path

from clusterspec.bootstrap.repository import audit, catalogue, checking, listing, settings, waivers
from clusterspec.bootstrap.repository.audit import Audit, RuleResult, Verdict
from clusterspec.bootstrap.repository.decision import Decision, discover
from clusterspec.cli.output import CommandResult, Status
from clusterspec.core import paths
from clusterspec.core.text import pluralize, sanitize_text
from clusterspec.reports.exports import sarif
from clusterspec.reports.record import model
from clusterspec.reports.text import columns
from clusterspec.reports.text.console import Style
lazy from clusterspec.check.diagnosis import causes

_OFF = "off"
_NOTE = "note"
_VERDICT_LABELS = {
    "fail": "violated",
    listing.WARNING: "warn",
    "unknown": "unknown",
    "pass": "hold",
    "unsupported": "do not apply",
    _OFF: "are off",
}
CHECKS_WITHOUT_SCENARIO = {
    waivers.UNREAD_RULE: (
        "Everything in the repository can be read and rendered",
        "A file that was not read may hide a violation, so the run is not green. Fix the file, or accept the finding.",
    ),
    listing.WAIVERS: (
        "Every waiver is needed and has not expired",
        "An obsolete waiver could hide a new violation of the same rule.",
    ),
    **catalogue.CHANGE_RULES,
}
"""The title and rationale of the checks that are listed like rules but have no scenario."""


def build_result(
    checked: Audit,
    folder: Path,
    *,
    each: bool,
    annotations: bool,
    written: Path | None,
    compared: str = "",
    verbose: bool = False,
) -> CommandResult:
    """Format the findings, with paths relative to the working directory, and a summary.

    Args:
        checked: The results of all rules.
        folder: The repository path as the user typed it.
        each: Whether to list every finding instead of one per cause.
        annotations: Whether to print GitHub Actions annotations too.
        written: The baseline file, if this command has just written it.
        compared: The base commit whose findings are omitted, or "".
        verbose: Whether to list notes, and the cases that cannot be checked from the files alone.

    """
    all_findings = listing.list_findings(checked, together=not each)
    open_findings = [finding for finding in all_findings if not finding.waived]
    relative_findings = _prefix_paths(open_findings, folder)
    out_of_scope = listing.list_out_of_scope(checked)
    remarks = _list_notes(checked)
    verdicts = {slug: _get_verdict(rule_result) for slug, rule_result in checked.judgements.items()}
    errors = [finding for finding in open_findings if finding.level != listing.WARNING]
    if any(finding.level == "violation" for finding in errors):
        status = Status.RED
    else:
        status = Status.UNKNOWN if errors or "unknown" in verdicts.values() else Status.OK
    lines = [
        *map(_format_finding, relative_findings),
        *(sarif.format_github_annotations(relative_findings) if annotations else ()),
    ]
    if verbose:
        lines += (_format_finding(finding, "not checked") for finding in _prefix_paths(out_of_scope, folder))
        lines += map(_format_finding, _prefix_paths(remarks, folder))
    if lines:
        lines.append("")
    if compared:
        lines.append(f"Compared with {compared}.")
    notes = list(_summarize_details(out_of_scope, remarks, verbose=verbose))
    ungrouped_count = sum(not finding.waived for finding in listing.list_findings(checked, together=False))
    if ungrouped_count > len(open_findings):
        notes.append(
            f"Related findings are grouped into one line; --each lists all {ungrouped_count:,} findings."
        )
    if len(errors) < len(open_findings):
        notes.append(
            "Warnings may be false positives and do not fail the check, unless you pass --enable RULE."
        )
    if manifest_root := _find_manifest_root(checked, folder):
        notes.append(
            f"Paths in the manifests are relative to {manifest_root}: run `clusterspec decisions "
            f"{shlex.quote(manifest_root)}`. "
            f"To skip other folders, set `exclude` in its {settings.FILE_NAME}."
        )
    lines += _format_summary(checked, all_findings, verdicts, written, notes)
    data = {
        "verdict": status.colour,
        "read": checked.summary,
        "rules": verdicts,
        "findings": [asdict(finding) for finding in errors],
        "warnings": [asdict(finding) for finding in open_findings if finding.level == listing.WARNING],
        **({"top": manifest_root} if manifest_root else {}),
        "outside": [asdict(finding) for finding in out_of_scope],
        "notes": [asdict(remark) for remark in remarks],
        "waived": [
            asdict(finding)
            for finding in all_findings
            if finding.waived and finding.waived != audit.PREEXISTING
        ],
        **({"against": compared} if compared else {}),
    }
    encoding = sys.stdout.encoding or "utf-8"
    return CommandResult(
        sanitize_text("\n".join(lines)).encode(encoding, "backslashreplace").decode(encoding), data, status
    )


def _prefix_paths(findings: list[model.Violation], folder: Path) -> list[model.Violation]:
    return [replace(finding, file=os.path.normpath(folder / finding.file)) for finding in findings]


def _list_notes(audit_result: Audit) -> list[model.Violation]:
    return [
        replace(listing.record(slug, note), level=_NOTE)
        for slug, rule_result in audit_result.judgements.items()
        for note in rule_result.notes
    ]


def _find_manifest_root(audit_result: Audit, folder: Path) -> str:
    """Return the ancestor folder against which the manifests' missing paths resolve, or ""."""
    repository = audit_result.repository
    root = repository.root.resolve()
    referenced_paths = {
        *(kustomization.path for kustomization in repository.kustomizations if kustomization.path),
        *(synced.source.path for synced in repository.synced),
        *(source.path for source in repository.foreign),
    }
    missing = [Path(path) for path in referenced_paths - repository.files.folders]
    for child, parent in pairwise((root, *root.parents)):
        if (child / ".git").exists():
            break
        # Accept only paths that lead back into this folder or belong to the same checkout.
        is_git_root = (parent / ".git").exists()
        if any(
            _is_folder(parent / path) and (is_git_root or (parent / path).is_relative_to(child))
            for path in missing
        ):
            return os.path.normpath(folder / os.path.relpath(parent, root))
    return ""


def _is_folder(path: Path) -> bool:
    return os.path.isdir(path)  # noqa: PTH112 - never raises, whatever a manifest calls its path


def _get_verdict(rule_result: RuleResult) -> str:
    if rule_result.warns and rule_result.findings and rule_result.verdict is Verdict.PASS:
        return listing.WARNING
    return _OFF if rule_result.rule.applies is settings.disabled_reason else rule_result.verdict.value


def _format_finding(finding: model.Violation, label: str = "unknown") -> str:
    message = finding.found if finding.file.endswith(finding.object) else f"{finding.object}: {finding.found}"
    if finding.level == "violation":
        message += f". Expected: {finding.would_satisfy}"
    elif finding.level in (listing.WARNING, _NOTE):
        message = f"{finding.level}: {message}. Expected: {finding.would_satisfy}"
    elif finding.rule != waivers.UNREAD_RULE:
        message = f"{label}: {message}"
    line = " ".join(f"{finding.file}:{finding.line}: {finding.rule} {message}".split("\n"))
    # CI runners interpret "::" and "##[" as workflow commands.
    return ("./" * line.lstrip().startswith("::") + line).replace("##[", "## [")


def _summarize_details(
    out_of_scope: list[model.Violation], remarks: list[model.Violation], *, verbose: bool
) -> Iterator[str]:
    hint = "" if verbose else " -v lists them."
    if out_of_scope:
        counts_by_rule = Counter(finding.rule for finding in out_of_scope).most_common()
        summary = ", ".join(f"{count:,} of {rule}" for rule, count in counts_by_rule)
        yield f"Not checked, because the files alone are not enough: {summary}.{hint}"
    if remarks:
        cycles = sum(remark.aspect == "cycle" for remark in remarks)
        counts = {"possible deadlock": cycles, "unordered reference": len(remarks) - cycles}
        summary = ", ".join(pluralize(count, label) for label, count in counts.items() if count)
        yield f"Notes about the bootstrap: {summary}.{hint}"


def _format_summary(
    audit_result: Audit,
    all_findings: list[model.Violation],
    verdicts: dict[str, str],
    new_baseline: Path | None,
    notes: list[str],
) -> Iterator[str]:
    open_findings = [finding for finding in all_findings if not finding.waived]
    violations = sum(finding.level == "violation" for finding in open_findings)
    reasons = Counter(finding.waived for finding in all_findings if finding.waived)
    baseline_count, excluded = reasons.pop(audit.IN_BASELINE, 0), reasons.pop(audit.EXCLUDED, 0)
    preexisting_count = reasons.pop(audit.PREEXISTING, 0)
    counts = Counter(verdicts.values())
    yield f"Read: {audit_result.summary or 'nothing'}."
    yield f"Rules: {', '.join(f'{counts[key]} {word}' for key, word in _VERDICT_LABELS.items() if counts[key])}."
    if unknown := [
        slug
        for slug, rule_result in audit_result.judgements.items()
        if rule_result.verdict is Verdict.UNKNOWN
    ]:
        yield f"Unknown: {', '.join(unknown)}."
    yield from notes
    warnings = sum(finding.level == listing.WARNING for finding in open_findings)
    other_counts = {
        "warning" if warnings == 1 else "warnings": warnings,
        "not checked": len(open_findings) - violations - warnings,
        "from before the change": preexisting_count,
        "in the baseline": baseline_count,
        "waived": reasons.total(),
        "in excluded files": excluded,
    }
    parts = [
        pluralize(violations, "violation"),
        *(f"{count:,} {word}" for word, count in other_counts.items() if count),
    ]
    yield f"{', '.join(parts)}."
    if new_baseline:
        yield f"The baseline is in {new_baseline}: commit it."
    elif audit_result.mended:
        yield f"Baseline entries no longer found: {audit_result.mended}. Run with --write-baseline to remove them."
    elif open_findings and audit_result.repository.earlier:
        yield "`clusterspec explain RULE` explains a rule, and how to waive a finding."
    elif open_findings and not baseline_count:
        yield "`clusterspec explain RULE` explains a rule; --write-baseline accepts these findings."


def write_sarif(checked: Audit, file: Path) -> None:
    """Write the findings that are not waived as SARIF. Raises ``OSError``."""
    enabled_rules = [
        decision
        for decision in checking.to_report_results(checked)
        if _get_verdict(checked.judgements[decision.rule]) != _OFF
    ]
    open_findings = [finding for finding in listing.list_findings(checked) if not finding.waived]
    sarif.write(
        file,
        sarif.build_document(
            enabled_rules, open_findings, paths.version(), unjudged=listing.explain_incomplete_rules(checked)
        ),
    )


def list_rules(decisions: Iterable[Decision]) -> CommandResult:
    """List each rule with its requirement and whether it is enabled."""
    rows = [
        {
            "rule": decision.slug,
            "on": decision.applies is not settings.disabled_reason,
            "warns": decision.warns,
            "decision": catalogue.read_rule_scenarios()[decision.slug].title,
        }
        for decision in decisions
    ]
    cells: list[columns.Row] = []
    for row in rows:
        level = "warn" if row["warns"] else "on"
        cells.append(columns.Row((level if row["on"] else "off", str(row["rule"]), str(row["decision"]))))
    lines = columns.format_table([columns.Column()] * 3, cells, Style.for_stream(sys.stdout))
    return CommandResult("\n".join(lines), {"rules": rows})


def explain_rule(slug: str) -> CommandResult:
    """Explain a rule: its requirement, its rationale, and how to enable or disable it."""
    rule = discover().get(slug)
    title, rationale = CHECKS_WITHOUT_SCENARIO[slug] if rule is None else catalogue.describe_rule(slug)
    fields = {"Why": rationale}
    if rule is not None:
        known_issue = causes.discover()[rule.incident]
        if rule.warns:
            default = "a warning; the check fails only if --against shows that the finding is new"
        elif rule.optional:
            default = "off without cluster.conventions, because many repositories do not follow this rule"
        else:
            default = "on"
        key = "enable" if rule.warns or rule.optional else "disable"
        fields |= {
            "Symptom": known_issue.symptom,
            "Cure": known_issue.remediation,
            "Not covered": catalogue.read_rule_scenarios()[slug].not_covered,
            "By default": f'{default}. To change it, write {key} = ["{slug}"] into {settings.FILE_NAME}.',
        }
    if slug in catalogue.CHANGE_RULES:
        fields["By default"] = "on with --against."
        fields["Exception"] = f'a [[waiver]] with rule = "{slug}" in {waivers.WAIVERS_FILE_NAME}.'
    elif slug != listing.WAIVERS:
        fields["Exception"] = (
            f'a [[waiver]] with rule = "{slug}" in {waivers.WAIVERS_FILE_NAME}, or --write-baseline.'
        )
    lines = Style.for_stream(sys.stdout).fields(fields)
    data = {
        "rule": slug,
        "decision": title,
        **{label.lower().replace(" ", "_"): text for label, text in fields.items()},
    }
    return CommandResult("\n".join([f"{slug}: {title}", *lines]), data)
