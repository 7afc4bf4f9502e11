"""Each cause is recognised by the facts of its fault, and by those of no other, nor by those of a healthy cluster."""

import fnmatch
import json
from collections.abc import Sequence
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from clusterspec.check.diagnosis import facts
from clusterspec.check.diagnosis.causes import discover, link_issues_to_scenarios, load_issue_tables
from clusterspec.check.diagnosis.chapters import certificates
from clusterspec.check.diagnosis.known_issue import Evidence, KnownIssue, has_violation, match_never
from clusterspec.check.diagnosis.scenario import Name
from clusterspec.lab.faults import catalogue
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.reports.record.model import Violation
from clusterspec.target.inventory.write import flatten_inventory
from tests.unit.check.diagnosis import (
    by_hand_gitops,
    by_hand_identity,
    by_hand_names,
    by_hand_nodes,
    by_hand_platform,
)
from tests.unit.lab.faults.test_catalogue import LAB, TARGET

PLACE = Path(__file__).parent / "recordings"
HAND = (by_hand_gitops, by_hand_identity, by_hand_names, by_hand_nodes, by_hand_platform)
HEALTHY = "healthy"
FAULTS = catalogue.discover()
KNOWN_ISSUES = [each for name, table in load_issue_tables().items() if name != "named" for each in table]
WRITTEN = {each.slug for each in KNOWN_ISSUES}
SETTINGS = flatten_inventory(LAB)
ALIKE: set[tuple[str, str]] = {
    ("pod-route-missing", "pods_closed_to_the_api"),
}
"""(a cause, the recording of another) where the first is true as well: it is the more general one."""
ALSO = {"same_path_twice (recorded)": {"tls-secret-missing"}}  # the second Ingress has no Certificate
"""Further causes that a real fault brings with it."""
ASPECTS = {
    "address-pool-drift": "ranges",
    "also-notify-hostname-crash": "also-notify",
    "axfr-cilium-dns-proxy": "proxy",
    "dep-name-typo": "missing",
    "dependson-cycle": "cycle",
    "dns-vip-etp-local": "policy",
    "reserved-pool-open": "auto-assign",
    "strategy-at-ignored-path": "ignored",
}
"""Causes that the repository shows by one requirement of a rule."""


@cache
def evidence(recording: str) -> list[Evidence]:
    """The evidence of each scenario of a recording."""
    if recording in BY_HAND:
        return [made(BY_HAND[recording], FACTS.get(recording, ()))]
    document = RECORDED[recording]
    assert isinstance(document["handwritten"], bool)
    known = looks_of(document["looks"])
    return [
        Evidence(_name(each["feature"], each["id"]), tuple(each["facts"]), known)
        for each in document["scenarios"]
    ]


def looks_of(documents: Sequence[Any]) -> dict[type, object]:
    snapshots = [facts.decode(each) for each in documents]
    assert None not in snapshots, "a look cannot be read any more: record it again"
    return {type(each): each for each in snapshots}


def made(snapshots: Sequence[object], observed: Sequence[object] = ()) -> Evidence:
    """The evidence of values that were written by hand, as a record would have them."""
    documents = [json.loads(json.dumps(facts.encode(each))) for each in (snapshots, observed)]
    return Evidence(Name("dns/delegation", "x"), tuple(documents[1]), looks_of(documents[0]))


@cache
def healthy_by_hand() -> list[Evidence]:
    return [made(each.HEALTHY, each.HEALTHY_FACTS) for each in HAND]


def _name(feature: str, scenario: str) -> Name:
    known, _, row = scenario.partition("[")
    return Name(feature, known, row.removesuffix("]"))


def fault_of(recording: str) -> str:
    """A recording is called as its fault; one of a cause without a fault, as the cause."""
    return recording.removesuffix(RUN)


def cause_of(recording: str) -> str:
    """The cause that a recording shows."""
    slug = fault_of(recording)
    return FAULTS[slug].cause if slug in FAULTS else slug


RUN = " (recorded)"
RECORDED: dict[str, dict[str, Any]] = {
    (HEALTHY if path.stem == HEALTHY else f"{path.stem}{RUN}"): json.loads(path.read_text())
    for path in PLACE.glob("*.json")
}
BY_HAND = {name: snapshots for each in HAND for name, snapshots in each.LOOKS.items()}
FACTS = {name: observed for each in HAND for name, observed in each.FACTS.items()}
OTHER_SIGNS = [(cause, snapshots) for each in HAND for cause, snapshots in each.OTHER_SIGNS.items()]
EVERY = sorted(RECORDED.keys() - {HEALTHY} | BY_HAND.keys())
RECORDINGS = [each for each in EVERY if cause_of(each) in WRITTEN]


def _matched(one: KnownIssue, recording: str) -> bool:
    return any(map(one.matches, evidence(recording)))


def test_every_recording_matches_its_expected_cause() -> None:
    assert [each for each in RECORDINGS if not _matched(discover()[cause_of(each)], each)] == []


def test_the_cause_matched_in_a_recording_names_the_object_of_the_injected_fault() -> None:
    for recording in (each for each in RECORDINGS if each.endswith(RUN)):
        one, wanted = discover()[cause_of(recording)], expand_text(TARGET, FAULTS[fault_of(recording)].object)
        for each in filter(one.matches, evidence(recording)):
            assert fnmatch.filter([cause.object for cause in one.findings(each, SETTINGS)], wanted), recording


@pytest.mark.parametrize("recording", [each for each in EVERY if each not in RECORDINGS])
def test_faults_that_object_rules_diagnose_match_no_known_issue(recording: str) -> None:
    beside = {FAULTS[slug].cause for slug in RECORDED.get(recording, {}).get("beside", ())}
    issues = [
        each
        for each in link_issues_to_scenarios(catalogue.map_causes_to_scenarios()).values()
        if each.slug in WRITTEN - beside
    ]
    for each in evidence(recording):
        assert [one.slug for one in issues if one.explains(each.scenario) and one.matches(each)] == []


def test_a_just_renewed_certificate_is_not_mistaken_for_tls_termination_at_the_vps() -> None:
    each = made(by_hand_names.HEALTHY)
    found = each.snapshot(certificates.Observations)
    host, site = next(iter(found.websites.items()))
    renewed = replace(
        found, websites={host: replace(site, at_vps=replace(site.at_vps, fingerprints=("new",)))}
    )
    changed = replace(each, snapshots={**each.snapshots, certificates.Observations: renewed})
    assert site.authorities
    assert not discover()["sni-terminated-at-vps"].matches(changed)


def test_a_recording_is_matched_by_no_other_cause_of_its_category() -> None:
    for recording in RECORDINGS:
        cause = cause_of(recording)
        table = next(
            table for table in load_issue_tables().values() if any(one.slug == cause for one in table)
        )
        others = {one.slug for one in table if one.slug != cause and _matched(one, recording)}
        beside = {FAULTS[slug].cause for slug in RECORDED.get(recording, {}).get("beside", ())}
        alike = {general for general, case in ALIKE if case == fault_of(recording)}
        assert others - beside == alike | ALSO.get(recording, set()), recording


def test_no_cause_is_recognised_on_a_healthy_cluster() -> None:
    healthy = [*evidence(HEALTHY), *healthy_by_hand()]
    assert [one.slug for one in KNOWN_ISSUES if any(map(one.matches, healthy))] == []


def test_a_powered_off_node_does_not_match_the_kube_proxy_replacement_issue() -> None:
    assert not _matched(discover()["kubeproxy-replacement-off"], f"worker_powered_off{RUN}")


@pytest.mark.parametrize(("cause", "snapshots"), OTHER_SIGNS)
def test_a_cause_is_matched_by_its_alternative_symptom(cause: str, snapshots: Sequence[object]) -> None:
    assert discover()[cause].matches(made(snapshots))


@pytest.mark.parametrize(("cause", "aspect"), ASPECTS.items())
def test_a_repository_cause_matches_only_an_unwaived_violation_of_its_aspect(cause: str, aspect: str) -> None:
    one, name = discover()[cause], Name("decisions/repository/names", "y")
    finding = Violation("a-rule", "a.yaml", level="violation", aspect=aspect)
    assert one.matches(Evidence(name, findings=(finding,)))
    assert not one.matches(Evidence(name, findings=(replace(finding, aspect="another"),)))
    assert not one.matches(Evidence(name, findings=(replace(finding, waived="known"),)))


def test_no_cause_matches_empty_evidence() -> None:
    nothing = Evidence(Name("dns/delegation", "x"))
    assert [one.slug for one in KNOWN_ISSUES if one.matches(nothing)] == []


def test_every_fault_of_a_known_issue_has_a_recording() -> None:
    causes = {one.slug for one in KNOWN_ISSUES}
    shown = {slug for slug, each in FAULTS.items() if each.cause in causes}
    alone = {
        one.slug
        for one in KNOWN_ISSUES
        if one.unproven and one.matches is not match_never and one.matches is not has_violation
    }
    assert set(map(fault_of, RECORDINGS)) == shown | (alone - ASPECTS.keys())


def test_every_fault_of_a_known_issue_is_recorded_from_a_real_run() -> None:
    """After `make proof-all`, `python -m tests.proof.record` makes the recording of a new fault."""
    by_hand = {slug for slug, each in FAULTS.items() if each.cause in WRITTEN}
    assert by_hand <= {fault_of(name) for name, each in RECORDED.items() if not each["handwritten"]}


def test_every_known_issue_has_either_a_fault_or_a_reason_why_it_is_unproven() -> None:
    assert [one.slug for one in KNOWN_ISSUES if bool(one.unproven) is bool(one.reproduce)] == []


def test_recordings_without_an_injectable_fault_are_marked_as_handwritten() -> None:
    by_hand = {name for name, document in RECORDED.items() if document["handwritten"]}
    assert {name for name in RECORDED if fault_of(name) not in {*FAULTS, HEALTHY}} <= by_hand


@pytest.mark.parametrize(
    ("finding", "expected"),
    [
        (Violation("a-rule", "a.yaml", level="violation"), True),
        (Violation("a-rule", "a.yaml", level="violation", waived="known"), False),
        (Violation("a-rule", "a.yaml", level="unknown"), False),
    ],
)
def test_only_an_unwaived_violation_counts_as_a_repository_violation(
    finding: Violation, *, expected: bool
) -> None:
    assert has_violation(Evidence(Name("decisions/repository/x", "y"), findings=(finding,))) is expected


@pytest.mark.parametrize("cause", ["kubelet-hangs", "node-powered-off"])
def test_a_lost_node_precedes_other_causes_and_matches_no_other_fault(cause: str) -> None:
    """Its pods are not ready either, and to scale their Deployments up would cure nothing."""
    one = discover()[cause]
    assert one.underlies
    assert {cause_of(each) for each in RECORDED if _matched(one, each)} == {cause}
