"""A command that needs a running lab says that there is none, and builds nothing."""

import os
import signal
import sys
from pathlib import Path

import pytest

from clusterspec import cli
from clusterspec.lab import provider, sweep
from clusterspec.lab.artifacts import build

NONE = "the lab never-built is not running\n  to do: build it: `clusterspec lab up"


@pytest.fixture(autouse=True)
def _empty_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CLUSTERSPEC_CACHE", str(tmp_path))
    monkeypatch.setenv("CLUSTERSPEC_LAB_NAME", "never-built")
    monkeypatch.setenv("PATH", os.environ["PATH"])
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(provider, "LABS_DIR", tmp_path / "labs")
    monkeypatch.setattr(sweep, "LABS_DIR", tmp_path / "labs")
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    monkeypatch.setattr(build, "ensure", lambda *_, **__: pytest.fail("the artifacts are built"))


@pytest.mark.parametrize(
    "words", ["shell workstation", "layers tofu plan", "kubeconfig", "rehearse", "status"]
)
def test_lab_commands_report_that_no_lab_is_running(words: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["lab", *words.split()]) == (1 if words == "status" else 4)
    assert f"{NONE}`" in "".join(capsys.readouterr())


@pytest.mark.parametrize(
    ("words", "how"),
    [("faults revert", "`"), ("lab shell --variant=gateway workstation", " --variant=gateway`")],
)
def test_missing_lab_advice_includes_the_requested_variant(
    words: str, how: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert cli.main(words.split()) == 4
    assert f"{NONE}{how}" in capsys.readouterr().err


def test_state_files_from_before_a_reboot_do_not_count_as_a_running_lab(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "labs/never-built").mkdir(parents=True)
    (tmp_path / "labs/never-built/generation").write_text("1")
    assert cli.main(["lab", "rehearse"]) == 4
    assert NONE in capsys.readouterr().err


def test_state_folder_of_a_killed_build_does_not_count_as_a_running_lab(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "labs/never-built").mkdir(parents=True)
    assert cli.main(["lab", "shell", "workstation"]) == 4
    assert NONE in capsys.readouterr().err


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        ("lab down", ["", "lab-down"]),
        ("lab shell --variant=minimal vps ls -l", ["", "lab-shell", "--variant=minimal", "vps", "ls", "-l"]),
    ],
)
def test_non_root_lab_commands_are_forwarded_to_the_container(
    words: str, expected: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    def replace_process(_program: Path, argv: list[str]) -> None:
        raise SystemExit(argv[1:])

    monkeypatch.delenv("CLUSTERSPEC_LAB_NAME")
    monkeypatch.setattr(sys, "platform", "linux")
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    monkeypatch.setattr(os, "execv", replace_process)
    with pytest.raises(SystemExit) as replaced:
        cli.main(words.split())
    assert replaced.value.code == expected
