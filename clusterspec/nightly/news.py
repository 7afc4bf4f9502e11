"""Works out which findings are new or resolved since a recipient was last notified of a nightly run."""

from collections.abc import Iterable, Sequence
from dataclasses import replace

from clusterspec.core import text
from clusterspec.nightly.outcome import NightlyRun
from clusterspec.reports.evaluation import findings
from clusterspec.reports.evaluation.findings import FindingComparison, RunFinding
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation
from clusterspec.reports.record.model import Verdict

_UNEXPLAINED = "fails without a known cause"


def findings_of(judged: RunEvaluation) -> tuple[RunFinding, ...]:
    """Return the findings of an evaluated run, adding one for each failed scenario that has no finding."""
    run_findings = findings.extract_from_results(result for result in judged.results if result.red)
    explained = {scenario for finding in run_findings for scenario in finding.scenarios}
    failed = (
        result.scenario.id for result in judged.results if result.red and result.verdict is Verdict.FAIL
    )
    return (
        *run_findings,
        *(RunFinding(f"Scenario {name}", _UNEXPLAINED, (name,)) for name in failed if name not in explained),
    )


def compare_with_known(known: Sequence[RunFinding], nightly_run: NightlyRun) -> FindingComparison[RunFinding]:
    """Compare a run's findings with known ones. A finding is resolved only if the run checked for it."""
    comparison = findings.compare_findings(known, nightly_run.findings)
    causes = [finding for finding in nightly_run.findings if finding.reason != _UNEXPLAINED]
    resolved = tuple(
        finding
        for finding in comparison.mended
        if findings.would_have_shown(
            finding, () if finding.reason == _UNEXPLAINED else causes, nightly_run.verdicts
        )
    )
    return replace(
        comparison,
        mended=resolved,
        unknown=tuple(finding for finding in comparison.mended if finding not in resolved),
    )


def list_open_findings(news: FindingComparison[RunFinding]) -> tuple[RunFinding, ...]:
    """Return the findings that the recipient still considers open after this notification."""
    return (*news.new, *news.still_there, *news.unknown)


def prepend_changes(nightly_run: NightlyRun, news: FindingComparison[RunFinding]) -> NightlyRun:
    """Prepend the new and resolved findings to a run's reasons, so that they appear in the title."""
    if not (news.new or news.mended):
        return nightly_run
    parts = {"New": news.new, "Resolved": news.mended, "Still there": news.still_there}
    lines = (f"{label}: {_format_findings(group, nightly_run)}." for label, group in parts.items() if group)
    return replace(nightly_run, reasons=(*lines, *nightly_run.reasons))


def _format_findings(group: Iterable[RunFinding], nightly_run: NightlyRun) -> str:
    return text.join_with_and([_format_finding(finding, nightly_run) for finding in group])


def _format_finding(finding: RunFinding, nightly_run: NightlyRun) -> str:
    if finding.reason == _UNEXPLAINED and nightly_run.verdicts.get(finding.scenarios[0]) is Verdict.PASS:
        return f"{finding.object} passes again"
    return str(finding)
