"""Advice that changes something needs confirmed evidence, and what cannot be reached is not dead."""

import json
import re
from dataclasses import replace
from types import SimpleNamespace

import pytest

from clusterspec.check.diagnosis import facts
from clusterspec.check.diagnosis.causes import (
    FACTS_ATTACHMENT_SUFFIX,
    RootCauseMatcher,
    discover,
    link_issues_to_scenarios,
)
from clusterspec.check.diagnosis.chapters import control_plane, nodes, public_path
from clusterspec.check.diagnosis.known_issue import (
    BREADTH_CATEGORY,
    _rank_pattern,
    confirm_always,
    match_never,
)
from clusterspec.check.diagnosis.snapshot import Unavailable
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.lab.faults.catalogue import map_causes_to_scenarios
from clusterspec.probes.cluster.apiserver import ApiHealth, HttpStatus
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import CannotObserve, Refused, TimedOut
from clusterspec.reports.evaluation.roots import group_by_root_cause
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.exports import junit, results
from clusterspec.reports.pages import html
from clusterspec.reports.record import past
from clusterspec.reports.record.model import Attachment, Cause, Run, Scenario, Step, Verdict
from clusterspec.reports.text import summary, terminal
from clusterspec.runner.evidence.causes import assign_causes, known_causes, reanalyze_causes
from tests.unit.check.diagnosis.test_recordings import RECORDINGS, cause_of, evidence, made

UNSEEN = Unavailable("not in the inventory")
READY = ApiHealth(answering=True, outcome=HttpStatus(200, "ok"))
NO_ETCD = ApiHealth(answering=False, outcome=HttpStatus(500, "[+]ping ok [-]etcd failed: reason withheld"))
SILENT = ApiHealth(answering=False, outcome=TimedOut(3.0))
CHANGES = re.compile(
    r"\b(restor|delet|remov|reset|reboot|restart|replac|unseal|uncordon|drain|allow|disarm|roll|appl[yi]|patch)",
    re.IGNORECASE,
)


def plane(api, *members):
    names = [f"node{number}" for number in range(len(members))]
    ports = dict(zip(names, members, strict=True))
    return control_plane.Observations(UNSEEN, dict.fromkeys(names, api), UNSEEN, ports, UNSEEN, UNSEEN)


def red(snapshot, verdict=Verdict.UNKNOWN, scenario="storage-class-default"):
    fact = (
        facts.encode(CannotObserve("workstation", "the API", "no answer"))
        if verdict is Verdict.UNKNOWN
        else None
    )
    return Scenario(
        scenario,
        "Storage",
        "One class is the default",
        verdict,
        feature_file="features/mine/classes.feature",
        steps=(Step("Then", "it holds", verdict, error="no", fact=fact),),
        attachments=(
            Attachment(f"control plane{FACTS_ATTACHMENT_SUFFIX}", text=json.dumps(facts.encode(snapshot))),
        ),
    )


def diagnosis(*given):
    return assign_causes(red(*given), RootCauseMatcher(map_causes_to_scenarios())).diagnosis


@pytest.mark.parametrize("verdict", [Verdict.FAIL, Verdict.UNKNOWN])
@pytest.mark.parametrize(
    "snapshot",
    [
        pytest.param(plane(READY, Refused()), id="one node with etcd on loopback"),
        pytest.param(plane(READY, *[TimedOut(3.0)] * 3), id="a packet filter"),
        pytest.param(plane(SILENT, *[TimedOut(3.0)] * 3), id="the workstation is offline"),
        pytest.param(plane(SILENT, Refused()), id="k3s with SQLite is stopped"),
    ],
)
def test_an_unreachable_etcd_port_alone_is_not_diagnosed_as_lost_quorum(snapshot, verdict):
    assert diagnosis(snapshot, verdict) == ()


def test_lost_quorum_is_reported_with_member_counts_and_remediation():
    first, *_ = diagnosis(plane(NO_ETCD, *[Refused()] * 3, Connected(), Connected()))
    assert (first.message, first.suspect) == ("3 of 5 members of etcd are down.", False)
    assert first.remediation == discover()["etcd-quorum-lost"].remediation


def test_an_outage_explains_an_unknown_scenario_but_not_a_failed_assertion():
    lost = plane(NO_ETCD, Refused(), Refused(), Connected())
    assert diagnosis(lost, Verdict.UNKNOWN, "my-own")
    assert diagnosis(lost, Verdict.FAIL, "my-own") == ()


def test_a_suspect_is_labelled_in_every_output_and_has_only_read_only_advice(tmp_path):
    scenario = assign_causes(red(plane(NO_ETCD, Refused())), RootCauseMatcher(map_causes_to_scenarios()))
    run = Run("1", "c", "t", "2026-01-01T10:00:00Z", scenarios=(scenario,), incidents=known_causes())
    judged = evaluate_run(run)
    found, document = group_by_root_cause(run, judged), results.build_document(run, judged)
    observed, *lines = summary.format_root_causes(found)
    assert observed == "Failed: storage-class-default: no."
    assert (
        lines[0]
        == "suspect: EtcdMember node0: EtcdQuorumLost: The only member of etcd is not reachable from the workstation."
    )
    assert lines[1].startswith("  to check: On node0, check that etcd is running")
    why = terminal.explain_scenario(
        scenario.id, [past.parse_summary(document)], document, {one.slug: one for one in run.incidents}
    )
    assert "etcd-quorum-lost (suspect): 1 run" in why
    page = html.render(run, judged, tmp_path, Redactor())
    for text in (summary.format_cause_line(found[0]), why, page):
        assert "To check:" in text
        assert "suspect" in text.lower()
        assert "estore a snapshot" not in text
    assert "suspect: etcd-quorum-lost" in junit.render(run, judged, tmp_path, Redactor())


def test_reanalysis_replaces_the_restore_advice_of_a_suspect_with_read_only_advice(tmp_path):
    slug = "etcd-quorum-lost"
    saved = Cause("EtcdMember nuc", slug, "It is down.", "Restore a snapshot.", suspect=True, slug=slug)
    run = Run("1", "c", "t", "", scenarios=(replace(red(UNSEEN), diagnosis=(saved,), causes=(slug,)),))
    (cause,) = reanalyze_causes(run, tmp_path).scenarios[0].diagnosis
    assert cause.remediation.startswith("On nuc, check that etcd is running")
    assert replace(cause, remediation=saved.remediation) == replace(saved, rule="EtcdQuorumLost")


def test_every_issue_that_can_be_a_suspect_has_a_read_only_inspection_step():
    issues = [
        issue
        for issue in link_issues_to_scenarios(map_causes_to_scenarios()).values()
        if issue.matches is not match_never and issue.object
    ]
    doubtful = [
        issue
        for issue in issues
        if issue.confirms is not confirm_always
        or any(_rank_pattern(pattern) >= BREADTH_CATEGORY for pattern in issue.about)
    ]
    assert len(doubtful) > 40
    assert [issue.slug for issue in doubtful if not issue.inspection] == []
    assert [issue.slug for issue in issues if CHANGES.search(issue.inspection)] == []


def test_the_evidence_of_a_fault_confirms_its_cause():
    for recording in RECORDINGS:
        issue = discover()[cause_of(recording)]
        assert all(map(issue.confirms, filter(issue.matches, evidence(recording)))), recording


def changed(recording, kind, **fields):
    """The evidence of a fault, with other values in one of its snapshots."""
    snapshots = evidence(recording)[0].snapshots
    return made([*(snapshots | {kind: replace(snapshots[kind], **fields)}).values()])


def test_an_unreachable_kubelet_port_does_not_confirm_a_dead_kubelet():
    issue = discover()["zombie-kubelet"]
    names = evidence("kubelet_undead")[0].snapshot(nodes.Observations).kubelets
    all_closed = changed(
        "kubelet_undead", nodes.Observations, programs=UNSEEN, kubelets=dict.fromkeys(names, Refused())
    )
    one_closed = changed("kubelet_undead", nodes.Observations, programs=UNSEEN)
    assert not issue.matches(all_closed)
    assert (issue.matches(one_closed), issue.confirms(one_closed)) == (True, False)


def test_a_down_etcd_member_is_only_a_suspect_without_its_service_status():
    issue, unasked = (
        discover()["etcd-member-down"],
        changed("etcd_member_stopped", nodes.Observations, programs=UNSEEN),
    )
    assert (issue.matches(unasked), issue.confirms(unasked)) == (True, False)


@pytest.mark.parametrize("slug", ["vps-proxy-down", "secondary-down"])
def test_a_vps_that_cannot_be_reached_does_not_prove_that_its_programs_are_stopped(slug):
    ports = dict.fromkeys((public_path.PROXY, public_path.NAME_SERVER), TimedOut(3.0))
    unreached = changed("vps_proxy_stopped", public_path.Observations, ports=ports)
    assert (discover()[slug].matches(unreached), discover()[slug].confirms(unreached)) == (True, False)


def test_a_cordoned_control_plane_node_is_not_a_confirmed_cause():
    found = evidence("node_cordoned")[0].snapshot(nodes.Observations).nodes
    cordoned = tuple(replace(node, schedulable="control-plane" not in node.roles) for node in found)
    assert not discover()["node-cordoned"].confirms(
        changed("node_cordoned", nodes.Observations, nodes=cordoned)
    )


@pytest.mark.parametrize(
    "mark", [{"roles": frozenset({"master"})}, {"taints": ("dedicated=master:NoSchedule",)}]
)
def test_a_cordoned_node_with_a_master_role_or_taint_is_not_a_confirmed_cause(mark):
    found = evidence("node_cordoned")[0].snapshot(nodes.Observations).nodes
    cordoned = tuple(node if node.schedulable else replace(node, **mark) for node in found)
    assert not discover()["node-cordoned"].confirms(
        changed("node_cordoned", nodes.Observations, nodes=cordoned)
    )


@pytest.mark.parametrize(("optional", "blamed"), [("worker1", False), ("worker0", True)])
def test_an_optional_node_is_not_blamed_for_being_powered_off(optional, *, blamed):
    off = changed("worker_powered_off", nodes.Observations, optional=frozenset({optional}))
    assert discover()["node-powered-off"].matches(off) is blamed


def test_optional_nodes_are_selected_by_the_inventory():
    items = [{"metadata": {"name": "laptop", "labels": {"roaming": "yes"}}}, {"metadata": {"name": "nuc"}}]
    context = SimpleNamespace(
        inventory=SimpleNamespace(cluster=SimpleNamespace(optional_nodes=("label:roaming",))),
        api=lambda: SimpleNamespace(list=lambda *_: items),
    )
    assert nodes.COLLECTORS["optional"](context) == {"laptop"}
