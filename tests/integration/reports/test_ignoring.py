"""Git takes no saved run unnoticed, and loses sight of no file of the user's."""

import os
import subprocess
from pathlib import Path

import pytest

from clusterspec.reports.record import archive, store
from clusterspec.reports.record.model import Run
from clusterspec.reports.record.recorder import Recorder


@pytest.fixture(autouse=True)
def checkout(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
    subprocess.run(["git", "init", "-q"], check=True)


def untracked():
    return subprocess.check_output(["git", "ls-files", "--others", "--exclude-standard"], text=True).split()


def notes_of_a_run(out):
    recorder = Recorder(Path(out).absolute())
    recorder.whole_run(Run(store.new_run_id(), "home", "", "2030-01-01T00:00:00Z"))
    return recorder.run.notes


def test_a_new_report_folder_ignores_itself_but_not_its_siblings():
    Path("reports").mkdir()
    Path("reports/mine.md").touch()
    assert notes_of_a_run("reports/out") == ()
    archive.import_runs(Path("imported"), [Path("reports/out")])
    assert untracked() == ["reports/mine.md"]


def test_a_folder_with_only_a_pytest_cache_is_ignored_without_a_note():
    Path("out/.pytest_cache/v").mkdir(parents=True)
    assert (notes_of_a_run("out"), untracked()) == ((), [])


@pytest.mark.parametrize("out", [".", "notes[1]"])
def test_only_the_runs_are_ignored_in_a_folder_with_user_files(out):
    mine = [Path(out, name) for name in (".gitignore", "mine.md", "runs/marathon.gpx", "web/index.html")]
    for file in mine:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.touch()
    assert notes_of_a_run(out) == notes_of_a_run(out) == ()
    assert untracked() == [*map(str, mine)]
    assert Path(".git/info/exclude").read_text().count("clusterspec") == 1


def test_runs_that_cannot_be_ignored_get_a_note():
    Path("notes").mkdir()
    Path(".git/info").mkdir(exist_ok=True)
    Path(".git/info").rename(".git/former")
    Path(".git/info").touch()
    (note,) = notes_of_a_run("notes")
    assert note.startswith("Git does not ignore ")


@pytest.mark.parametrize(("file", "content"), [(".gitignore", "/out/\n"), ("out/.gitignore", "")])
def test_existing_gitignore_is_left_unchanged_without_a_note(file, content):
    Path("out").mkdir()
    Path(file).write_text(content)
    assert (notes_of_a_run("out"), Path(file).read_text()) == ((), content)
