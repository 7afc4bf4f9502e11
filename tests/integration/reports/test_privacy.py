"""Other users of the machine cannot read a saved run, and the user's own folders keep their modes."""

import os
import stat
import subprocess
import sys
from pathlib import Path

import pytest

from clusterspec.core import paths
from clusterspec.nightly.publication import publish_reports
from clusterspec.reports.record import archive, store
from clusterspec.reports.record.model import Run
from clusterspec.reports.record.recorder import Recorder


@pytest.fixture(autouse=True)
def workspace(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    tmp_path.chmod(0o755)
    previous = os.umask(0o022)
    yield
    os.umask(previous)


def save_run(out):
    run = Run(store.new_run_id(), "home", "", "2030-01-01T00:00:00Z")
    assert Recorder(Path(out).absolute()).whole_run(run)[1]
    return run.id


def list_exposed():
    """Return the files that other users can open."""
    return sorted(
        str(path)
        for path in Path().rglob("*")
        if path.is_file()
        and path.stat().st_mode & 0o044
        and all(folder.stat().st_mode & 0o011 for folder in path.parents)
    )


def open_to_everyone():
    for path in Path().rglob("*"):
        path.chmod(0o755 if path.is_dir() else 0o644)


def write(*names):
    for name in names:
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).touch()


def test_new_run_directory_is_private():
    save_run("reports/out")
    assert (list_exposed(), stat.S_IMODE(Path("reports/out").stat().st_mode)) == ([], 0o700)


def test_run_of_a_suite_creates_a_private_and_ignored_run_directory():
    write("features/a.feature")
    Path("features/a.feature").write_text(
        '@conformance\nFeature: A\n  @id:a\n  Scenario: A\n    Then the name "localhost" resolves\n'
    )
    Path("conftest.py").write_text('pytest_plugins = ["clusterspec.plugin"]\n')
    Path("inventory.toml").write_text('[cluster]\nname = "home"\nprovider = "none"\n')
    environment = {**os.environ, "PYTHONPATH": str(paths.PACKAGE.parent)}
    subprocess.run([sys.executable, "-m", "clusterspec", "run"], env=environment, check=True)
    assert Path("reports/out/.gitignore").is_file()
    assert {
        stat.S_IMODE(path.stat().st_mode)
        for path in (Path("reports/out"), *Path("reports/out/runs").iterdir())
    } == {0o700}


def test_runs_in_a_folder_with_other_uses_are_private_and_the_rest_is_unchanged():
    mine = ["backups/db.sql", "notes.md", "runs/marathon.gpx"]
    write(*mine)
    save_run(".")
    open_to_everyone()
    save_run(".")
    assert list_exposed() == mine


@pytest.mark.parametrize("made_by_user", [False, True])
def test_world_readable_runs_and_state_become_private(made_by_user):
    if made_by_user:
        Path("out").mkdir()
    earlier = save_run("out")
    write("out/verify/home.json", "out/schedules/journeys/index.html", "out/fleet.html")
    open_to_everyone()
    save_run("out")
    assert list_exposed() == ([] if made_by_user else ["out/.gitignore"])
    assert store.load(store.run_folder(Path("out"), earlier)).id == earlier


def test_pages_inside_the_run_directory_stay_readable_under_a_strict_umask():
    save_run("out")
    write("out/www/robots.txt")
    open_to_everyone()
    os.umask(0o077)
    assert [*publish_reports(Path("out"), save_run("out"), Path("out/www/journeys"))] == []
    exposed = list_exposed()
    assert {"out/www/journeys/index.html", "out/www/robots.txt"} <= {*exposed}
    assert [name for name in exposed if not name.startswith("out/www/")] == ["out/.gitignore"]


def test_imported_runs_are_private():
    save_run("theirs")
    open_to_everyone()
    write("mine/notes.md")
    assert archive.import_runs(Path("mine"), [Path("theirs")])[0]
    assert [name for name in list_exposed() if name.startswith("mine/")] == ["mine/notes.md"]


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file to another user")
@pytest.mark.parametrize("made_by_root", [False, True])
def test_root_leaves_a_report_that_the_owner_of_the_checkout_can_open(made_by_root):
    if made_by_root:
        save_run("reports/out")
        open_to_everyone()
    os.chown(".", 1234, 1234)
    save_run("reports/out")
    closed = [path for path in Path().rglob("*") if not path.stat().st_mode & 0o004]
    assert Path("reports/out/index.html") in closed
    assert {path.stat().st_uid for path in closed} == {1234}
