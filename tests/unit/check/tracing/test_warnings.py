"""A warning is a cause only on the path of a failure, and a suspect is only looked at."""

from dataclasses import replace

import pytest

from clusterspec.check import health
from clusterspec.check.diagnosis import facts
from clusterspec.check.health import Ref, analysis
from clusterspec.check.health.logs.rules import ERROR_LOGGED
from clusterspec.check.tracing import arbitration, walk
from clusterspec.core.findings.finding import Finding
from clusterspec.reports.record.model import Observation
from tests.unit.check.tracing.test_walk import SNAPSHOT, THEN, WORKS, application, causes, failure, short

WORKLOAD = Ref("Deployment", "blog", "blog")
NAMES_IT = failure(fact="x", expected=f"the {WORKLOAD} has pods")


def logging_errors(level):
    snapshot = health.snapshot_from_objects(application("blog"), taken=SNAPSHOT.taken)
    finding = Finding.of(ERROR_LOGGED, WORKLOAD, "it logs an error", level=level, since=THEN)
    snapshot.derived(analysis.collect_findings)[WORKLOAD] = [finding]
    return snapshot


def test_a_warning_on_the_path_of_a_failure_is_its_cause():
    (found,) = walk.find_root_causes(NAMES_IT, logging_errors("warning"), (), None)
    assert short([found]) == [(str(WORKLOAD), "ErrorLogged", False)]
    assert not found.warning


@pytest.mark.parametrize(("level", "counts"), [("warning", False), ("problem", True)])
def test_warning_neither_ends_a_wait_nor_counts_as_an_unrelated_problem(level, *, counts):
    snapshot = logging_errors(level)
    assert bool(walk.find_permanent_failure(NAMES_IT, snapshot, (), 180.0)) is counts
    assert bool(walk.list_unrelated_problems(snapshot, ())) is counts


def test_a_warning_that_a_step_only_recorded_is_not_a_cause():
    recorded = facts.encode(
        [Finding(str(WORKLOAD), "ErrorLogged", level="warning"), Finding("Node a", "NotReady")]
    )
    step = replace(NAMES_IT.step, observations=(Observation("findings", "two", fact=recorded),))
    handed = arbitration.get_failing_findings(replace(NAMES_IT.scenario, steps=(step,)))
    assert [cause.object for cause in handed] == ["Node a"]


def test_suspect_gets_a_read_only_command_as_remediation():
    (found,) = causes(failure("wiki.example.org: another text"), WORKS)
    assert (found.suspect, found.remediation) == (True, "Run `kubectl -n wiki describe secret/wiki`.")
