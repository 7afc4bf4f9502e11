"""What a step blames is the cause of its scenario only where nothing else is."""

from dataclasses import replace

import pytest

from clusterspec.check.diagnosis.causes import RootCauseMatcher
from clusterspec.check.tracing.arbitration import assign_causes
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.reports.evaluation.digest import build_digest
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record import codec
from clusterspec.reports.record.model import Cause, Run, Scenario, Step, Verdict
from clusterspec.runner.evidence.log import ScenarioLog
from clusterspec.runner.verdicts import Outcome

STALE = Rule("IndexStale", "An index is old.", "Build it again.")
CONFIRMED = Cause("Secret wiki/db", "Absent")
SUSPECT = Cause("NetworkPolicy wiki/all", "Closed", suspect=True)


def asserts():
    raise AssertionError("assert {'age': 3, ...} == {}")


def waits():
    eventually(lambda: "3 days", lambda _: False, expected="a fresh index", timeouts=Timeouts(0))


def failed(*traced, name="wiki", step=asserts):
    log = ScenarioLog(
        Scenario(name, "Mine", name, steps=(Step("Then", "it is fresh"),), diagnosis=traced), keep=None
    )
    log.step_begins()
    with pytest.raises(AssertionError) as error, blaming(STALE, Ref("CronJob", name, "index")):
        step()
    log.step_ends(error.value, ("3 days", "less than 1 day"))
    sent = codec.to_json(log.finished(Outcome(Verdict.FAIL), worker=""))
    return assign_causes(codec.from_json(Scenario, sent), RootCauseMatcher({}))


def problems(*scenarios):
    run = Run("1", "c", "t", "", scenarios=scenarios)
    return [entry.cause.object for entry in build_digest(run, evaluate_run(run)).problems]


@pytest.mark.parametrize(
    ("step", "message"),
    [(asserts, "3 days, expected less than 1 day"), (waits, "observed 3 days; expected: a fresh index")],
)
def test_a_blamed_cause_has_an_object_an_observation_and_a_remediation(step, message):
    (cause,) = failed(step=step).diagnosis
    assert (cause.object, cause.reason, cause.remediation) == (
        "CronJob wiki/index",
        "IndexStale",
        STALE.remediation,
    )
    assert cause.message.startswith(message)


def test_a_blamed_cause_is_dropped_if_a_confirmed_cause_exists():
    assert failed(CONFIRMED).causes == ("Absent",)


def test_a_consequence_of_another_failure_gets_no_blamed_cause(monkeypatch):
    monkeypatch.setattr(RootCauseMatcher, "root", lambda *_: "provider-closed")
    scenario = failed()
    assert (scenario.root, scenario.diagnosis) == ("provider-closed", ())


def test_blamed_causes_are_listed_after_traced_causes_regardless_of_count():
    many = [replace(failed(), id=name) for name in "abc"]
    found = problems(*many, failed(SUSPECT, name="shop"), failed(CONFIRMED, name="blog"))
    assert found == [CONFIRMED.object, SUSPECT.object, "CronJob wiki/index"]  # with its equal in "shop"


def test_scenarios_that_share_a_suspect_are_one_problem():
    assert problems(failed(SUSPECT), failed(SUSPECT, name="shop")) == [SUSPECT.object]


def test_assigning_causes_again_does_not_duplicate_the_blamed_cause():
    scenario = failed(SUSPECT)
    assert assign_causes(replace(scenario, causes=()), RootCauseMatcher({})) == scenario
