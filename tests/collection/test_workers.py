"""Workers are forks of one that has collected, and get a scenario only when it can start."""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from clusterspec.probes.waiting import Timeouts, eventually
from tests.collection.conftest import INVENTORY, Suite
from tests.unit.probes.servers import Authority

STEPS = """\
import os
from pathlib import Path

import pytest
from pytest_bdd import parsers, scenarios, then, when

scenarios("water/kettle.feature")

with Path("imported").open("a") as file:
    print(os.getpid(), file=file)


@pytest.fixture(scope="session")
def stove():
    yield
    Path(f"off-{os.getpid()}").touch()
    if Path("stuck").exists():
        raise OSError("the knob is stuck")


@when(parsers.parse("{name} is here"))
def here(name, tmp_path, worker_id, stove, capfd):
    os.write(1, name.encode())
    assert capfd.readouterr().out == name
    os.write(1, f"I am {name}".encode())
    assert worker_id == os.environ["PYTEST_XDIST_WORKER"]
    Path(f"{name}.new").write_text(f"{os.getpid()} {worker_id} {tmp_path.parent}")
    Path(f"{name}.new").rename(name)


@then(parsers.parse("{name} comes"))
def comes(name, eventually):
    assert eventually(Path(name).exists, bool, expected="the other", timeouts="workload")


@then(parsers.parse("{name} has not come"))
def has_not_come(name):
    assert not Path(name).exists()
"""
SOON = Timeouts(within=60.0, every=0.05)


def add(suite: Suite, *scenarios: tuple[str, str, str]) -> None:
    """Each scenario by its tags, its name, and what then holds."""
    parts = [
        f"\n  {tags}\n  Scenario: {name}\n    When {name} is here\n    Then {then}\n"
        for tags, name, then in scenarios
    ]
    suite.add("water/kettle", f"Feature: They meet\n{''.join(parts)}", STEPS)


def ring(suite: Suite, names: str) -> None:
    """Scenarios of which each waits for the next."""
    pairs = zip(names, names[1:] + names[0], strict=True)
    add(suite, *(("@conformance", name, f"{other} comes") for name, other in pairs))


def lines(file: Path) -> list[str]:
    return file.read_text().splitlines()


def test_only_one_worker_collects_and_each_worker_has_its_own_name_folder_and_output(suite: Suite) -> None:
    ring(suite, "abc")
    result = suite.run_alone("-n", "3", "-rP")
    assert result.ret == 0
    assert len(lines(suite.root / "imported")) == 1
    processes, names, folders = zip(
        *((suite.root / each).read_text().split(" ", 2) for each in "abc"), strict=True
    )
    assert len(set(processes)) == len(set(folders)) == 3
    assert (
        sorted(names)
        == sorted(each["worker"] for each in suite.record()["scenarios"])
        == ["gw0", "gw1", "gw2"]
    )
    assert sorted(each for each in result.outlines if "I am" in each) == ["I am a", "I am b", "I am c"]
    assert sorted(each.name for each in suite.root.glob("off-*")) == sorted(f"off-{pid}" for pid in processes)


def test_a_conftest_is_executed_once(suite: Suite) -> None:
    ring(suite, "ab")
    with (suite.root / "conftest.py").open("a") as file:
        file.write("import os\nassert 'ONCE' not in os.environ\nos.environ['ONCE'] = ''\n")
    assert suite.run_alone("-n", "2").ret == 0


def test_startup_error_of_the_first_worker_is_reported_without_hanging(
    suite: Suite, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("PYTEST_XDIST_WORKER", raising=False)  # this test may itself run in gw0
    add(suite, ("@conformance", "a", "a comes"))
    suite.write(
        "steps/conftest.py",
        """
        import os
        def pytest_addoption():
            assert os.environ.get("PYTEST_XDIST_WORKER") != "gw0", "the first is broken"
        """,
    )
    assert "the first is broken" in suite.run_alone("-n", "2").stdout.str()


def test_without_forks_each_worker_collects(suite: Suite) -> None:
    ring(suite, "ab")
    assert suite.run_alone("-n", "2", "--no-forks").ret == 0
    assert len(lines(suite.root / "imported")) == 2


def test_no_scenario_is_queued_behind_a_waiting_scenario(suite: Suite) -> None:
    add(
        suite, ("@conformance", "a", "e comes"), *(("@conformance", name, f"{name} comes") for name in "bcde")
    )
    assert suite.run_alone("-n", "2").ret == 0
    workers = [each["worker"] for each in sorted(suite.record()["scenarios"], key=lambda each: each["name"])]
    assert workers[0] not in workers[1:]


def test_smoke_scenarios_run_before_longer_scenarios(suite: Suite) -> None:
    add(suite, ("@conformance", "a", "b comes"), ("@conformance @smoke", "b", "a has not come"))
    suite.write("cache/clusterspec/durations/fake.json", json.dumps({"water-kettle-3": 600.0}))
    assert suite.run_alone("-n", "1").ret == 0


def test_only_read_only_scenarios_run_during_the_second_bootstrap(suite: Suite) -> None:
    add(
        suite,
        ("@bootstrap @requires:second-bootstrap", "second", "reader comes\n    And writer has not come"),
        ("@bootstrap", "first", "second has not come\n    And reader has not come"),
        ("@conformance", "writer", "second comes"),
        ("@conformance @readonly", "reader", "first comes"),
    )
    suite.write(
        "steps/conftest.py",
        """
        from tests.collection.fake_target import FakeProvider
        FakeProvider.capabilities = frozenset({"rebuild", "second-bootstrap"})
        """,
    )
    assert suite.run_alone("-n", "4").ret == 0
    assert set(suite.verdicts().values()) == {"pass"}


def test_failed_cleanup_of_a_session_fixture_fails_the_run(suite: Suite) -> None:
    ring(suite, "ab")
    suite.write("stuck", "")
    result = suite.run_alone("-n", "2")
    assert result.ret != 0
    assert "a fixture of the session was not cleaned up: OSError: the knob is stuck" in result.stdout.str()


def test_an_unknown_scenario_name_is_a_usage_error_without_a_traceback(suite: Suite) -> None:
    ring(suite, "ab")
    result = suite.run_alone("-n", "8", "--scenario", "kettel")
    assert (result.ret, suite.built) == (pytest.ExitCode.USAGE_ERROR, 0)
    assert result.stderr.str().startswith("ERROR: no scenario, feature or category is called kettel")
    assert "Traceback" not in result.stdout.str() + result.stderr.str()


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM], ids=["killed", "terminated"])
def test_no_worker_outlives_the_main_process(suite: Suite, number: signal.Signals) -> None:
    add(suite, *(("@conformance", name, "nobody comes") for name in "abc"))
    command = [sys.executable, "-m", "pytest", "-n", "3"]
    with subprocess.Popen(command, cwd=suite.root, env=os.environ | suite.environment) as owner:
        try:
            files = [suite.root / name for name in "abc"]
            eventually(lambda: all(map(Path.exists, files)), bool, expected="all have begun", timeouts=SOON)
        finally:
            owner.send_signal(number)
    workers = [Path("/proc", each.read_text().split()[0], "cwd") for each in files]
    eventually(lambda: any(map(Path.exists, workers)), False.__eq__, expected="all have ended", timeouts=SOON)


CA_STEPS = """
from clusterspec.probes.pki import authorities


@then("the CA outlives another worker")
def read_bundle(eventually):
    assert eventually(lambda: list(Path().glob("exited-*")), bool, expected="an exit", timeouts="workload")
    assert Path("inventories/private.pem").read_text() in authorities.trusted_ca_file().read_text()
    Path("bundle").write_text(str(authorities.trusted_ca_file()))


@pytest.fixture(autouse=True)
def mark_exit(pytestconfig, worker_id):
    # Cleanups run in reverse, so the mark must be at the bottom of the stack.
    pytestconfig._cleanup_stack._exit_callbacks.appendleft((True, lambda *_: Path(f"exited-{worker_id}").touch()))
"""


def test_the_ca_bundle_lasts_until_the_run_ends(suite: Suite) -> None:
    Authority.made(suite.root / "inventories", "private")
    suite.write("inventories/lab.toml", INVENTORY.replace("[cluster]", '[cluster]\nca_file = "private.pem"'))
    add(suite, ("@conformance", "a", "b comes"), ("@conformance", "b", "the CA outlives another worker"))
    suite.write("steps/water/kettle.py", STEPS + CA_STEPS)
    assert suite.run_alone("-n", "2").ret == 0
    assert not Path((suite.root / "bundle").read_text()).exists()
