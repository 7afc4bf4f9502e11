"""Formats the verdict of a verification, and makes its saved runs agree with that verdict.

A run is saved before the verdict is known. It lists each finding on its own, and knows nothing of the earlier
problems that make a revert command unsafe.
"""

import json
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from clusterspec import text
from clusterspec.redaction.redactor import Redactor, SecretFound
from clusterspec.reports import codec, console, publish, store
from clusterspec.reports._change_report import ChangeReport
from clusterspec.reports.digest import DigestEntry
from clusterspec.reports.model import Cause, Run
from clusterspec.verify.verdict import Verification

_MAX_VERDICT_LENGTH = 100


def format_verification(verification: Verification, style: console.Style) -> list[str]:
    """Return the lines for the terminal. The last one is the verdict."""
    summary = "; ".join(filter(None, (verification.headline, verification.coverage.summary)))
    summary = text.first_line(summary, _MAX_VERDICT_LENGTH - len(f"{verification.colour}: "))
    verdict_line = [*style.paragraph(f"{verification.colour}: {summary}", verification.colour, "")]
    gaps = tuple(gap for gap in verification.gaps if style.verbose or gap not in verification.constant_gaps)
    digest_lines = console.format_digest(replace(verification, passes=summary, gaps=gaps), style)
    report_lines = digest_lines[: -len(verdict_line)]  # the remarks go before the verdict
    details = [verification.observed] if style.verbose else []
    details += [verification.passes] if style.verbose or not verification.compared_with else []
    remarks = [
        line for remark in (*verification.remarks(), *details) for line in style.paragraph(remark, "", "")
    ]
    return [*report_lines, *remarks, *([""] if remarks else ()), *verdict_line]


def update_reports(
    verification: Verification, out: Path, run_ids: Sequence[str], redactor: Redactor
) -> Iterator[str]:
    """Remove the withheld revert commands from these runs, and put the verdict into the report of the last one.

    Yields a note for each file that could not be written.
    """
    offered_reverts = {entry.cause.revert for entry in (*verification.problems, *verification.warnings)}
    for run_id in dict.fromkeys(run_ids):
        folder = store.run_folder(out, run_id)
        if not (folder / store.RUN_FILE).is_file():
            continue  # the run has a note that says why it was not saved
        try:
            saved = store.load(folder)
            run = _withhold_reverts(saved, offered_reverts)
            if run != saved:
                record = json.dumps(codec.to_json(run), ensure_ascii=False)
                store.write(folder / store.RUN_FILE, record, redactor, list)
        except (store.UnreadableRun, OSError, SecretFound) as error:
            yield f"The report of run {run_id} was not updated; do not use its revert commands: {error}"
            continue
        change = _build_change_report(verification) if run_id == run_ids[-1] else None
        if change or run != saved:
            yield from publish.write_reports(out, folder, run, redactor, change=change)[0]


def _withhold_reverts(run: Run, offered_reverts: Collection[str]) -> Run:
    def withhold(causes: Sequence[Cause]) -> tuple[Cause, ...]:
        return tuple(
            cause if cause.revert in offered_reverts else replace(cause, revert="") for cause in causes
        )

    scenarios = (
        replace(
            scenario,
            diagnosis=withhold(scenario.diagnosis),
            also_broken=withhold(scenario.also_broken),
            warnings=withhold(scenario.warnings),
            accepted=withhold(scenario.accepted),
        )
        for scenario in run.scenarios
    )
    return replace(run, scenarios=tuple(scenarios))


def _build_change_report(verification: Verification) -> ChangeReport:
    older_causes = (*verification.still_there, *verification.unrelated)
    remarks = replace(verification, still_there=(), unrelated=()).remarks()
    return ChangeReport(
        replace(verification, notes=(*verification.notes, *remarks)),
        tuple(DigestEntry(replace(cause, revert=""), ()) for cause in older_causes),
    )
