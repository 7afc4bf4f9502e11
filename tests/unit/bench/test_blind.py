"""How the suite's causes are scored against the ground truth of an incident."""

import re
from dataclasses import replace

import pytest

from bench.blind import incidents, scoring
from clusterspec.core.findings.finding import Finding
from clusterspec.target.inventory.problem import UserError


def planted(name, app):
    return incidents.load([name])[0].bind(app, "example.org")


SEALED = planted("sealed-for-another-namespace", "kavu")
CORDONED = planted("node-left-cordoned", "mite")
MEMORY = planted("memory-limit-too-low", "rosa")
BYSTANDER = incidents.BYSTANDER.bind("zilo", "example.org")
PLANTED = [SEALED, CORDONED, MEMORY, BYSTANDER]


def cause(about, message, reason="Broken", **more):
    return Finding(about, reason, message, **more)


RIGHT = cause("SealedSecret kavu/kavu-key", "not unsealed", evidence=["No key could decrypt secret (key)"])
SYMPTOM = cause("Deployment kavu/kavu", "0 of 1 available")
CRASH = cause("Pod zilo/zilo", "exit code 3 on worker0")


@pytest.mark.parametrize(
    ("causes", "is_reported", "expected"),
    [
        ([RIGHT, CRASH], True, "right"),
        ([SYMPTOM, RIGHT], True, "right"),
        ([RIGHT, replace(RIGHT, suspect=True)], True, "right"),
        ([SYMPTOM, replace(SYMPTOM, suspect=True)], True, "wrong"),
        ([SYMPTOM], True, "wrong"),
        ([replace(SYMPTOM, message="no key could decrypt")], True, "wrong"),
        ([replace(SYMPTOM, suspect=True)], True, "none"),
        ([replace(RIGHT, suspect=True)], True, "none"),
        ([replace(RIGHT, evidence=(), remediation="no key could decrypt")], True, "none"),
        ([CRASH], False, "none"),
        ([cause("Node worker1", "no room", reason="NoSpareCapacity", evidence=["kavu"])], False, "none"),
    ],
)
def test_a_cause_is_scored_as_right_only_if_object_and_reason_match(causes, is_reported, expected):
    score = scoring.score(SEALED, PLANTED, causes)
    assert (bool(score.said), score.cause) == (is_reported, expected)


@pytest.mark.parametrize("about", ["Deployment rosa/rosa", "Pod rosa/rosa-5d-x2"])
def test_a_pod_and_its_owner_are_scored_as_the_same_object(about):
    assert scoring.score(MEMORY, PLANTED, [cause(about, "OOMKilled")]).cause == "right"


def test_cause_in_a_shared_component_is_scored_without_an_application_name():
    assert scoring.score(CORDONED, PLANTED, [cause("Node worker0", "is cordoned"), CRASH]).cause == "right"
    assert not scoring.score(CORDONED, PLANTED, [CRASH]).said


def test_incidents_share_no_source():
    sources = [each.source for each in incidents.load()]
    assert len(set(sources)) == len(sources)


@pytest.mark.parametrize("name", incidents.SETS)
def test_each_incident_set_has_at_least_30_valid_incidents_with_distinct_sources(name):
    half = [each.bind("kavu", "example.org") for each in incidents.of_set(name)]
    assert len({each.source for each in half if each.source.startswith("https://")}) == len(half) >= 30
    assert [each.name for each in half if each.shared and not each.revert] == []
    # The application's name alone must not pass for a reason.
    assert [each.name for each in half if all(re.search(one, "kavu") for one in each.reason)] == []


def test_an_unknown_incident_is_refused():
    with pytest.raises(UserError, match="no incident is named other"):
        incidents.load(["other"])


def test_incident_sets_cover_the_collection_in_order():
    whole = [incident.name for incident in incidents.load()]
    assert [int(name[:3]) for name in whole] == list(range(1, len(whole) + 1))
    assert [incident.name for name in incidents.SETS for incident in incidents.of_set(name)] == whole


def test_an_incident_is_found_by_its_number_and_by_its_name():
    first = incidents.load()[0]
    for alias in ("001", first.name.removeprefix("001-"), first.name):
        assert [found.source for found in incidents.load([alias])] == [first.source]
