"""The findings with which a step fails are the causes of its scenario."""

from dataclasses import replace

import pytest

from clusterspec.check.diagnosis import facts
from clusterspec.check.diagnosis.causes import RootCauseMatcher, discover
from clusterspec.check.tracing.arbitration import merge_causes
from clusterspec.core.findings.finding import Finding
from clusterspec.journeys.shared.record import no_findings
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.reports.evaluation.roots import group_by_root_cause
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record.causes import cause_to_finding, finding_to_cause
from clusterspec.reports.record.model import Cause, Run, Scenario, Step, Verdict
from clusterspec.runner.evidence.assertion_values import find_failing_elements
from clusterspec.runner.evidence.causes import assign_causes
from clusterspec.runner.evidence.log import ScenarioLog
from clusterspec.runner.verdicts import Outcome

OPEN = Finding("Application gitea", "SignUpOpen", "a visitor can register", "Turn registration off.")
FULL = Finding("PersistentVolumeClaim wiki/data", "AlmostFull", "95 % used", suspect=True)


def raises(_log):
    no_findings([OPEN, FULL])


def waits(_log):
    eventually(lambda: [OPEN, FULL], lambda found: not found, expected="none", timeouts=Timeouts(0))


def records(log):
    log.observe("findings", "two", fact=facts.encode({"all": [OPEN, FULL]}))
    raise AssertionError


def failed(step):
    log = ScenarioLog(Scenario("mine", "Mine", "Mine works", steps=(Step("Then", "it works"),)), keep=None)
    log.step_begins()
    with pytest.raises(AssertionError) as error:
        step(log)
    log.step_ends(error.value)
    return assign_causes(log.finished(Outcome(Verdict.FAIL), worker=""), RootCauseMatcher({}))


@pytest.mark.parametrize("step", [raises, waits, records])
def test_each_finding_of_a_failed_step_becomes_a_cause(step):
    run = Run("1", "c", "t", "", scenarios=(failed(step),))
    assert run.scenarios[0].causes == ("SignUpOpen", "AlmostFull")
    assert [
        (each.title, each.certainty, each.incident.cure)
        for each in group_by_root_cause(run, evaluate_run(run))
    ] == [
        ("Application gitea: SignUpOpen: a visitor can register", "confirmed", "Turn registration off."),
        ("Suspect: PersistentVolumeClaim wiki/data: AlmostFull: 95 % used", "suspect", ""),
    ]


def test_a_step_without_findings_passes():
    assert no_findings(iter(())) is None


@pytest.mark.parametrize(
    ("value", "until", "part"),
    [
        ((1, -2, 3), lambda found: bool(found) and min(found) > 0, [-2]),
        ({"a": 1, "b": -2}, lambda found: min(found.values()) > 0, {"b": -2}),
        ([1, 2], lambda found: found[1] > 2, [1, 2]),
        ((), bool, ()),
        ("text", str.isupper, "text"),
    ],
)
def test_a_failed_wait_reports_only_the_failing_elements(value, until, part):
    assert find_failing_elements(value, until) == part


def test_a_known_issue_replaces_a_suspected_optional_key_of_its_object():
    optional = Cause("ConfigMap shop/web", "KeyNotFound", "it has no key debug", suspect=True)
    known = Cause(optional.object, "object-not-in-git", "It was installed by hand.", slug="object-not-in-git")
    assert list(
        map(finding_to_cause, merge_causes([cause_to_finding(optional)], [cause_to_finding(known)], {}))
    ) == [known]


def test_a_dependency_cycle_keeps_its_advice_when_merged_with_a_finding_of_its_object():
    subject, cycle = "Deployment secrets/operator", discover()["dependson-cycle"]
    finding = cause_to_finding(Cause(subject, "ScaledToZero", "it is scaled to 0", "Scale it up."))
    issue = cause_to_finding(Cause(subject, cycle.slug, cycle.cause, cycle.remediation, slug=cycle.slug))
    (cause,) = merge_causes([finding], [issue], {})
    assert (cause.message, cause.remediation) == (cycle.cause, cycle.remediation)
    assert cause.evidence == (f"{subject}: ScaledToZero: it is scaled to 0",)


def test_a_zone_wildcard_and_the_pod_lookups_that_it_breaks_are_one_cause():
    in_zone = Finding("Name *.home.example", "WildcardAnswers", "it answers", "Accept it.")
    in_pods = Finding(in_zone.object, "WildcardSearched", "pods are misled", "Change the list.", ("ndots:5",))
    zone, pods = (failed(lambda _log, one=one: no_findings([one])) for one in (in_zone, in_pods))
    run = Run("1", "c", "t", "", scenarios=(zone, replace(pods, id="pods")))
    (root,) = group_by_root_cause(run, evaluate_run(run))
    assert (root.incident.slug, root.cause.reason, len(root.results)) == (
        "zone-has-wildcard",
        in_pods.reason,
        2,
    )
    assert root.incident.cure == in_pods.remediation
