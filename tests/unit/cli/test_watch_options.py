"""The errors of `run --headed` and `run --watch`, and the detection of saved files."""

from pathlib import Path

import pytest

from clusterspec.cli import main
from clusterspec.cli.watch import files
from clusterspec.core.suites import Suite
from clusterspec.probes.browser import launch


@pytest.fixture
def suite(tmp_path: Path) -> Suite:
    (tmp_path / "features").mkdir()
    (tmp_path / "features/a.feature").write_text("Feature: A")
    (tmp_path / "conftest.py").write_text('pytest_plugins = ["clusterspec.plugin"]')
    (tmp_path / "inventory.toml").write_text('[cluster]\nname = "a"\nprovider = "none"')
    return Suite(tmp_path, own=True)


@pytest.mark.parametrize(
    ("display", "programs", "obstacle"),
    [
        (
            "",
            ["chromium"],
            "a visible browser needs a display, but neither DISPLAY nor WAYLAND_DISPLAY is set",
        ),
        (
            ":0",
            ["chromium-headless-shell"],
            "a visible browser needs the program chromium, but only chromium-headless-shell is installed",
        ),
        (":0", [], "chromium is not installed"),
        (":0", ["chromium", "chromium-headless-shell"], ""),
    ],
)
def test_headed_browser_reports_a_missing_display_or_program(
    monkeypatch: pytest.MonkeyPatch, display: str, programs: list[str], obstacle: str
) -> None:
    monkeypatch.setenv("DISPLAY", display)
    monkeypatch.delenv("WAYLAND_DISPLAY", raising=False)
    monkeypatch.setattr("sys.platform", "linux")
    monkeypatch.setattr("shutil.which", lambda name: name if name in programs else None)
    assert launch.describe_obstacle(headed=True) == obstacle


@pytest.mark.parametrize(
    ("options", "error"),
    [
        ("--watch -n 2", "--watch cannot be combined with -n"),
        ("--watch --preflight", "--watch cannot be combined with --preflight"),
        ("--watch --reset-canary a", "--watch cannot be combined with --reset-canary"),
        ("--watch --watch-timeout 0s", "--watch-timeout is 0 s"),
        ("--watch-timeout 9s", "--watch-timeout needs --watch"),
        ("--watch --suite features", "--watch reruns your own scenarios, but features has none"),
    ],
)
def test_invalid_watch_option_is_a_usage_error(
    suite: Suite,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    options: str,
    error: str,
) -> None:
    monkeypatch.chdir(suite.root)
    assert main(["run", *options.split()]) == 4
    assert capsys.readouterr().err.startswith(f"error: {error}")


@pytest.mark.parametrize("interim", ["missing", "empty"])
def test_file_saved_in_two_steps_counts_as_one_change(
    suite: Suite, monkeypatch: pytest.MonkeyPatch, interim: str
) -> None:
    watched, feature = files.WatchedFiles(suite, suite.root / "inventory.toml"), suite.features / "a.feature"
    feature.unlink() if interim == "missing" else feature.write_text("")
    pauses: list[float] = []

    def finish_saving(seconds: float) -> None:
        pauses.append(seconds)
        if len(pauses) == 5:
            feature.write_text("Feature: Changed")

    monkeypatch.setattr(files, "pause", finish_saving)
    assert (watched.poll_changes(), watched.poll_changes()) == ({feature}, set())
    assert feature.read_text() == "Feature: Changed"


def test_editor_temporary_files_are_ignored(suite: Suite) -> None:
    watched = files.WatchedFiles(suite, suite.root / "inventory.toml")
    for name in (".a.feature.swp", ".#a.feature", "a.feature~", "a.feature___jb_tmp___", "4913"):
        (suite.features / name).write_text("x")
    assert watched.poll_changes() == set()
