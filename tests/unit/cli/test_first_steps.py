"""What a new user meets first: the example, the help, the README, and pytest in a clone that is not set up."""

import json
import re
import shutil
from pathlib import Path

import yaml

from clusterspec.cli import COMMAND_GROUPS, main, parser
from clusterspec.core import paths

README = (paths.ROOT / "README.md").read_text(encoding="utf-8")


def test_example_snapshot_reports_three_faults_in_a_separate_report_folder(tmp_path, monkeypatch, capsys):
    # After a change of it, or of how it is printed: make pictures
    monkeypatch.chdir(tmp_path)
    assert main(["check", "--snapshot", "example", "--short"]) == 1
    answer = json.loads(capsys.readouterr().out)
    assert {(problem["object"], problem["reason"]) for problem in answer["problems"]} == {
        ("Ingress wiki/wiki", "ServicePortNotFound"),
        ("Deployment collector/collector", "OOMKilled"),
        ("Job notes/notes-backup", "JobFailed"),
    }
    assert "Ingress wiki/wiki" in Path(answer["report"]).read_text(encoding="utf-8")
    assert sorted(each.name for each in Path("reports/out").iterdir()) == [".gitignore", "example"]


def test_user_file_named_example_takes_precedence_and_gets_a_report_only_on_request(
    tmp_path, monkeypatch, capsys
):
    monkeypatch.chdir(tmp_path)
    shutil.copy(paths.ROOT / "tests/corpus/samples/red-route-to-absent-service.yaml", "example")
    assert main(["check", "--snapshot", "example"]) == 1
    assert "collector" not in capsys.readouterr().out
    assert [each.name for each in tmp_path.iterdir()] == ["example"]
    assert main(["check", "--snapshot", "example", "--run-dir=mine"]) == 1
    assert capsys.readouterr().out.endswith("report: mine/index.html\n")
    assert json.loads(Path("mine/results.json").read_bytes())["versions"]["specification"] == paths.version()


def test_help_lists_each_command_once_and_the_everyday_ones_first():
    sections = re.findall(r"(?m)^commands (.*):\n((?: .*\n)+)", parser().format_help())
    listed = {title: re.findall(r"(?m)^  (\S+)", rows) for title, rows in sections}
    assert list(listed) == list(COMMAND_GROUPS)
    assert next(iter(listed.values())) == ["init", "record", "run", "check", "verify"]
    assert [name for names in listed.values() for name in names] == list(parser().subcommands)


def test_readme_help_goals_and_package_ask_the_same_four_questions():
    questions = re.findall(r"(?m)^\| (.*\?) \|", README)
    texts = {
        "help": parser().format_help(),
        "goals": (paths.ROOT / "docs/goals.md").read_text(encoding="utf-8"),
        "package": (paths.ROOT / "pyproject.toml").read_text(encoding="utf-8"),
    }
    assert len(questions) == 4
    assert [(name, each) for name, text in texts.items() for each in questions if each not in text] == []


def test_the_commands_and_the_scenario_of_the_readme_exist():
    commands = re.findall(r"\? \| \[`([^`]+)`", README)
    commands += re.findall(r"\? \| \[`([^`]+)`", (paths.ROOT / "docs/commands.md").read_text("utf-8"))
    assert len(commands) > 10
    assert {command.split()[0] for command in commands} <= {*parser().subcommands, "pytest"}
    # The README has the names that `init URL` gives to the user and the application.
    readme = README.replace('"tester"', '"alice"').replace("{extra.app.", "{extra.git.")
    scenarios = re.findall(r"```gherkin\n(.*?)```", readme, re.DOTALL)
    sources = (*paths.FEATURES.glob("*/*.feature"), paths.ROOT / "bench/journey.py")
    features = " ".join(file.read_text(encoding="utf-8") for file in sources)
    assert scenarios
    for scenario in scenarios:
        assert " ".join(scenario.split()) in " ".join(features.split())


def test_skill_is_printed_and_its_commands_parse(capsys):
    assert main(["mcp", "--skill"]) == 0
    _, head, body = capsys.readouterr().out.split("---\n", 2)
    assert yaml.safe_load(head).keys() == {"name", "description"}
    commands = re.findall(r"\| `clusterspec ([^`]+)`", body)
    assert len(commands) > 5
    assert all(parser().read(command.split()).handler for command in commands)
