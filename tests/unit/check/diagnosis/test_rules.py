"""Every failure has one rule, which is printed after the step's observation and can be disabled or accepted."""

import json
from dataclasses import replace
from datetime import date
from types import SimpleNamespace

import pytest

from clusterspec.check.diagnosis import snapshot
from clusterspec.check.diagnosis.causes import RootCauseMatcher, discover
from clusterspec.check.diagnosis.issue_rules import ETCD_NO_SPACE
from clusterspec.check.diagnosis.known_issue import KnownIssue, define_issues
from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.check.health.settings.reasons import is_known
from clusterspec.check.health.settings.suppression import suppress_causes
from clusterspec.core.findings import catalogue, slugs
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.lab.faults.catalogue import map_causes_to_scenarios
from clusterspec.probes.outcomes import Refused
from clusterspec.reports.evaluation.digest import build_digest
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.exports import brief
from clusterspec.reports.pages import html
from clusterspec.reports.record.causes import finding_to_cause
from clusterspec.reports.record.model import Cause, Run, Scenario, Step, Verdict, Violation
from clusterspec.reports.text import console, summary
from clusterspec.runner.evidence.causes import assign_causes, reanalyze_causes
from clusterspec.target.inventory.cluster import Accepted
from tests.unit.check.diagnosis import test_recordings as recordings
from tests.unit.check.diagnosis.test_advice import NO_ETCD, plane, red

TODAY = date(2026, 1, 1)
SUSPECT = Cause("Node n2", "zombie-kubelet", "No connection.", suspect=True, slug="zombie-kubelet")
BLAMED = Cause("Host a", "UnexpectedAnswer", "HTTP 404", blamed=True)
TRACED = Cause("Kustomization a/b", "BuildFailed", rule="ConditionFailed", slug="manifests-not-built")


def make_failure(*causes, name="mine", error="HTTP 404", **fields):
    steps = (Step("Then", "it works", Verdict.FAIL, error=error),)
    names = tuple(cause.name for cause in causes)
    return Scenario(name, "F", name, Verdict.FAIL, steps=steps, diagnosis=causes, causes=names, **fields)


def make_run(*failures, disable=(), accept=(), expires=TODAY):
    passed = Scenario("ok", "F", "ok", Verdict.PASS, steps=(Step("Then", "it works", Verdict.PASS),))
    entries = [Accepted(subject, name, "known", expires) for subject, name in accept]
    expectations = Expectations(disabled=frozenset(disable))
    filtered = (suppress_causes(failure, expectations, entries, TODAY) for failure in failures)
    return Run(
        "1", "c", "t", "2026-01-01T10:00:00Z", finished="2026-01-01T10:01:00Z", scenarios=(passed, *filtered)
    )


def get_status(failure, **options):
    return int(evaluate_run(make_run(failure, **options)).red)


def find_causes(recording):
    issue = discover()[recordings.cause_of(recording)]
    evidence = next(filter(issue.matches, recordings.evidence(recording)))
    return [finding_to_cause(finding) for finding in issue.findings(evidence, recordings.SETTINGS)]


def test_every_known_issue_has_exactly_one_rule():
    assigned = [*slugs.ALIASES.values(), *(slug for cases in slugs.CASES.values() for slug in cases)]
    rule_names = {*catalogue.list_reasons(), *catalogue.list_repository_checks()}
    assert sorted(assigned) == sorted(discover())
    assert set(slugs.RULE_NAMES.values()) <= rule_names
    assert rule_names.isdisjoint(assigned)
    assert all(map(is_known, (*assigned, "one-owner")))
    assert not any(catalogue.find_rule_by_slug(slug).shallow for slug in recordings.WRITTEN)


@pytest.mark.parametrize("texts", [{}, {"cause": "It is full."}, {"remediation": "Compact it."}])
def test_known_issue_takes_only_its_omitted_texts_from_its_rule(texts):
    (issue,) = define_issues("*", KnownIssue("etcd-no-space", "Writes fail.", **texts))
    assert issue.cause == texts.get("cause", ETCD_NO_SPACE.summary)
    assert issue.remediation == texts.get("remediation", ETCD_NO_SPACE.remediation)


@pytest.mark.parametrize("recording", recordings.RECORDINGS)
def test_a_known_issue_keeps_its_stored_reason_and_is_filtered_by_either_name(recording):
    causes = find_causes(recording)
    failure, slug = make_failure(*causes), recordings.cause_of(recording)
    run = make_run(failure)
    printed = build_digest(run, evaluate_run(run)).problems[0].reason
    assert (causes[0].reason, causes[0].slug, causes[0].rule) == (slug, slug, printed)
    assert get_status(failure, disable=["StepFailed"]) == 1
    for name in (printed, slug):
        assert get_status(failure, disable=[name]) == 0
        assert get_status(failure, accept=[(cause.object, name) for cause in causes]) == 0


def test_a_message_states_observed_values_and_labels_its_likely_cause():
    assert find_causes("refresh_of_three_hours (recorded)")[0].message.startswith(
        "The SOA refresh interval is 10800 s"
    )
    observed, _, guess = find_causes("kubelet_undead")[0].message.partition("Likely cause:")
    assert "containerd" in guess
    assert "containerd" not in observed


@pytest.mark.parametrize("name", ["BuildFailed", "ConditionFailed", "manifests-not-built"])
def test_a_traced_cause_is_filtered_by_any_of_its_names(name):
    failure, entries = make_failure(TRACED), [(TRACED.object, name)]
    assert get_status(failure, disable=[name]) == get_status(failure, accept=entries) == 0
    assert get_status(failure, accept=entries, expires=date(2025, 12, 31)) == 1
    assert get_status(failure, accept=[("Kustomization a/other", name)]) == 1


def test_disabling_by_slug_covers_a_whole_rule_only_if_the_slug_is_an_alias():
    assert get_status(make_failure(Cause("Deployment a/b", "Paused")), disable=["rollout-paused"]) == 0
    assert get_status(make_failure(TRACED), disable=["git-login-refused"]) == 1


def test_every_violation_of_a_repository_check_must_be_accepted():
    violations = tuple(Violation("one-owner", name, level="violation") for name in ("a.yaml", "b.yaml"))
    failure = assign_causes(make_failure(findings=violations), RootCauseMatcher({}))
    assert get_status(failure, accept=[("File a.yaml", "one-owner")]) == 1
    assert get_status(failure, accept=[("File *", "one-owner")]) == 0
    assert get_status(failure, disable=["one-owner"]) == 0


def test_disabling_a_suspect_does_not_change_the_exit_status():
    assert get_status(make_failure(SUSPECT), disable=["KubeletStopped"]) == 1
    assert get_status(make_failure(SUSPECT, BLAMED), disable=["UnexpectedAnswer"]) == 0


def test_a_disabled_cause_is_omitted_while_another_cause_is_reported():
    run = make_run(make_failure(TRACED, Cause("Secret a/b", "NotFound")), disable=["BuildFailed"])
    assert [entry.reason for entry in build_digest(run, evaluate_run(run)).problems] == ["NotFound"]


@pytest.mark.parametrize("causes", [(), (BLAMED,)])
def test_reanalyzing_a_saved_run_keeps_its_exit_status(causes, tmp_path):
    run = make_run(make_failure(*causes), disable=["UnexpectedAnswer", "StepFailed"])
    assert not evaluate_run(reanalyze_causes(run, tmp_path)).red


def test_observations_are_printed_before_the_suspect_in_every_output_format(tmp_path):
    errors = [f"HTTP 40{number}" for number in range(5)]
    failures = (make_failure(SUSPECT, name=f"s{number}", error=error) for number, error in enumerate(errors))
    run = reanalyze_causes(make_run(*failures), tmp_path)
    judged = evaluate_run(run)
    result = build_digest(run, judged)
    for output in (
        "\n".join(console.format_digest(result, console.Style())),
        json.dumps(brief.build_document(result)),
        summary.format_cause_line(result.problems[0].root),
        html.render(run, judged, tmp_path, Redactor()).partition('id="failures"')[2],
    ):
        assert max(map(output.index, errors)) < output.rindex("Node n2") < output.rindex("KubeletStopped")


def test_an_exception_in_a_step_gets_no_suspect():
    scenario = red(plane(NO_ETCD, Refused()))
    assert assign_causes(scenario, RootCauseMatcher(map_causes_to_scenarios())).diagnosis
    assert not assign_causes(
        replace(scenario, broken=True), RootCauseMatcher(map_causes_to_scenarios())
    ).diagnosis


@pytest.mark.parametrize(("key", "place"), snapshot._ENDPOINT_BY_FIELD.items())
def test_an_endpoint_declared_out_of_reach_is_collected_as_unavailable(key, place):
    chapter, field = key
    module = snapshot.load_category_modules()[chapter]
    collectors = {chapter: (module.Observations, dict.fromkeys(module.COLLECTORS, lambda _: Refused()))}

    def collect_field(*places):
        context = SimpleNamespace(inventory=SimpleNamespace(out_of_reach=SimpleNamespace(places=places)))
        return getattr(snapshot._collect_snapshots(context, collectors)[chapter], field)

    assert collect_field("git-server") == Refused()
    assert collect_field(place) == snapshot.Unavailable(f"out_of_reach.places lists {place}")
