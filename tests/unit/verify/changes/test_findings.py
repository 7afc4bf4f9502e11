"""The gate, comparisons and the history go by findings: a red scenario does not hide a further one."""

import sqlite3
from contextlib import nullcontext
from dataclasses import replace
from types import SimpleNamespace

import pytest

from clusterspec.cli.workflows import saved_runs
from clusterspec.nightly import gate
from clusterspec.nightly.judged_run import evaluate_saved_run
from clusterspec.nightly.outcome import Outcome
from clusterspec.reports.record import history
from clusterspec.reports.record.model import Cause, Run, Scenario, Step, Verdict
from clusterspec.reports.record.recorder import Recorder
from clusterspec.reports.text import terminal
from tests.unit.reports.made import earlier, pins, run, scenario

WIKI, SHOP = (Cause(f"Deployment {name}/web", "CrashLoopBackOff") for name in ("wiki", "shop"))


def as_run(past):
    """Expand a run summary into the minimal `Run` that the upgrade gate can evaluate."""
    scenarios = (
        Scenario(
            scenario,
            "",
            past.names[scenario],
            verdict,
            reason=verdict.value,
            tags=("planned",) if verdict.value == "planned" else (),
            steps=(Step(keyword="Then", text=past.names[scenario], verdict=verdict),),
            diagnosis=tuple(
                Cause(finding.object, finding.reason)
                for finding in past.findings
                if scenario in finding.scenarios
            ),
        )
        for scenario, verdict in past.verdicts.items()
    )
    return Run(
        past.id, past.cluster, past.target, past.started, finished=past.started, scenarios=(*scenarios,)
    )


def crashing(*causes, verdict=Verdict.FAIL, day=1):
    workloads = scenario("workloads", verdict, diagnosis=causes)
    return run(scenario("nodes"), workloads, id=f"2030010{day}T000000Z-0000")


@pytest.mark.parametrize(
    ("before", "after", "outcome", "words"),
    [
        (
            crashing(WIKI),
            crashing(WIKI, SHOP),
            Outcome.RED,
            "it introduced Deployment shop/web: CrashLoopBackOff",
        ),
        (crashing(WIKI), crashing(replace(WIKI, reason="OOMKilled")), Outcome.RED, "wiki/web: OOMKilled"),
        (
            crashing(WIKI),
            crashing(replace(WIKI, message="again")),
            Outcome.GREEN,
            "still there: Deployment wiki/web",
        ),
        (crashing(), crashing(), Outcome.GREEN, "without a cause that could be compared: “workloads”"),
        (crashing(WIKI, SHOP), crashing(WIKI), Outcome.GREEN, "resolved: Deployment shop/web"),
        (crashing(WIKI), crashing(WIKI, replace(SHOP, accepted="until May")), Outcome.GREEN, "may stay"),
        (crashing(WIKI), crashing(WIKI, replace(SHOP, suspect=True)), Outcome.GREEN, "may stay"),
        (
            crashing(WIKI),
            crashing(verdict=Verdict.UNKNOWN),
            Outcome.UNKNOWN,
            "nothing is known about “workloads”",
        ),
        (
            crashing(verdict=Verdict.UNKNOWN),
            crashing(SHOP),
            Outcome.UNKNOWN,
            "not known whether the upgrade introduced",
        ),
        (
            crashing(Cause("Pod clusterspec-0a1b2c3d-a/x", "Evicted")),
            crashing(Cause("Pod clusterspec-9f8e7d6c-b/x", "Evicted")),
            Outcome.GREEN,
            "still there",
        ),
    ],
)
def test_upgrade_gate_is_red_only_for_a_new_finding(before, after, outcome, words):
    found, said = gate.evaluate_upgrade(before, after)
    assert (found, words in said) == (outcome, True), said
    assert gate.evaluate_upgrade(as_run(earlier(before)), as_run(earlier(after)))[0] is outcome


def test_upgrade_gate_is_red_if_an_old_finding_breaks_a_passing_scenario():
    old = scenario("workloads", Verdict.FAIL, diagnosis=(WIKI,))
    then, now = run(old, scenario("login")), run(old, scenario("login", Verdict.FAIL, diagnosis=(WIKI,)))
    assert gate.evaluate_upgrade(then, now) == (
        Outcome.RED,
        "undo the upgrade: it broke “login” (CrashLoopBackOff)",
    )


def test_upgrade_gate_does_not_compare_objects_that_a_step_only_blames():
    blamed = replace(WIKI, blamed=True)
    assert gate.evaluate_upgrade(crashing(), crashing(blamed))[0] is Outcome.GREEN
    assert gate.evaluate_upgrade(crashing(blamed), crashing(SHOP))[0] is Outcome.UNKNOWN


def test_already_outdated_pins_do_not_block_an_upgrade():
    pinned = pins(scenario("nodes"), scenario("removed"))
    assert (
        gate.evaluate_upgrade(run(scenario("nodes"), pins=pinned), run(scenario("nodes"), pins=pinned))[0]
        is Outcome.GREEN
    )


def test_upgrade_gate_compares_the_after_run_with_the_saved_before_run(tmp_path, monkeypatch, capsys):
    runs = iter((crashing(WIKI), crashing(WIKI, SHOP, day=2)))

    def specification(*_, **__):
        Recorder(tmp_path).whole_run(record := next(runs))
        return evaluate_saved_run(record, [], "")

    monkeypatch.setattr(gate, "run_specification", specification)
    inventory = SimpleNamespace(cluster=SimpleNamespace(name="home"), nightly=SimpleNamespace(deadline=60))
    order = SimpleNamespace(
        schedule="",
        inventory=inventory,
        file=tmp_path / "inventory.toml",
        out=tmp_path,
        memory=tmp_path / "night.json",
        hold_lock=nullcontext,
        preflight=tuple,
        shard=None,
    )
    statuses = [gate.run(order, step).status for step in ("after", "before")]
    assert [*statuses, gate.run(order, "after").status] == [2, 0, 1]
    assert capsys.readouterr().out.splitlines() == [
        "home: there is no run from before the upgrade: begin with --gate=before",
        "home: upgrade: 1 scenario that pass now must pass afterwards",
        "home: undo the upgrade: it introduced Deployment shop/web: CrashLoopBackOff",
    ]


def test_runs_of_a_cluster_that_was_never_green_are_compared_by_their_findings(tmp_path):
    blog = replace(WIKI, object="Deployment blog/web")
    for record in (crashing(WIKI, blog), crashing(WIKI, SHOP, day=2)):
        Recorder(tmp_path).whole_run(record)
    then, now = saved_runs.select_runs(tmp_path, None, None, None)
    assert terminal.format_comparison(then, now, {}).split("\n\n")[1:] == [
        "New findings\n  Deployment shop/web: CrashLoopBackOff",
        "Resolved findings\n  Deployment blog/web: CrashLoopBackOff",
        "Still there\n  Deployment wiki/web: CrashLoopBackOff",
    ]
    new = history.load_results(tmp_path / "runs" / now.id)["changes"]["findings"]["new"]
    assert new == saved_runs.diff_runs(then, now)["findings"]["new"]
    assert [finding["object"] for finding in new] == [SHOP.object]
    story = terminal.explain_scenario(*saved_runs.load_scenario_history(tmp_path, None, "workloads"), {})
    assert "wiki/web: CrashLoopBackOff: 2 runs" in story
    assert "shop/web: CrashLoopBackOff: 1 run," in story


def test_version_2_history_index_is_rebuilt_with_findings(tmp_path):
    Recorder(tmp_path).whole_run(crashing(WIKI))
    index = sqlite3.connect(tmp_path / history.FILE)
    index.executescript("alter table runs drop column failures; pragma user_version = 2")
    index.close()
    (past,) = history.list_runs(tmp_path)
    assert [str(finding) for finding in past.findings] == ["Deployment wiki/web: CrashLoopBackOff"]
