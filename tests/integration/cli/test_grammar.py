"""Tests that start programs; the related unit tests are in tests/unit/cli/test_grammar.py."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from clusterspec.cli import main, parser
from clusterspec.cli.output import CommandResult, Status, run_handler
from clusterspec.core import suites


def test_with_json_nothing_else_reaches_standard_output(capfd):
    def talks(_given):
        sys.stdout.write("progress\n")
        subprocess.run(["echo", "of a child"], check=True)
        return CommandResult("text", {"file": Path("x")}, Status.RED)

    assert run_handler(talks, parser().read(["faults", "list", "--output=json"])) == 1
    out, err = capfd.readouterr()
    assert json.loads(out) == {"file": "x", "exit_status": 1}
    assert err.split() == ["progress", "of", "a", "child"]


def test_help_imports_no_library(tmp_path):
    code = (
        "import sys; before = set(sys.modules); from clusterspec.cli import main; main(['--help']);"
        "print(sorted({n.split('.')[0] for n in set(sys.modules) - before} - sys.stdlib_module_names))"
    )
    done = subprocess.run(
        [*suites.get_python_command(), "-c", code], cwd=tmp_path, capture_output=True, text=True, check=True
    )
    assert done.stdout.splitlines()[-1] == "['clusterspec']"
    assert "3    refused" in done.stdout


@pytest.mark.parametrize(
    ("line", "offered"),
    [
        ("clusterspec re", {"record", "report", "rebuild"}),
        ("clusterspec report co", {"compare"}),
        ("clusterspec run --profile s", {"smoke"}),
        ("clusterspec explain axfr-com", {"axfr-complete"}),
    ],
)
def test_shell_completion_offers_commands_options_and_scenarios(line, offered, tmp_path):
    asked = {"_ARGCOMPLETE": "1", "COMP_LINE": line, "COMP_POINT": str(len(line))}
    asked["_ARGCOMPLETE_STDOUT_FILENAME"] = str(tmp_path / "offered")
    subprocess.run(
        [*suites.get_python_command(), "-m", "clusterspec"], cwd=tmp_path, env=os.environ | asked, check=True
    )
    assert set((tmp_path / "offered").read_text().split()) == offered


def test_the_completion_script_is_valid_bash(capsys):
    assert main(["--completion", "bash"]) == 0
    code = f"{capsys.readouterr().out}\ncomplete -p clusterspec"
    assert (
        "clusterspec"
        in subprocess.run(["bash", "-c", code], capture_output=True, text=True, check=True).stdout
    )
