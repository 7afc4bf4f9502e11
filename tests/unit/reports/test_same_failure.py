"""One failure is one problem, and what only looks like it stays apart."""

from dataclasses import replace

import pytest

from clusterspec.check.diagnosis import facts
from clusterspec.check.diagnosis.causes import RootCauseMatcher
from clusterspec.check.tracing.arbitration import assign_causes
from clusterspec.probes.gitops.ownership import Holdings
from clusterspec.probes.outcomes import Refused, Untrusted
from clusterspec.reports.evaluation.digest import build_digest
from clusterspec.reports.evaluation.findings import compare_findings
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record.model import Cause, Observation, Run, Scenario, Step, Verdict
from tests.unit.check.diagnosis.by_hand_gitops import ISSUED

CHAT, WIKI = "chat.example.org", "wiki.example.org"
CUT = Cause(f"Host {CHAT}", "ServedCertificateInvalid", "no issuer", affects=(CHAT,), symptom="tls")
ERROR = Cause(f"Host {CHAT}", "ErrorAnswer", suspect=True, affects=(CHAT,), symptom="tls")
EDITED = Cause("Secret chat/tls", "edited", "It was edited.", slug="edited", hosts=(CHAT,), symptom="tls")
BLAMED = Cause("Application chat", "LoginFails", blamed=True)
NOT_TRUSTED = Untrusted("no issuer")


def red(name, *causes, seen=None, what=f"the login at {CHAT}", blamed=None):
    observations = (Observation(what, "", fact=facts.encode(seen)),)
    step = Step("Then", "it works", Verdict.FAIL, error="no", observations=observations, blamed=blamed)
    return assign_causes(
        Scenario(name, "Mine", name, Verdict.FAIL, steps=(step,), diagnosis=causes), RootCauseMatcher({})
    )


def problems(*scenarios, **more):
    run = Run("1", "c", "t", "", scenarios=scenarios, **more)
    return build_digest(run, evaluate_run(run)).problems


def test_failures_from_a_missing_intermediate_certificate_are_merged_into_one_problem():
    (problem,) = problems(
        red("pages", ERROR, blamed=replace(BLAMED, reason="PageFails")),
        red("room", seen=NOT_TRUSTED),
        red("login", seen=NOT_TRUSTED, blamed=BLAMED),
        red("no-edit-beside-git", seen=Holdings(900, (ISSUED,))),
        red("certificates", CUT),
    )
    assert problem.cause.reason == CUT.reason
    assert (
        problem.cause.change
        == "Secret chat/tls: EditedByHand: The Secret of a Certificate was edited by hand."
    )
    assert sorted(problem.scenarios) == ["certificates", "login", "no-edit-beside-git", "pages", "room"]
    assert [result.scenario.id for result in problem.root.shown] == ["certificates"]


@pytest.mark.parametrize(
    "other",
    [
        pytest.param(red("other", replace(ERROR, symptom="http")), id="an error page of that host"),
        pytest.param(red("other", replace(ERROR, object=f"Host {WIKI}", affects=(WIKI,))), id="another host"),
        pytest.param(red("other", replace(EDITED, hosts=(WIKI,))), id="the Secret of another host"),
        pytest.param(red("other", seen=Refused()), id="a closed port of that host"),
        pytest.param(red("other", seen=NOT_TRUSTED, what=WIKI), id="a step at another host"),
        pytest.param(red("other", seen=NOT_TRUSTED, what=f"{CHAT}, {WIKI}"), id="a step at both"),
        pytest.param(red("other", seen=NOT_TRUSTED, what="the login"), id="a step without a host"),
    ],
)
def test_a_broken_certificate_is_not_merged_with_unrelated_failures(other):
    assert len(problems(red("certificates", CUT), other)) == 2


@pytest.mark.parametrize("fault", [replace(CUT, suspect=True), replace(CUT, affects=())])
def test_an_unconfirmed_certificate_fault_is_not_merged_with_other_failures(fault):
    assert len(problems(red("certificates", fault), red("room", seen=NOT_TRUSTED))) == 2


def test_the_cause_of_an_invalid_certificate_takes_precedence_over_the_symptom():
    lost = Cause("Issuer chat/ca", "NotFound", affects=(CHAT,), symptom="tls")
    (problem,) = problems(red("certificates", CUT), red("again", CUT), red("issuers", lost))
    assert (problem.cause.object, len(problem.scenarios)) == (lost.object, 3)


@pytest.mark.parametrize(
    "known", [{"nodes": tuple("abc")}, {"settings": {f"nodes.{n}.name": n for n in "abc"}}]
)
@pytest.mark.parametrize(
    ("reasons", "count"), [(["Full"] * 3, 1), (["Full"] * 2, 1), (["Full", "Full", "Slow"], 2)]
)
def test_failures_on_several_nodes_are_merged_only_if_they_are_the_same(known, reasons, count):
    rows = [
        red(name, Cause(f"Node {name}", why, "no room")) for name, why in zip("abc", reasons, strict=False)
    ]
    found = problems(*rows, **known)
    assert len(found) == count
    assert found[0].cause.message.startswith("all 3 nodes") is (reasons == ["Full"] * 3)
    assert sum(len(problem.scenarios) for problem in found) == len(rows)


@pytest.mark.parametrize(("former", "is_the_same"), [("NoRoute", True), ("NoConnection", False)])
def test_a_finding_whose_reason_was_renamed_is_neither_new_nor_fixed(former, is_the_same):
    compared = compare_findings([Cause("Tunnel vps", former)], [Cause("Tunnel vps", "TunnelBroken")])
    assert len(compared.still_there) == is_the_same
    assert len(compared.new) == len(compared.mended) == (not is_the_same)


@pytest.mark.parametrize(
    ("reason", "other_message", "count"),
    [
        ("SyncFailed", "cannot read b at 10:00:07: store is sealed", 1),
        ("SyncFailed", "cannot read b at 10:00:07: no such key", 2),
        ("CrashLoopBackOff", "cannot read b at 10:00:07: store is sealed", 2),
    ],
)
def test_causes_are_merged_if_they_differ_only_in_their_object(reason, other_message, count):
    first = Cause("Thing shop/a", reason, "cannot read a at 10:00:01: store is sealed")
    found = problems(red("things", first, Cause("Thing blog/b", reason, other_message)))
    assert len(found) == count
    assert ("note: Same for 1 more: Thing blog/b" in found[0].cause.evidence) == (count == 1)


@pytest.mark.parametrize(("missing", "count"), [("Issuer shop/ca", 1), ("Issuer blog/ca", 2)])
def test_a_cause_that_names_a_missing_object_is_merged_with_it(missing, count):
    user = Cause("Certificate shop/web", "IssuerMissing", "Issuer ca does not exist")
    assert len(problems(red("issuers", Cause(missing, "NotFound", "gone")), red("users", user))) == count
