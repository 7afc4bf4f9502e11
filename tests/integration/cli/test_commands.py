"""Tests that start programs; the related unit tests are in tests/unit/cli/test_commands.py."""

import json
import shlex
from pathlib import Path

import pytest

from tests import warm
from tests.unit.cli.test_commands import FEATURE, _elsewhere, ask, own, silent

__all__ = ["_elsewhere", "ask", "own", "silent"]


def runs(line):
    done = warm.run(["clusterspec", "run", "--output=json", *shlex.split(line)], cwd=Path.cwd())
    return json.loads(done.stdout) | {"said": done.stderr}


@pytest.mark.usefixtures("own")
def test_an_unreachable_cluster_gives_status_2_for_the_run_and_its_report(ask):
    answer = runs("features/wiki.feature")
    assert (answer["exit_status"], answer["counts"]["not-run"]) == (2, 1), answer["said"]
    assert Path(answer["report"]).is_relative_to(Path.cwd() / "reports/out")
    assert [ask(each)["exit_status"] for each in ("report", "report --require-finished")] == [2, 2]
    assert ask(f"report {answer['run_id']}")["run_id"] == answer["run_id"]


@pytest.mark.usefixtures("own")
@pytest.mark.parametrize(
    ("line", "content", "said"),
    [
        ("features/wiki.feature --context=none", None, "none"),
        ("features/wiki.feature --suite=features", None, "has no conftest.py"),
        ("wiki-run", None, "did you mean wiki-runs?"),
        ("wiki-runs --profile=smoke", None, "use --profile conformance"),
        ("features/wiki.feature", FEATURE.format(name="axfr-complete").encode(), "has the id axfr-complete"),
        ("features/wiki.feature", FEATURE.format(name="ä").encode("latin-1"), "not UTF-8"),
        ("features/wiki.feature", FEATURE.format(name="a").replace("Then", "Dann", 1).encode(), "never run"),
        ("features/wiki.feature", b"Only prose.", "cannot be read as Gherkin"),
    ],
)
def test_invalid_run_arguments_or_features_are_usage_errors(line, content, said):
    if content:
        Path("features/wiki.feature").write_bytes(content)
    answer = runs(f"{line} --no-report")
    assert (answer["exit_status"], said in answer["said"]) == (4, True), answer["said"]


@pytest.mark.usefixtures("own")
@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_feature_with_a_windows_encoding_and_line_endings_is_read(encoding):
    Path("features/wiki.feature").write_text(FEATURE.format(name="a"), encoding=encoding, newline="\r\n")
    answer = runs("features/wiki.feature --no-report")
    assert [each["id"] for each in answer.get("scenarios", ())] == ["a"], answer["said"]
