"""Formats the verdict of a verification, and stores it in its saved runs.

A run is saved before the verdict is known. It lists each finding on its own, and knows nothing of the earlier
problems that make a revert command unsafe.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from clusterspec.core import text
from clusterspec.core.redaction.redactor import Redactor, SecretFound
from clusterspec.reports import publish
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Cause, Conclusion, Run
from clusterspec.reports.text import console
from clusterspec.verify.verdicts.verdict import Verification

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


def save_conclusion(
    conclusion: Conclusion, out: Path, run_ids: Sequence[str], redactor: Redactor
) -> Iterator[str]:
    """Store the conclusion in the last of these runs, and remove the withheld revert commands from all of them.

    The other runs then have the verdicts of their own scenarios. Yields a note for each file that could not be written.
    """
    offered_reverts = {entry.cause.revert for entry in (*conclusion.problems, *conclusion.warnings)}
    for run_id in dict.fromkeys(run_ids):
        folder = store.run_folder(out, run_id)
        if not (folder / store.RUN_FILE).is_file():
            continue  # the run has a note that says why it was not saved
        try:
            run = _withhold_reverts(store.load(folder), offered_reverts)
            run = replace(run, conclusion=conclusion if run_id == run_ids[-1] else None)
            yield from publish.save_run(out, run, redactor)
        except (store.UnreadableRun, OSError, SecretFound) as error:
            yield f"The report of run {run_id} was not updated; do not use its revert commands: {error}"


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
