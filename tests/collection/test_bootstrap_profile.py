"""What `-m bootstrap` selects, and what runs after a rebuild has failed."""

import pytest

from tests.collection.conftest import STEPS, checkout
from tests.collection.test_runs import EXISTING, HOT, profile

REBUILD = STEPS.replace("def hot(kettle)", "def hot(provider, target, monkeypatch)").replace(
    HOT, "provider.destroy()\n    BEFORE_BUILD\n    assert provider.build()"
)
BREAK = 'monkeypatch.setattr(provider._config.option, "trouble", "broken")'


@pytest.fixture(autouse=True)
def platform(suite):
    suite.add("a/accepted", profile("conformance @acceptance", "Accepted"))
    suite.add("a/daily", profile("conformance", "Daily"))
    suite.add("b/rebuild", profile("bootstrap @destroys", "Rebuilt"), REBUILD.replace("BEFORE_BUILD", "pass"))
    suite.add("c/kind", profile("bootstrap @requires:throwaway", "Thrown away"))


@pytest.mark.parametrize(
    ("expression", "names"),
    [
        ("bootstrap", {"Rebuilt", "Accepted"}),
        ("bootstrap and not destroys", {"Accepted"}),
        ("bootstrap and not acceptance", {"Rebuilt"}),
        ("not bootstrap", {"Accepted", "Daily"}),
        ("", {"Rebuilt", "Accepted", "Daily"}),
    ],
)
def test_acceptance_scenarios_join_the_bootstrap_profile(suite, expression, names):
    assert suite.run("-m", expression).ret == pytest.ExitCode.OK
    assert suite.verdicts() == dict.fromkeys(names, "pass")


def test_a_kept_lab_is_replaced_before_it_is_accepted(suite):
    suite.run("-m", "conformance", "--keep")
    assert "using the running lab" in suite.run("-m", "acceptance", "--keep").stdout.str()
    assert "building the lab" in suite.run("-m", "bootstrap", "-k", "accepted").stdout.str()


def test_a_cluster_that_is_not_rebuilt_is_not_accepted(suite):
    suite.write("inventories/lab.toml", EXISTING)
    result = suite.run("-m", "bootstrap", "--collect-only", "-q")
    assert [line.rpartition("::")[2] for line in result.stdout.lines if "::" in line] == ["test_rebuilt"]


def test_a_scenario_for_another_target_is_neither_missing_nor_left_out(suite):
    assert suite.run("--pin").ret == pytest.ExitCode.OK
    assert suite.run().ret == pytest.ExitCode.OK
    record = suite.record()
    assert [key for key in ("left_out", "unselected", "vanished") if record.get(key)] == []


def test_a_requested_scenario_for_another_target_explains_itself(suite):
    suite.run("--scenario=c/kind")
    assert suite.verdicts() == {"Thrown away": "unsupported"}


@pytest.mark.parametrize("workers", ["0", "2"])
def test_scenarios_after_a_failed_phase_are_not_run_and_name_it(suite, workers):
    suite.add("b/rebuild", profile("bootstrap @destroys", "Rebuilt"), REBUILD.replace("BEFORE_BUILD", BREAK))
    assert suite.run_alone("-m", "bootstrap", "-n", workers).ret == pytest.ExitCode.TESTS_FAILED
    (accepted,) = (scenario for scenario in suite.record()["scenarios"] if scenario["name"] == "Accepted")
    assert (accepted["verdict"], accepted["reason"]) == (
        "not-run",
        "the bootstrap is blocked at the phase “etcd”",
    )


def test_a_fault_is_injected_after_the_rebuild(suite):
    checkout(suite.root, "tests.collection.fake_fault")
    is_warm = "import os; assert kettle and not os.path.exists('cold')"
    suite.add("a/accepted", profile("conformance @acceptance", "Accepted"), STEPS.replace(HOT, is_warm))
    suite.add("b/rebuild", profile("bootstrap @destroys", "Rebuilt"), STEPS.replace(HOT, is_warm))
    suite.run_alone("-m", "bootstrap", "--fault=kettle_cold")
    assert (suite.verdicts(), (suite.root / "cold").exists()) == (
        {"Rebuilt": "pass", "Accepted": "fail"},
        False,
    )
    assert "leave out -n" in suite.run_alone("-m", "bootstrap", "--fault=kettle_cold", "-n", "2").stderr.str()
