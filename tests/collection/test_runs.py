"""A run as a whole: what it builds, in which order scenarios take their turns, how it ends."""

import os
import re
import signal
import subprocess
import sys
from typing import Any

import pytest

from clusterspec.check.health.scenarios.definitions import SCENARIOS
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.reports.record import store
from tests.collection.conftest import FEATURE, INVENTORY, STEPS, Suite

HOT = 'assert kettle["degrees"] > 90'
WAIT = STEPS.replace(
    HOT, 'eventually(lambda: 20, lambda seen: seen > 90, expected="hot water", timeouts="slow")'
).replace("def hot(kettle)", "def hot(kettle, eventually)")
EXISTING = (
    INVENTORY.replace('provider = "lab"', 'provider = "existing"\nkubeconfig = "admin"').replace(
        'kind = "namespace"', 'kind = "local"'
    )
    + '\n[credentials.admin]\nenvironment = "KUBECONFIG"\n'
)


def profile(name: str, said: str) -> str:
    return FEATURE.replace("@conformance", f"@{name}").replace("It is hot", said)


def test_the_target_is_built_once_and_removed(suite: Suite) -> None:
    suite.add("water/kettle")
    suite.add("water/pot", profile("conformance", "It is warm"))
    result = suite.run("--html", "page.html", "--self-contained-html")
    assert suite.built == 1
    assert (suite.root / "destroyed").exists()
    assert [(each["layer"], each["unit"], each["outcome"]) for each in suite.record()["phases"]] == [
        ("00-persistent-auth", "keys", "ready"),
        ("01-infrastructure", "etcd", "ready"),
        ("02-services", "metallb", "ready"),
    ]
    assert "01-infrastructure/etcd" in result.stdout.str()
    assert "test_it_is_hot" in (suite.root / "page.html").read_text(), "pytest-html stays usable"
    assert not list(suite.root.glob("reports/out/runs/*/turns"))


def test_keep_option_does_not_destroy_the_target(suite: Suite) -> None:
    suite.add("water/kettle")
    assert suite.run("--keep", "--no-report").ret == 0
    assert suite.built == 1
    assert not (suite.root / "destroyed").exists()
    assert not (suite.root / "reports").exists(), "--no-report leaves nothing"


def test_last_failed_option_reruns_only_the_failed_scenario(suite: Suite) -> None:
    suite.add("water/kettle", steps=STEPS.replace("> 90", "> 900"))
    suite.add("water/pot", profile("conformance", "It is warm"))
    assert suite.run().ret == 1
    suite.run("--lf").assert_outcomes(failed=1)


def test_nothing_is_built_for_scenarios_that_do_not_use_the_target(suite: Suite) -> None:
    suite.add("water/kettle", steps=STEPS.replace("def kettle(target)", "def kettle()"))
    assert suite.run().ret == 0
    assert suite.built == 0


def test_ordinary_tests_build_and_record_nothing(suite: Suite) -> None:
    suite.add("water/kettle")
    suite.write("tests/test_sums.py", "def test_sum():\n    assert 1 + 1 == 2\n")
    suite.write("inventories/lab.toml", "nonsense")
    suite.run("tests").assert_outcomes(passed=1)
    assert not (suite.root / "reports").exists()


def test_a_broken_bootstrap_is_reported_once_and_nothing_is_run(suite: Suite) -> None:
    suite.add("water/kettle")
    suite.add("water/pot", profile("conformance", "It is warm"))
    result = suite.run("--trouble", "broken")
    assert result.ret == pytest.ExitCode.TESTS_FAILED
    assert suite.verdicts() == {"It is hot": "not-run", "It is warm": "not-run"}
    reasons = {each["reason"] for each in suite.record()["scenarios"]}
    assert reasons == {"unit 'etcd' (layer 01-infrastructure) did not become ready"}
    text = result.stdout.str()
    assert "? 2 scenarios\n  unit 'etcd'" in text.lower()
    assert "2 not-run" in result.stdout.lines[-1]
    assert "Traceback" not in text
    (log,) = suite.root.glob("reports/out/runs/*/evidence/provisioning/*")
    assert (log.name, log.read_text()) == ("etcd-current.log", "no leader, no cry")
    assert f"log: {log}" in text
    assert "passed" not in result.stdout.lines[-1]
    assert (suite.root / "destroyed").exists()
    assert [each["outcome"] for each in suite.record()["phases"]] == ["ready", "failed"]


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (("--inventory", "inventories/none.toml"), "no such file"),
        (("--target", "cloud"), "invalid choice: 'cloud'"),
        (("--fault", "gremlin"), "there is no fault 'gremlin'"),
        (("--trouble", "no-root"), "this is not root"),
    ],
    ids=["inventory", "target", "fault", "machine"],
)
def test_invalid_option_is_a_usage_error_before_anything_starts(
    suite: Suite, arguments: tuple[str, ...], said: str
) -> None:
    suite.add("water/kettle")
    result = suite.run(*arguments)
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    assert said in result.stderr.str()
    assert "Traceback" not in result.stderr.str() + result.stdout.str()
    assert suite.built == 0
    assert not list(store.iter_tested_runs(suite.root / "reports/out"))


REFUSING = """
from clusterspec.lab.faults import injection


def refuse(*_, **__):
    raise injection.CannotInject("the kettle is glued shut")


injection.inject_faults = refuse
"""


@pytest.mark.parametrize("workers", ["0", "2"])
def test_a_run_whose_fault_cannot_be_injected_records_why(suite: Suite, workers: str) -> None:
    suite.add("water/kettle")
    suite.write("refusing.py", REFUSING)
    result = suite.run_alone("-p", "refusing", "-n", workers, "--fault", "vault_sealed")
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    (details,) = suite.root.glob("reports/out/runs/*/progress.log")
    assert "the run ends early: --fault: the kettle is glued shut" in details.read_text()
    assert "the kettle is glued shut" in str(suite.results())


def test_an_existing_cluster_is_neither_built_nor_destroyed(suite: Suite) -> None:
    suite.add("water/kettle")
    suite.write("inventories/lab.toml", EXISTING)
    assert suite.run().ret == 0
    assert suite.built == 0
    assert not (suite.root / "destroyed").exists()


def test_an_unreachable_existing_cluster_fails_the_run_and_runs_no_scenario(suite: Suite) -> None:
    suite.add("water/kettle")
    suite.write("inventories/lab.toml", EXISTING)
    assert suite.run("--trouble", "unreachable").ret == pytest.ExitCode.TESTS_FAILED
    assert suite.verdicts() == {"It is hot": "not-run"}


def test_a_worker_still_attaches_if_the_cluster_is_lost_after_the_run_began(suite: Suite) -> None:
    suite.add("water/kettle")
    suite.write("inventories/lab.toml", EXISTING)
    suite.run_alone("--trouble", "lost", "-n", "2")
    assert suite.verdicts() == {"It is hot": "pass"}


def test_an_existing_cluster_is_not_disrupted_without_confirmation(suite: Suite) -> None:
    suite.add("water/kettle", profile("disruptive", "It is cooled"))
    suite.write("inventories/lab.toml", EXISTING)
    result = suite.run()
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    assert "--confirm-target=fake" in result.stderr.str()


@pytest.mark.parametrize(
    ("name", "harmless"), [("disruptive", "-m conformance"), ("bootstrap", "--target=throwaway")]
)
def test_a_refused_run_suggests_the_harmless_option_first_and_replaces_the_last_report(
    suite: Suite, name: str, harmless: str
) -> None:
    suite.add("water/kettle", profile(name, "It is cooled"))
    suite.write("inventories/lab.toml", EXISTING)
    suite.write("reports/out/index.html", "the last report")
    result = suite.run()
    result.stderr.fnmatch_lines([f"  to do: *{harmless}*", "  or: *--confirm-target=fake"], consecutive=True)
    assert "--confirm-target=fake" in (suite.root / "reports/out/index.html").read_text()
    assert (suite.results()["verdict"], suite.results()["scenarios"]) == ("unknown", [])
    assert " left" not in result.stdout.str()


def test_an_unsupported_bootstrap_names_the_throwaway_target(suite: Suite) -> None:
    suite.add("water/kettle", profile("bootstrap @requires:power", "It is built"))
    suite.write("inventories/lab.toml", EXISTING)
    assert "--target=throwaway" in suite.run("-m", "bootstrap").stdout.str()


def test_an_error_on_this_machine_gets_no_cause_and_no_evidence(suite: Suite) -> None:
    suite.add("water/kettle", steps=STEPS.replace(HOT, 'assert open("missing.txt")'))
    suite.run()
    (scenario,) = suite.record()["scenarios"]
    assert (scenario["verdict"], scenario["has_local_error"]) == ("unknown", True)
    assert not scenario.get("diagnosis")
    assert not scenario.get("attachments")


def test_bootstrap_scenarios_run_first_and_disruptive_scenarios_last(suite: Suite) -> None:
    suite.add("a/last", profile("disruptive", "C"))
    suite.add("b/middle", profile("planned", "B"))
    suite.add("c/first", profile("bootstrap", "A"))
    result = suite.run("-v")
    lines = [line.split("::")[1].split()[0] for line in result.stdout.lines if line.startswith("steps/")]
    assert lines == ["test_a", "test_b", "test_c"]


def test_bootstrap_runs_fixture_provides_the_recorded_bootstraps_to_steps(suite: Suite) -> None:
    steps = STEPS.replace("def hot(kettle)", "def hot(bootstrap_runs, provider, target)").replace(
        HOT,
        "provider.destroy(); again = provider.build()\n"
        "    assert [(run.from_nothing, run.planned, len(run.phases)) for run in bootstrap_runs] == "
        '[(True, ("keys", "etcd", "metallb"), 3)]',
    )
    suite.add("water/kettle", profile("bootstrap", "It is new"), steps)
    suite.add("water/pot")
    result = suite.run()
    assert result.ret == 0, result.stdout.str()
    assert [each["build"] for each in suite.record()["phases"]] == ["bootstrap 1"] * 3 + ["bootstrap 2"] * 3
    assert suite.built == 2


def test_progress_of_a_long_wait_goes_to_the_details_file_only(suite: Suite) -> None:
    suite.add("water/kettle", steps=WAIT)
    line = "s of 2 s, It is hot: hot water; now: 20"
    result = suite.run()
    assert line not in result.stdout.str()
    assert line in (suite.root / result.stdout.lines[-1].split("details: ")[1].split()[0]).read_text()


def test_scenarios_that_wait_for_a_zone_refresh_are_announced_and_can_be_omitted(suite: Suite) -> None:
    fixture = "import pytest\n\n@pytest.fixture\ndef within_refresh():\n    return 1\n\n"
    suite.add("water/kettle")
    steps = f"{fixture}{STEPS}".replace("def hot(kettle)", "def hot(kettle, within_refresh)")
    suite.add("water/pot", profile("conformance", "It is warm"), steps)
    result = suite.run("--no-report")
    said = "1 scenario may wait 10.0 s or more for a refresh of the zone; `clusterspec run --without-refresh` omits it"
    assert said in result.stdout.str()
    result = suite.run("--without-refresh")
    assert said not in result.stdout.str()
    assert suite.verdicts() == {"It is hot": "pass"}
    assert "outside the selection (--without-refresh)" in result.stdout.str()


def test_parallel_run_keeps_the_phase_order_and_records_the_same_results(suite: Suite) -> None:
    stamp = 'def kettle(target, request):\n    open("order", "a").write(request.node.name + "\\n")'
    steps = STEPS.replace("def kettle(target):", stamp)
    suite.add("a/last", profile("disruptive", "C"), steps)
    suite.add("b/slow", profile("conformance", "B"), WAIT)
    for number in range(3):
        suite.add(
            f"b/quick{number}", profile("conformance", f"B{number}"), steps.replace("90", f"{99 + number}")
        )
    suite.add("c/first", profile("bootstrap", "A"), steps)
    result = suite.run_alone("-n", "2", "-v")
    spread = suite.record()
    order = (suite.root / "order").read_text().split()
    assert result.ret == pytest.ExitCode.TESTS_FAILED
    assert (order[0], order[-1], len(order)) == ("test_a", "test_c", 5)
    assert suite.built == 1
    assert {each["worker"] for each in spread["scenarios"]} == {"gw0", "gw1"}
    assert "s of 2 s, B: hot water; now: 20" in result.stdout.str(), "progress from a worker"
    for file in suite.root.glob("reports/out/runs/*/run.json"):
        file.rename(suite.root / "spread.json")
    suite.run()
    assert essence(suite.record()) == essence(spread)


def test_snapshot_scenarios_run_consecutively_on_one_worker(suite: Suite) -> None:
    judging = [SCENARIOS[check].id for check in ("workloads", "services", "nodes")]
    for number, name in enumerate((judging[0], "tea", "soup", judging[1], "eggs", "rice", judging[2])):
        feature = profile("conformance", name).replace("  Scenario:", f"  @id:{name}\n  Scenario:")
        suite.add(f"water/pot{number}", feature, STEPS.replace("90", f"{80 + number}"))
    alone = suite.run_alone("-v")
    first = re.findall(r"::test_(\w+)", alone.stdout.str())[:3]
    assert set(first) == {name.replace("-", "") for name in judging}
    for file in suite.root.glob("reports/out/runs/*/run.json"):
        file.unlink()
    suite.run_alone("-n", "2")
    workers = {each["id"]: each["worker"] for each in suite.record()["scenarios"]}
    assert (len({workers[name] for name in judging}), len(set(workers.values()))) == (1, 2)


def test_the_record_has_the_permissions_that_each_scenario_needed(suite: Suite) -> None:
    """Also with workers, and without those of what happened between two scenarios."""
    record_permissions = "from clusterspec.probes.cluster.rights import Right, record_permissions\n" + STEPS
    for name in ("pods", "nodes"):
        steps = record_permissions.replace(
            "return {", f'record_permissions(Right("list", "{name}"))\n    return {{'
        )
        suite.add(f"water/{name}", profile("conformance", name), steps)
    suite.add("water/red", profile("conformance", "red"), STEPS.replace("> 90", "> 900"))
    for arguments in ((), ("-n", "2")):
        suite.run_alone(*arguments)
        found = {each["name"]: each["rights"] for each in suite.record()["scenarios"]}
        assert found == {"pods": ["list pods"], "nodes": ["list nodes"], "red": []}
        for file in suite.root.glob("reports/out/runs/*/run.json"):
            file.unlink()


def essence(record: dict[str, Any]) -> list[Any]:
    """What must not depend on how the work was spread."""
    return sorted(
        (
            each["id"],
            each["verdict"],
            each["reason"],
            each["tags"],
            [(step["text"], step["verdict"], step["error"].split("looks")[0][:40]) for step in each["steps"]],
            [kept["name"] for kept in each["attachments"]],
        )
        for each in record["scenarios"]
    )


def test_the_scenario_of_a_dead_worker_is_unknown_and_blocks_no_other(suite: Suite) -> None:
    suite.add(
        "a/first", profile("bootstrap", "A"), STEPS.replace(HOT, "import os; os._exit(9); assert kettle")
    )
    suite.add("b/second", profile("bootstrap", "B"))
    suite.add("c/last", profile("disruptive", "C"))
    result = suite.run_alone("-n", "2")
    assert result.ret == pytest.ExitCode.TESTS_FAILED
    verdicts = suite.verdicts()
    assert verdicts["A"] == "unknown"
    assert set(verdicts.values()) <= {"unknown", "pass", "not-run"}
    assert not suite.record()["interrupted"]


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM], ids=["Ctrl-C", "SIGTERM"])
def test_an_interrupt_keeps_the_verdicts_and_destroys_the_target(suite: Suite, number: int) -> None:
    suite.add("a/kettle", FEATURE)
    suite.add("b/slow", profile("conformance", "It takes long"), STEPS.replace(HOT, "input(); assert kettle"))
    suite.add("c/pot", profile("conformance", "It is warm"))
    process = subprocess.Popen(
        [sys.executable, "-m", "pytest", "-s"],
        cwd=suite.root,
        env=os.environ | suite.environment,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        start_new_session=True,
    )
    eventually(
        lambda: running(suite),
        lambda names: names == ["It takes long"],
        expected="the second scenario runs",
        timeouts=Timeouts(within=60.0, every=0.1),
    )
    os.kill(process.pid, number)
    output, _ = process.communicate(timeout=60)
    assert process.returncode == pytest.ExitCode.INTERRUPTED, output
    assert suite.verdicts() == {"It is hot": "pass", "It takes long": "unknown", "It is warm": "not-run"}
    assert (suite.root / "destroyed").exists()
    assert suite.results()["verdict"] != "pass"
    assert f"interrupted by {suite.record()['interrupted']}, 1 passed" in output.splitlines()[-1]
    assert "KeyboardInterrupt" not in output


def running(suite: Suite) -> list[str]:
    """The scenarios that have begun and not ended, by the record of a run that is going on."""
    if not list(suite.root.glob("reports/out/runs/*/run.json")):
        return []
    return [each["name"] for each in suite.record()["scenarios"] if each["verdict"] == "unknown"]
