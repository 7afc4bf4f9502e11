"""A notification about a recovery names what has recovered."""

from clusterspec.nightly import news
from clusterspec.nightly.outcome import NightlyRun, Outcome
from clusterspec.reports.evaluation.findings import RunFinding
from clusterspec.reports.record.model import Verdict


def test_the_title_names_the_scenario_that_passes_again():
    known = [RunFinding("Scenario adds-a-jar", "fails without a known cause", ("adds-a-jar",))]
    run = NightlyRun("shelf", "conformance", Outcome.GREEN, 0, 1, verdicts={"adds-a-jar": Verdict.PASS})
    title = news.prepend_changes(run, news.compare_with_known(known, run)).title
    assert title == "shelf is green: Resolved: Scenario adds-a-jar passes again."
