"""No scenario runs without a judge, and no run ends without a record that says how."""

import pytest

from clusterspec.cli import main
from tests.collection.conftest import FEATURE, STEPS, Suite
from tests.collection.test_runs import EXISTING

COLD = STEPS.replace("> 90", "> 900")
OUT = "reports/out"


@pytest.fixture
def pots(suite: Suite) -> Suite:
    suite.add("water/kettle")
    suite.add("water/pot", FEATURE.replace("It is hot", "It is warm"), COLD)
    return suite


def test_a_path_with_parent_segments_is_evaluated_normally(
    pots: Suite, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(pots.root / "features")
    result = pots.run("../steps/water/../water/kettle.py")
    assert result.ret == 0
    assert "green: 1 of 1 scenario passed" in result.stdout.lines


def test_scenarios_that_would_not_be_evaluated_are_refused(
    pots: Suite, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("clusterspec.runner.options.is_specification_run", lambda _config: False)
    result = pots.run()
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    assert "these scenarios would not be evaluated" in result.stderr.str()
    assert pots.built == 0


def test_rerun_options_report_the_scenarios_they_leave_out(pots: Suite) -> None:
    for arguments in ((), ("--lf",), ("--sw",), ("--sw",), ("--ff",)):
        for record in pots.root.glob(f"{OUT}/runs/*/run.json"):
            record.unlink()
        result = pots.run(*arguments)
        assert result.ret in {1, 2}, result.stdout.str()  # --sw interrupts the run
        left_out = 2 - len(pots.verdicts())
        assert (pots.record()["left_out"], bool(pots.record()["selection"])) == (left_out, bool(left_out))
        assert ("outside the selection" in result.stdout.str()) is bool(left_out)
        if arguments == ("--lf",):
            assert pots.verdicts() == {"It is warm": "fail"}


@pytest.mark.parametrize(
    "option",
    ["--assert=plain", "-pno:clusterspec.runner.controller", "-pno:clusterspec.runner.evidence.redaction"],
)
def test_options_that_disable_assertions_or_required_plugins_are_refused(pots: Suite, option: str) -> None:
    result = pots.run(option)
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    assert "Traceback" not in result.stderr.str()
    assert len(result.stderr.str().strip().splitlines()) == 1


def test_python_without_assertions_is_refused(pots: Suite, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PYTHONOPTIMIZE", "1")
    result = pots.run_alone()
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    assert result.stderr.str().strip() == "ERROR: PYTHONOPTIMIZE and -O remove every assertion: unset them"


@pytest.mark.parametrize("place", ["module", "step", "attaching"])
def test_require_finished_detects_a_process_that_exited_early(suite: Suite, place: str) -> None:
    suite.add("water/kettle")
    assert suite.run().ret == 0
    assert main(["report", str(suite.root / OUT), "--require-finished"]) == 0
    left = "import os; os._exit(0)"
    if place == "module":
        suite.add("water/kettle", steps=f"{left}\n{STEPS}")
    elif place == "step":
        suite.add("water/kettle", steps=STEPS.replace("    return {", f"    {left}\n    return {{"))
    else:
        suite.write("inventories/lab.toml", EXISTING)
    assert suite.run_alone("--trouble", "exits" if place == "attaching" else "").ret == 0
    assert main(["report", str(suite.root / OUT), "--require-finished"]) == 2
    if place != "module":
        assert suite.results()["verdict"] != "pass", "the newest page is not the last green one"


@pytest.mark.parametrize("place", ["/proc/clusterspec", "/etc/hostname", "/dev/null/runs"])
def test_unwritable_run_directory_is_a_one_line_error(pots: Suite, place: str) -> None:
    result = pots.run(f"--run-dir={place}")
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    assert "--run-dir: the run cannot be recorded" in result.stderr.str()
    assert len(result.stderr.str().strip().splitlines()) == 1


def test_a_run_without_the_terminal_plugin_is_still_evaluated(pots: Suite) -> None:
    assert pots.run("-pno:terminal").ret == 1
    assert pots.results()["verdict"] == "fail"


def test_deleting_the_checkout_during_a_run_causes_no_traceback(suite: Suite) -> None:
    folders = "for each in ('features', 'inventories', 'reports', 'steps'): shutil.rmtree(each)"
    suite.add("water/kettle", steps=STEPS.replace("return {", f"import shutil\n    {folders}\n    return {{"))
    result = suite.run_alone()
    assert "INTERNALERROR" not in result.stdout.str() + result.stderr.str()
    assert "Traceback" not in result.stdout.str() + result.stderr.str()
