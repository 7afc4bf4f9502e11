"""The parts of the verdict that only a throwaway run has."""

from dataclasses import replace

import pytest

from clusterspec.reports.evaluation import throwaway
from clusterspec.reports.evaluation.digest import build_digest
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record.model import Cause, Phase, Run, Scenario, Step, Verdict

NO_APPLICATION = "No application was deployed, so the run shows nothing. See what was not tested."


def scenario(name, verdict, **fields):
    steps = (Step(keyword="Then", text="it works", verdict=verdict),)
    return Scenario(
        id=name, name=name, feature="f", chapter="bootstrap", verdict=verdict, steps=steps, **fields
    )


def build_run(*scenarios, **fields):
    started = "2030-01-01T00:00:00Z"
    return Run(
        "1", "home", "throwaway", started, "throwaway", finished=started, scenarios=scenarios, **fields
    )


PASSED = scenario("bootstrap", Verdict.PASS)
UNSUPPORTED = scenario("login", Verdict.UNSUPPORTED, is_custom=True, reason="it needs a credential")


@pytest.mark.parametrize(
    ("scenarios", "has_deployed", "expected"),
    [
        ([PASSED], True, []),
        ([PASSED], False, [NO_APPLICATION]),
        ([PASSED, UNSUPPORTED], True, ["None of your features could run. “login”: it needs a credential"]),
        ([PASSED, UNSUPPORTED, scenario("page", Verdict.PASS, is_custom=True)], True, []),
        ([PASSED, replace(UNSUPPORTED, is_custom=False)], True, []),
        ([scenario("bootstrap", Verdict.FAIL), UNSUPPORTED], False, []),
    ],
)
def test_run_needs_an_application_and_a_feature_that_can_run(scenarios, has_deployed, expected):
    assert [*throwaway.list_missing_evidence(build_run(*scenarios), has_deployed=has_deployed)] == expected


def test_verdict_line_says_how_many_applications_were_deployed_and_how_long_they_were_watched():
    run = build_run(PASSED, facts={throwaway.DEPLOYED: "3 of 4", throwaway.WATCHED: 125.0})
    evaluation, extent = evaluate_run(run), "3 of 4 applications deployed; watched for 2 min 05 s"
    assert evaluation.sentence == f"The only scenario passes. {extent}."
    assert build_digest(run, evaluation).passes == f"1 of 1 scenario passed; {extent}"


def test_blocked_bootstrap_has_one_cause_that_also_explains_the_scenarios_that_were_not_run():
    cause = Cause("Secret shop/db", "NotFound", "it does not exist")
    run = build_run(
        scenario("bootstrap", Verdict.FAIL, diagnosis=(cause,), causes=(cause.name,), root=cause.name),
        scenario("page", Verdict.NOT_RUN, reason=f"{throwaway.BLOCKED} Secret shop/db"),
        phases=(Phase(layer="02-Flux", unit=cause.object, outcome="failed", detail=cause.message),),
    )
    digest = build_digest(run, evaluate_run(run))
    assert ([entry.scenarios for entry in digest.problems], digest.unobserved) == (
        [("bootstrap", "page")],
        (),
    )
    assert digest.flaws[0] == "The bootstrap is blocked at Secret shop/db: it does not exist."
