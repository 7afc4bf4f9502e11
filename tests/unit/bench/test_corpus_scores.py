"""How what is said of a recording is scored, and counted for each rule."""

from dataclasses import replace

import pytest

from bench.blind import incidents
from bench.corpus import figures, scores
from bench.corpus.recording import Recording
from bench.corpus.scores import ReportedFinding
from clusterspec.core.findings.finding import Finding

MEMORY = "014-memory-limit-too-low"
KINDS = {
    "/api/v1": ("namespaces", "persistentvolumeclaims", "services"),
    "/apis/apps/v1": ("daemonsets", "deployments", "statefulsets"),
    "/apis/batch/v1": ("cronjobs",),
    "/apis/networking.k8s.io/v1": ("ingresses",),
}
RECORDED = Recording(
    "Wed, 02 Jan 2030 03:05:00 GMT",
    {},
    {f"{version}/{plural}": [] for version, plurals in KINDS.items() for plural in plurals},
    notes={
        "domain": "example.org",
        "before": {},
        "groups": [{"rosa": MEMORY, "zilo": incidents.BYSTANDER.name}],
    },
)
KILLED = ReportedFinding(Finding("Deployment rosa/rosa", "OOMKilled"), "OOMKilled", is_problem=True)
LOGGED = ReportedFinding(
    Finding("Deployment rosa/rosa", "ErrorLogged", "OOMKilled"), "ErrorLogged", is_problem=False
)
UNREADY = ReportedFinding(Finding("Deployment rosa/rosa", "NotReady"), "NotReady", is_problem=True)
SYMPTOM = ReportedFinding(
    Finding("Service rosa/rosa", "NoReadyEndpoints"), "NoReadyEndpoints", is_problem=True
)


def result_of(*reports, recorded=RECORDED):
    (result,) = scores.score_incidents(recorded, lambda _: reports)
    return result


@pytest.mark.parametrize(
    ("reports", "outcome", "rules"),
    [
        ((KILLED, LOGGED), "problem", {"OOMKilled", "ErrorLogged"}),
        ((LOGGED, UNREADY), "warning", {"ErrorLogged"}),
        ((SYMPTOM,), "wrong", set()),
        ((UNREADY,), "none", set()),
        ((), "none", set()),
    ],
)
def test_outcome_is_the_level_of_the_findings_with_the_right_cause(reports, outcome, rules):
    result = result_of(*reports)
    assert (result.outcome, result.rules) == (outcome, rules)


def test_object_missing_since_the_earlier_recording_is_reported_as_deleted():
    before = {"/apis/batch/v1/cronjobs": [{"metadata": {"namespace": "rosa", "name": "backup"}}]}
    result = result_of(recorded=replace(RECORDED, notes={**RECORDED.notes, "before": before}))
    assert result.said == ["other object: CronJob rosa/backup: Deleted: it no longer exists"]


def test_the_table_names_the_incidents_that_only_one_rule_explains():
    measured = figures.Figures([result_of(KILLED), result_of(KILLED, LOGGED)])
    measured.alarms["Deployment rosa/rosa", "ErrorLogged"] = (LOGGED, ["healthy"])
    rows = {line.split()[0]: line.split()[2:] for line in figures.table(measured)}
    assert rows["OOMKilled"] == ["2", "1", "0", "0", "014"]
    assert rows["ErrorLogged"] == ["1", "0", "0", "1"]
