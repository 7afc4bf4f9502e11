"""`explain`, `init`, `report`, `run` and `lab` as far as they need no cluster."""

import json
import shlex
import socket
from pathlib import Path

import pytest

from clusterspec.cli import main, parser
from clusterspec.cli.commands import lab_run, report, run
from clusterspec.cli.discovery import completion
from clusterspec.core import paths, suites
from clusterspec.reports import rbac
from clusterspec.reports.record.model import Verdict
from clusterspec.target.inventory import load
from tests.unit.reports import made
from tests.unit.target.kubeconfig_files import written

PLUGIN = 'pytest_plugins = ["clusterspec.plugin"]\n'
FEATURE = """\
@conformance
Feature: The wiki
  @id:{name}
  Scenario: It runs
    Then the Deployment "wiki/wiki" is available
"""


@pytest.fixture(autouse=True)
def _elsewhere(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("KUBECONFIG", raising=False)


@pytest.fixture
def ask(capsys):
    def answer(line):
        status = main([*shlex.split(line), "--output=json"])
        found = json.loads(capsys.readouterr().out)
        assert found["exit_status"] == status
        return found

    return answer


@pytest.fixture
def silent(tmp_path):
    """The kubeconfig of a cluster that is down: its port is ours, and nobody listens."""
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        yield written(tmp_path, {"token": "a-token-of-a-test"}, f"https://127.0.0.1:{held.getsockname()[1]}")


@pytest.fixture
def own(silent):
    Path("features").mkdir()
    Path("conftest.py").write_text(PLUGIN)
    Path("features/wiki.feature").write_text(FEATURE.format(name="wiki-runs"))
    Path("inventory.toml").write_text(
        'schema = 1\n[cluster]\nname = "home"\nprovider = "existing"\nkubeconfig = "it"\n'
        f'[credentials.it]\nfile = "{silent}"\n'
    )


def test_a_scenario_is_explained_with_its_reason_needs_and_faults(ask):
    found = ask(f"explain axfr-complete[x] --inventory='{paths.LAB_INVENTORY}'")
    assert found["steps"][0].startswith("When <client> requests an AXFR")
    assert "When this fails" in found["why"][-1]
    assert "transfers_refused" in found["faults"]
    assert (found["profiles"], bool(found["needs"]), bool(found["rights"])) == (["conformance"], True, True)
    assert "[the VPS]: run" in found["baseline"]
    assert ask("explain transfers_refused")["cause"] in found["known_causes"]
    assert ask("explain primary-down")["reproduce"].startswith("clusterspec lab run")


@pytest.mark.usefixtures("own")
def test_user_scenarios_can_be_explained(ask):
    assert [each["id"] for each in ask("explain wiki")["scenarios"]] == ["wiki-runs"]


@pytest.mark.parametrize(
    ("is_stale", "status", "cause"), [(False, 0, "no kubeconfig"), (True, 2, "127.0.0.1")]
)
def test_init_without_a_cluster_writes_a_suite_and_says_what_is_missing(
    ask, silent, monkeypatch, is_stale, status, cause
):
    if is_stale:
        monkeypatch.setenv("KUBECONFIG", str(silent))
    found = ask("init new")
    (note,) = found["feature_notes"]
    assert (found["exit_status"], note.startswith("nothing was discovered"), cause in note) == (
        status,
        True,
        True,
    )
    assert suites.is_own(Path("new"))
    assert completion.is_incomplete(load(Path("new/inventory.toml")))


def test_init_writes_nothing_for_wrong_arguments(ask, silent, tmp_path):
    before = set(tmp_path.rglob("*"))
    assert ask("init new --print")["exit_status"] == 4
    assert ask(f"init new --kubeconfig='{silent}'")["exit_status"] == 2
    assert "checkout" in ask(f"init '{paths.ROOT}'")["error"]
    assert "is not a folder" in ask(f"init '{silent}'")["error"]
    assert set(tmp_path.rglob("*")) == before


def test_init_keeps_an_inventory_and_the_conftest_of_another_project(capsys):
    Path("inventory.toml").write_text("mine")
    Path("conftest.py").write_text("# mine")
    assert main(["init"]) == 0
    assert f"to do: add {PLUGIN.strip()} to conftest.py" in capsys.readouterr().out
    assert [Path(each).read_text() for each in ("inventory.toml", "conftest.py")] == ["mine", "# mine"]
    assert Path("features/example.feature").is_file()


@pytest.mark.parametrize(
    ("line", "options"),
    [
        ("", "-m conformance"),
        ("--profile all -n 2", "-n 2"),
        ("-m smoke", "-m smoke"),
        ("--profile smoke -m browser", "-m (smoke) and (browser)"),
        ("features/a.feature steps/dns -- -x", "-m conformance features/a.feature steps/dns -x"),
        ("dns features/apps/a.feature", "-m conformance --scenario=dns --scenario=apps/a"),
    ],
)
def test_run_selection_is_translated_to_pytest_options(line, options):
    assert " ".join(run.build_selection_options(parser().read(["run", *shlex.split(line)]))) == options


@pytest.mark.parametrize(
    ("line", "options"),
    [
        ("--keep", ["-m", "not disruptive and not destroys and not thorough", "-n", "auto", "--keep"]),
        ("--profile all -n 2", ["-n", "2"]),
        ("-m smoke", ["-m", "smoke", "-n", "auto"]),
        ("destroy-leaves-no-trace", ["-n", "auto", "--scenario=destroy-leaves-no-trace"]),
    ],
)
def test_lab_run_omits_disruptive_scenarios_unless_they_are_selected(line, options):
    assert lab_run.build_selection_options(parser().read(["lab", "run", *shlex.split(line)])) == options


def test_report_subcommands_respond_in_json(ask):
    for day, verdict in (("01", Verdict.PASS), ("02", Verdict.FAIL)):
        one = made.scenario("it resolves", verdict, id="resolves")
        made.save(Path("elsewhere"), made.run(one, id=f"202512{day}T030000Z-aaaaaa"))
    assert len(ask("report import elsewhere")["imported"]) == 2
    assert ask("report compare 20251201")["broke"] == [{"id": "resolves", "cause": None}]
    assert [each["verdict"] for each in ask("report why resolves")["history"]] == ["fail", "pass"]
    assert ask("report why nothing")["exit_status"] == 4
    assert ask("report --run-dir ~/elsewhere")["exit_status"] == 1
    assert Path(ask("report fleet")["report"]).is_file()


def test_rbac_roles_are_printed_without_a_run_or_an_inventory(ask):
    assert report.RBAC_PROFILES == rbac.PROFILES
    assert ("ClusterRole", "clusterspec-read") in {
        (each["kind"], each["metadata"]["name"]) for each in ask("report rights")["items"]
    }


def test_a_rebuild_without_consent_is_refused(ask):
    assert ask(f"rebuild --inventory='{paths.LAB_INVENTORY}'")["exit_status"] == 3


def test_lab_plan_and_fault_list_are_available_as_json(ask):
    units = {each["unit"]: each["needs"] for each in ask("lab plan")["units"]}
    assert {need for needs in units.values() for need in needs} < units.keys()
    assert "vault_sealed" in {each["name"] for each in ask("faults list")["faults"]}
