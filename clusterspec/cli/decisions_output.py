"""Formats the findings, rule list and rule explanations of ``clusterspec decisions``."""

from __future__ import annotations

import os
import shlex
import sys
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import asdict, replace
from itertools import pairwise
from pathlib import Path

from clusterspec import paths
from clusterspec.cli.output import Answer, Status
from clusterspec.reports import columns, model, sarif
from clusterspec.reports.console import Style
from clusterspec.repository import audit, catalogue, checking, listing, settings, waivers
from clusterspec.repository.audit import Audit, Judgement, Verdict
from clusterspec.repository.decision import Decision, discover
from clusterspec.text import clean, counted

_OFF = "off"
_WORDS = {
    "fail": "violated",
    listing.WARNING: "warn",
    "unknown": "unknown",
    "pass": "hold",
    "unsupported": "do not apply",
    _OFF: "are off",
}
OWN = {
    waivers.UNREAD: (
        "Everything in the repository can be read and rendered",
        "A file that was not read may hide a violation, so the run is not green. Fix the file, or accept the finding.",
    ),
    listing.WAIVERS: (
        "Every waiver is needed and has not expired",
        "An old waiver would hide the next violation.",
    ),
    **catalogue.OF_A_CHANGE,
}
"""The title and rationale of the checks that are listed like rules but have no scenario."""


def answer(
    checked: Audit,
    folder: Path,
    *,
    each: bool,
    annotations: bool,
    written: Path | None,
    compared: str = "",
    verbose: bool = False,
) -> Answer:
    """Format the findings, with paths relative to the working directory, and a summary.

    ``written`` is a newly written baseline file, and ``compared`` is the commit whose findings are omitted.
    ``verbose`` also lists what cannot be checked from the files alone.
    """
    every = listing.everything(checked, together=not each)
    found = [one for one in every if not one.waived]
    seen = [replace(one, file=os.path.normpath(folder / one.file)) for one in found]
    outside = listing.outside(checked)
    verdicts = {slug: _verdict(one) for slug, one in checked.judgements.items()}
    violations = sum(one.level == "violation" for one in found)
    counting = [one for one in found if one.level != listing.WARNING]
    is_open = counting or "unknown" in verdicts.values()
    status = Status.RED if violations else Status.UNKNOWN if is_open else Status.OK
    lines = [*map(_line, seen), *(sarif.github(seen) if annotations else ())]
    if verbose:
        from_here = (replace(finding, file=os.path.normpath(folder / finding.file)) for finding in outside)
        lines += (_line(finding, "not checked") for finding in from_here)
    lines += [""] * bool(lines)
    lines += [f"Compared with {compared}."] * bool(compared)
    notes = _outside_in_short(outside, verbose=verbose)
    if (in_all := sum(not finding.waived for finding in listing.everything(checked, together=False))) > len(
        found
    ):
        notes.append(f"Related findings are grouped into one line; --each lists all {in_all:,} findings.")
    if len(counting) < len(found):
        notes.append("Warnings may be false positives and do not fail the check, unless you pass --enable RULE.")
    if top := _top(checked, folder):
        notes.append(
            f"Paths in the manifests are relative to {top}: run `clusterspec decisions {shlex.quote(top)}`. "
            f"To skip other folders, set `exclude` in its {settings.NAME}."
        )
    lines += _summary(checked, every, verdicts, written, notes)
    data = {
        "verdict": status.colour,
        "read": checked.summary,
        "rules": verdicts,
        "findings": [asdict(one) for one in counting],
        "warnings": [asdict(one) for one in found if one.level == listing.WARNING],
        **({"top": top} if top else {}),
        "outside": [asdict(finding) for finding in outside],
        "waived": [asdict(one) for one in every if one.waived and one.waived != audit.EARLIER],
        **({"against": compared} if compared else {}),
    }
    encoding = sys.stdout.encoding or "utf-8"
    return Answer(clean("\n".join(lines)).encode(encoding, "backslashreplace").decode(encoding), data, status)


def _top(checked: Audit, folder: Path) -> str:
    """Return the ancestor folder against which the manifests' missing paths resolve, or ""."""
    read = checked.repository
    root = read.root.resolve()
    named = {
        *(one.path for one in read.kustomizations if one.path),
        *(synced.source.path for synced in read.synced),
        *(source.path for source in read.foreign),
    }
    missing = [Path(path) for path in named - read.files.folders]
    for below, above in pairwise((root, *root.parents)):
        if (below / ".git").exists():
            break
        # Accept only paths that lead back into this folder or belong to the same checkout.
        is_top = (above / ".git").exists()
        if any(
            _is_folder(above / path) and (is_top or (above / path).is_relative_to(below)) for path in missing
        ):
            return os.path.normpath(folder / os.path.relpath(above, root))
    return ""


def _is_folder(path: Path) -> bool:
    return os.path.isdir(path)  # noqa: PTH112 - never raises, whatever a manifest calls its path


def _verdict(judgement: Judgement) -> str:
    if judgement.warns and judgement.findings and judgement.verdict is Verdict.PASS:
        return listing.WARNING
    return _OFF if judgement.rule.applies is settings.switched_off else judgement.verdict.value


def _line(found: model.Violation, label: str = "unknown") -> str:
    said = found.found if found.file.endswith(found.object) else f"{found.object}: {found.found}"
    if found.level == "violation":
        said += f". Expected: {found.would_satisfy}"
    elif found.level == listing.WARNING:
        said = f"warning: {said}. Expected: {found.would_satisfy}"
    elif found.rule != waivers.UNREAD:
        said = f"{label}: {said}"
    line = " ".join(f"{found.file}:{found.line}: {found.rule} {said}".split("\n"))
    # CI runners interpret "::" and "##[" as workflow commands.
    return ("./" * line.lstrip().startswith("::") + line).replace("##[", "## [")


def _outside_in_short(outside: list[model.Violation], *, verbose: bool) -> list[str]:
    if not outside:
        return []
    by_rule = ", ".join(
        f"{count:,} of {rule}" for rule, count in Counter(finding.rule for finding in outside).most_common()
    )
    hint = "" if verbose else " -v lists them."
    return [f"Not checked, because the files alone are not enough: {by_rule}.{hint}"]


def _summary(
    checked: Audit,
    every: list[model.Violation],
    verdicts: dict[str, str],
    written: Path | None,
    notes: list[str],
) -> Iterator[str]:
    found = [one for one in every if not one.waived]
    violations = sum(one.level == "violation" for one in found)
    reasons = Counter(one.waived for one in every if one.waived)
    known, excluded = reasons.pop(audit.IN_BASELINE, 0), reasons.pop(audit.EXCLUDED, 0)
    earlier = reasons.pop(audit.EARLIER, 0)
    counts = Counter(verdicts.values())
    yield f"Read: {checked.summary or 'nothing'}."
    yield f"Rules: {', '.join(f'{counts[key]} {word}' for key, word in _WORDS.items() if counts[key])}."
    if unknown := [slug for slug, one in checked.judgements.items() if one.verdict is Verdict.UNKNOWN]:
        yield f"Unknown: {', '.join(unknown)}."
    yield from notes
    warnings = sum(one.level == listing.WARNING for one in found)
    more = {
        "warning" if warnings == 1 else "warnings": warnings,
        "not checked": len(found) - violations - warnings,
        "from before the change": earlier,
        "in the baseline": known,
        "waived": reasons.total(),
        "in excluded files": excluded,
    }
    parts = [
        counted(violations, "violation"),
        *(f"{count:,} {word}" for word, count in more.items() if count),
    ]
    yield f"{', '.join(parts)}."
    if written:
        yield f"The baseline is in {written}: commit it."
    elif checked.mended:
        yield f"Baseline entries no longer found: {checked.mended}. Run with --write-baseline to remove them."
    elif found and checked.repository.earlier:
        yield "`clusterspec explain RULE` explains a rule, and how to waive a finding."
    elif found and not known:
        yield "`clusterspec explain RULE` explains a rule; --write-baseline accepts these findings."


def write_sarif(checked: Audit, file: Path) -> None:
    """Write the findings that are not waived as SARIF. Raises ``OSError``."""
    on = [each for each in checking.decisions(checked) if _verdict(checked.judgements[each.rule]) != _OFF]
    found = [each for each in listing.everything(checked) if not each.waived]
    sarif.write(file, sarif.document(on, found, paths.version(), unjudged=listing.unjudged(checked)))


def rules(every: Iterable[Decision]) -> Answer:
    """List each rule with its requirement and whether it is enabled."""
    rows = [
        {
            "rule": each.slug,
            "on": each.applies is not settings.switched_off,
            "warns": each.warns,
            "decision": catalogue.decisions()[each.slug][0],
        }
        for each in every
    ]
    cells = [
        columns.Row(
            (
                "off" if not row["on"] else "warn" if row["warns"] else "on",
                str(row["rule"]),
                str(row["decision"]),
            )
        )
        for row in rows
    ]
    lines = columns.lines([columns.Column()] * 3, cells, Style.of(sys.stdout))
    return Answer("\n".join(lines), {"rules": rows})


def explanation(slug: str) -> Answer:
    """Explain a rule: its requirement, its rationale, and how to enable or disable it."""
    rule = discover().get(slug)
    title, why = OWN[slug] if rule is None else catalogue.decisions()[slug]
    said = {"Why": why}
    if rule is not None:
        from clusterspec.diagnosis import causes

        incident = causes.discover()[rule.incident]
        default, key = ("off, because many repositories deliberately differ", "enable") if rule.optional else ("on", "disable")
        if rule.warns:
            default, key = "a warning, which fails only a change that introduces it (--against)", "enable"
        said |= {
            "Symptom": incident.symptom,
            "Cure": incident.remediation,
            "Not covered": catalogue.not_covered(slug),
            "By default": f'{default}. To change it, write {key} = ["{slug}"] into {settings.NAME}.',
        }
    if slug in catalogue.OF_A_CHANGE:
        said["By default"] = "on with --against."
        said["Exception"] = f'a [[waiver]] with rule = "{slug}" in {waivers.NAME}.'
    elif slug != listing.WAIVERS:
        said["Exception"] = f'a [[waiver]] with rule = "{slug}" in {waivers.NAME}, or --write-baseline.'
    lines = Style.of(sys.stdout).fields(said)
    data = {
        "rule": slug,
        "decision": title,
        **{label.lower().replace(" ", "_"): text for label, text in said.items()},
    }
    return Answer("\n".join([f"{slug}: {title}", *lines]), data)
