"""Runs `clusterspec run --watch` against a small application, and edits the suite as its author would."""

import os
import queue
import signal
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from clusterspec.core import suites
from clusterspec.probes.waiting import Timeouts, eventually
from tests.apiserver.notes_app import PASSWORD, NotesApp, serve_notes
from tests.display import start_display

PROMPT, PAUSED = "Watching for changes", "Paused before the clean-up"
CONFTEST = """\
from pytest_bdd import then

pytest_plugins = ["clusterspec.plugin"]

@then("the storage is empty")
def check_storage(browser_sessions):
    page = browser_sessions.get_session(None).window.page
    assert page.evaluate("[localStorage, sessionStorage].map(area => (area.runs = +(area.runs ?? 0) + 1))") == [1, 1]
"""
INVENTORY = """\
[cluster]
name = "notes"
provider = "none"

[extra.notes]
url = "{url}"

[users.alice]
username = "{username}"
password_credential = "password"
hosts = ["{url}"]

[credentials.password]
file = "password.txt"
"""
SIGNED_IN = 'Given "alice" is signed in to "{extra.notes.url}"'
CLEAN_UP = 'And afterwards, she opens "/notes?title=cleaned"'


def build_feature(**steps_by_id: str) -> str:
    lines = ["@conformance", "Feature: Notes"]
    for name, steps in steps_by_id.items():
        lines += [f"  @id:{name}", f"  Scenario: {name}", *(f"    {step}" for step in steps.split("; "))]
    return "\n".join(lines) + "\n"


class Author:
    """Saves files in a watched suite, and reads the command's output."""

    def __init__(self, folder: Path, process: subprocess.Popen[str]) -> None:
        self.folder, self.process = folder, process
        self._lines: queue.SimpleQueue[str] = queue.SimpleQueue()
        self.reader = threading.Thread(target=self._read_output)
        self.reader.start()

    def _read_output(self) -> None:
        for line in self.process.stdout:
            self._lines.put(line)
        self._lines.put("")

    def read_until(self, marker: str) -> str:
        """Return the output up to the line with `marker`, or up to its end if `marker` is ""."""
        output = ""
        while line := self._lines.get(timeout=300):
            output += line
            if marker and marker in line:
                return output
        assert not marker, output
        return output

    def save(self, content: str, name: str = "features/notes.feature", until: str = PROMPT) -> str:
        """Save by renaming a temporary file, as Vim and JetBrains do."""
        (self.folder / "saving~").write_bytes(content.encode())
        (self.folder / "saving~").replace(self.folder / name)
        return self.read_until(until)

    def press_enter(self, until: str = PROMPT) -> str:
        print(file=self.process.stdin, flush=True)
        return self.read_until(until)

    def press_ctrl_c(self) -> str:
        os.killpg(self.process.pid, signal.SIGINT)  # a terminal signals the whole process group
        output = self.read_until("")
        assert self.process.wait() == 130
        return output


@contextmanager
def watch(home: Path, app: NotesApp, feature: str, *options: str, display: str = "") -> Iterator[Author]:
    folder = home / "my suite"
    (folder / "features").mkdir(parents=True)
    (folder / "steps").mkdir()
    (home / "tmp").mkdir()
    files = {
        "conftest.py": CONFTEST,
        "inventory.toml": INVENTORY.format(url=app.urls["app"], username="alice"),
        "password.txt": PASSWORD,
        "features/notes.feature": feature,
    }
    for name, content in files.items():
        (folder / name).write_text(content, encoding="utf-8")
    (folder / "password.txt").chmod(0o600)
    with subprocess.Popen(
        [*suites.get_python_command(), "-m", "clusterspec", "run", "--watch", "--watch-timeout=2m", *options],
        cwd=folder,
        env={
            **os.environ,
            "DISPLAY": display,
            "TMPDIR": str(home / "tmp"),
            "XDG_STATE_HOME": str(home / "state"),
        },
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        start_new_session=True,
    ) as process:
        author = Author(folder, process)
        try:
            yield author
        finally:
            process.kill()
            author.reader.join()


@pytest.fixture
def app() -> Iterator[NotesApp]:
    with serve_notes() as app:
        yield app


def test_saved_scenarios_rerun_in_the_kept_session(tmp_path: Path, app: NotesApp) -> None:
    first, second = f"{SIGNED_IN}; Then the storage is empty", f'{SIGNED_IN}; Then she sees "Notes of alice"'
    with watch(tmp_path, app, build_feature(first=first, second=second)) as author:
        assert "2 pass in" in author.read_until(PROMPT)

        wrong = f'{SIGNED_IN}; {CLEAN_UP}; Then she sees "Nothing" within 1 second'
        output = author.save(build_feature(first=first, second=wrong).replace("\n", "\r\n"))
        assert "FAIL second" in output
        assert "(features/notes.feature:11)" in output
        assert "first" not in output
        assert Path(output.partition("Screenshot: ")[2].splitlines()[0]).is_file()
        assert app.notes == ["cleaned"]

        output = author.save("Feature: Notes\n  Scenario: first\n    Then a\n  nonsense\n")
        assert "error: features/notes.feature:4: it cannot be read as Gherkin" in output
        assert "no scenario ran" in output

        output = author.save(build_feature(first=first, second=second))
        assert "PASS second\n1 pass in" in output
        assert not list((tmp_path / "tmp").rglob("*.png"))

        assert "a conftest cannot be imported" in author.save(f"{CONFTEST}(", "conftest.py")
        output = author.save(CONFTEST.replace("[1, 1]", "[1, 2]"), "conftest.py")
        assert "FAIL first" in output
        assert "PASS second" in output
        assert "2 pass in" in author.save(CONFTEST, "conftest.py")
        assert app.logins == ["app alice"]

        assert "error: " in author.save("[cluster", "inventory.toml")
        output = author.save(
            INVENTORY.format(url=app.urls["app"], username="bob"), "inventory.toml", "PASS first"
        )
        assert app.logins == ["app alice", "app bob"]
        assert "Traceback" not in author.press_ctrl_c()
    assert not list(author.folder.rglob("run.json"))
    assert not [path for path in (tmp_path / "tmp").rglob("*") if path.is_file()]


def test_login_scenarios_sign_in_again_on_each_rerun_and_ctrl_c_runs_the_cleanup(
    tmp_path: Path, app: NotesApp
) -> None:
    feature = build_feature(
        ends=f'{SIGNED_IN}; When she opens "/end"; Then she sees "Welcome"',
        enters='When "alice" signs in to "{extra.notes.url}"; Then she sees "Notes of alice"',
        leaves=f'{SIGNED_IN}; When she signs out at "/end"; Then she sees "Welcome"',
    )
    with watch(tmp_path, app, feature) as author:
        assert "3 pass in" in author.read_until(PROMPT)
        assert "3 pass in" in author.press_enter()
        assert len(app.logins) == 6

        endless = f'{SIGNED_IN}; {CLEAN_UP}; When she opens "/notes?title=begun"; Then she sees "No" within 60 minutes'
        (author.folder / "features/notes.feature").write_text(build_feature(waits=endless), encoding="utf-8")
        eventually(
            lambda: app.notes, bool, expected="the scenario has begun", timeouts=Timeouts(300, every=0.2)
        )
        assert "\nNOT-RUN waits" in author.press_ctrl_c()
        assert app.notes == ["begun", "cleaned"]


def test_a_visible_browser_pauses_before_the_clean_up(tmp_path: Path, app: NotesApp) -> None:
    feature = build_feature(note=f'{SIGNED_IN}; {CLEAN_UP}; Then she sees "Nothing" within 1 second')

    def list_windows() -> list[str]:
        search = ["xdotool", "search", "--onlyvisible", "--name", "Chromium"]
        return subprocess.check_output(search, env={**os.environ, "DISPLAY": display}, text=True).split()

    with (
        start_display() as display,
        watch(tmp_path, app, feature, "--headed", "--slowmo=10", display=display) as author,
    ):
        assert "FAIL note" in author.read_until(PAUSED)
        windows = list_windows()
        assert (len(windows), app.notes) == (1, [])

        assert "1 fail in" in author.press_enter()
        assert app.notes == ["cleaned"]

        author.press_enter(until=PAUSED)
        assert "Absent" in author.save(feature.replace("Nothing", "Absent"), until=PAUSED)
        assert (list_windows(), app.notes) == (windows, ["cleaned"] * 2)

        assert "Traceback" not in author.press_ctrl_c()
        assert (app.notes, app.logins) == (["cleaned"] * 3, ["app alice"])
