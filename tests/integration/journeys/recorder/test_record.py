"""Record a journey under Xvfb with real input events, and replay it. The application's log is the witness."""

import json
import os
import re
import signal
import subprocess
import sys
import time
from contextlib import contextmanager

import pytest

from clusterspec.core import suites
from tests.display import start_display
from tests.integration.journeys.recorder.board_app import PASSWORD, serve_board

TYPED_SECRET = "smtp-Zx81-very-secret"
# These keys are repeated until a dialog of the browser has closed. The last press may reach the page, and is recorded.
DIALOG_KEYS = {"cancel": "Escape", "open": "Alt+o"}
EXPECTED = r"""Given "tester" is signed in to "{extra.app.url}"
# To do: each run leaves its data behind; record a clean-up with F4.
When she fills in "Title" with "Milk {unique}" and presses Enter
Then she sees "Added Milk {unique}"
When she fills in "Body" with "one"
And she presses "Enter"
And she types "two"
And she presses "Tab"
And she selects "High" in "Priority"
And she checks "Private"
# To do: this step needs [credentials.mail-password] in the inventory, with the `hosts` that may receive it.
And she fills in "Mail password" with "{credentials.mail-password}"
And she clicks "Delete" next to "Pears"
And she hovers over "Draft {{one}} Archive"
And she clicks "Archive"
And she clicks the element "#icon"
And she clicks "Say \"hi\" {{now}}"
And she double-clicks "Shopping"
And she right-clicks "Shopping"
And she selects "Red" in "Colour"
And she drags "Card one" to "Done column"
And she clicks "Terminal"
And she types "ls"
And she presses "ArrowUp"
And she clicks "Sync"
And she clicks "Preview"
And she clicks "Second page"
# To do: parameters that may be secrets were removed from this URL.
And she opens "/second?page=two"
Then she sees "second"
"""
REPAIRED = """Given "tester" is signed in to "{extra.app.url}"
And she opens "/notes"
And afterwards, she opens "/notes"
And afterwards, she clicks "Delete" next to "Test {unique}"
# To do: this step is left out, because it could change data that is not the scenario's: she clicks "Empty the trash".
And afterwards, she opens "/notes"
And afterwards, she does not see "{unique}"
When she clicks "Thanks" if it appears
And she dismisses the dialog "News" if it appears
And she fills in "Title" with "Test {unique}"
And she clicks the element "#write"
And she fills in "Body" with "Hello there"
And she fills in "Summary" with "very "
And she presses "Control+b"
And she types "bold"
And she uploads "files/minutes.txt" to "Attach"
And she clicks "Add"
Then she sees "Test {unique}"
When she reloads the page
Then she sees "Test {unique}"
"""


class Suite:
    def __init__(self, folder, board):
        self.folder, self.board = folder, board
        hidden = {"DISPLAY", "WAYLAND_DISPLAY", "KUBECONFIG"}
        self.environment = {name: value for name, value in os.environ.items() if name not in hidden}
        self.environment |= {
            "HOME": str(folder),
            "XDG_STATE_HOME": str(folder / "state"),
            "TESTER_PASSWORD": PASSWORD,
        }

    def start(self, *arguments, **environment):
        return subprocess.Popen(
            [*suites.get_python_command(), "-m", "clusterspec", *arguments],
            cwd=self.folder,
            env=self.environment | environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            start_new_session=True,
        )

    def run(self, *arguments, status=0, **environment):
        process = self.start(*arguments, **environment)
        output, errors = process.communicate(timeout=600)
        assert process.returncode == status, output + errors
        return output if status == 0 else output + errors


class Person:
    """Uses the mouse and the keyboard of an X display."""

    def __init__(self, board, display):
        self.board, self.display = board, display

    def do(self, *words):
        subprocess.run(["xdotool", *map(str, words)], env={**os.environ, "DISPLAY": self.display}, check=True)

    def point(self, element):
        for attempt in range(300):
            places = (self.board.ask_page() or {}).get("places")
            if places and element in places:
                return self.do("mousemove", *map(round, places[element]))
            if not places:  # The page learns its position from the pointer.
                self.do("mousemove", 900, 500 + attempt % 2)
        raise AssertionError(f"{element} does not appear")

    def click(self, element, *options, effect=None):
        self.point(element)
        self.do("click", *(options or [1]))
        self.wait_for(effect)

    def wait_for(self, effect):
        with self.board.changed:
            assert not effect or self.board.changed.wait_for(lambda: effect in self.board.effects, 120), (
                effect
            )

    def choose_file(self, file):
        """Type a path into the browser's file dialog, which has no window manager to give it the focus."""
        self.do("search", "--sync", "--onlyvisible", "--name", "Open File", "windowfocus", "--sync")
        self.do("key", "ctrl+l")
        self.do("type", str(file))
        self.press_until(
            lambda: any(effect.startswith("file ") for effect in self.board.effects), DIALOG_KEYS["open"]
        )

    def press_until(self, is_done, *keys):
        """Repeat keys for the browser's own widgets, which give no sign that they are ready."""
        for _ in range(60):
            self.do("key", *keys)
            time.sleep(0.5)
            if is_done():
                return
        raise AssertionError(f"{keys} had no effect")


@pytest.fixture
def suite(tmp_path):
    with serve_board() as board:
        created = Suite(tmp_path, board)
        created.run("init", board.url, "--user", "alice")
        yield created


@contextmanager
def record(suite, *arguments, path=""):
    with start_display() as display:
        process = suite.start("record", suite.board.url + path, *arguments, DISPLAY=display)
        try:
            instructions = "".join(process.stderr.readline() for _ in range(7))
            word = re.search(r"unique\d+", instructions)
            assert word, instructions + process.stderr.read()
            yield process, Person(suite.board, display), word[0]
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            sys.stderr.writelines(process.communicate())


def read_steps(file):
    late_presses = tuple(f'she presses "{key}"' for key in DIALOG_KEYS.values())
    lines = file.read_text().splitlines()[5:]
    return "".join(f"{line.strip()}\n" for line in lines if not line.endswith(late_presses))


def wait_for_text(file, text):
    for _ in range(3000):
        if file.exists() and text in file.read_text():
            return
        time.sleep(0.1)
    raise AssertionError(file.exists() and file.read_text())


def use_every_control(person, word):
    person.click("title")
    person.do("type", f"Milk {word}x")
    person.do("key", "BackSpace", "Return")
    person.wait_for(f"add Milk {word}")
    person.point("added")
    person.do("key", "F8")
    person.click("body")
    person.do("type", "one\rtwo")
    person.do("key", "Tab", "Down")
    person.wait_for("priority High")
    person.click("private", effect="private true")
    person.click("secret")
    person.do("type", TYPED_SECRET)
    person.click("pears", effect="delete pears")
    person.point("row")
    for element, effect in (("archive", "archive"), ("icon", "star"), ("quoted", "quoted")):
        person.click(element, effect=effect)
    person.click("rename", "--repeat", 2, "--delay", 10, 1, effect="rename")
    person.click("rename", 3, effect="menu")
    person.click("colour")
    person.click("red", effect="colour red")
    person.point("card")
    person.do("mousedown", 1, "mousemove_relative", 10, 5)
    for _ in range(3):
        person.point("done")
        person.do("mousemove_relative", 2, 0)
    person.do("mouseup", 1)
    person.wait_for("drop")
    person.click("terminal")
    person.do("type", "ls")
    person.do("key", "Up")
    person.click("shadowed", effect="shadow")
    person.click("framed", effect="framed")
    person.click("wipe")
    person.press_until(lambda: "cancelled" in person.board.effects, DIALOG_KEYS["cancel"])
    person.board.effects.remove("cancelled")


def test_recorded_journey_has_no_secret_and_replays_with_the_same_effects(suite):
    board, file = suite.board, suite.folder / "features/a_member_tidies_up.feature"
    with record(suite, "--name", "A member tidies up") as (process, person, word):
        use_every_control(person, word)
        person.click("next", effect="second")
        person.point("heading")
        person.do("key", "ctrl+l")
        person.do("type", f"{board.url}/second?page=two&token=abc\r")
        wait_for_text(file, "page=two")
        person.point("heading")
        person.do("mousemove_relative", 70, 0, "click", "--repeat", 2, "--delay", 10, 1, "key", "F8")
        wait_for_text(file, 'sees "second"')
        os.killpg(process.pid, signal.SIGINT)
        output, errors = process.communicate(timeout=120)
    assert (process.returncode, read_steps(file)) == (0, EXPECTED), errors
    assert "clusterspec run --watch a-member-tidies-up" in output
    assert "The recording was not replayed." in output  # there is no terminal on which to ask
    stored = "".join(path.read_text(errors="replace") for path in suite.folder.rglob("*") if path.is_file())
    assert not [secret for secret in (PASSWORD, TYPED_SECRET) if secret in output + errors + stored]

    recorded, board.effects = board.effects, []
    with (suite.folder / "inventory.toml").open("a") as inventory:
        inventory.write('[credentials.mail-password]\nenvironment = "MAIL"\nhosts = ["127.0.0.1"]\n')
    suite.run("run", "a-member-tidies-up", MAIL=TYPED_SECRET)
    assert re.sub(r"Milk \w+", "Milk", "|".join(board.effects)) == re.sub(
        r"Milk \w+", "Milk", "|".join(recorded)
    )


def write_a_note(person, word, upload, file):
    person.click("thanks", effect="welcomed")
    person.click("wipe", effect="wipe")
    wait_for_text(file, "Empty the trash")
    person.do("key", "F7")
    person.click("title")
    person.do("type", f"Test {word}")
    person.click("write")
    person.click("body")
    person.do("type", "Hello there")
    person.click("rich")
    person.do("type", "very ")
    person.do("key", "ctrl+b")
    person.do("type", "bold")
    person.click("attach")
    person.choose_file(upload)
    person.wait_for("file Minutes")
    person.click("add", effect=f"add Test {word}")
    person.point("note")
    person.do("key", "F8")


def test_recording_is_repaired_by_its_replay_and_its_cleanup_spares_the_owner(suite):
    board, file = suite.board, suite.folder / "features/adds_a_note.feature"
    (upload := suite.folder / "minutes.txt").write_text("Minutes")
    with record(suite, "--name", "Adds a note", "--replay", path="/notes") as (process, person, word):
        write_a_note(person, word, upload, file)
        loads = board.loads
        person.do("key", "F4")
        person.press_until(lambda: board.loads > loads, "shift")
        person.point("note")
        person.click("delete", effect=f"delete Test {word}")
        person.click("wipe")
        wait_for_text(file, "left out")
        board.effects, board.has_news = [], True
        os.killpg(process.pid, signal.SIGINT)
        output, errors = process.communicate(timeout=600)
    assert (process.returncode, read_steps(file)) == (0, REPAIRED), output + errors
    assert "The replay passes." in output
    assert "Feature: Notebook works" in output
    assert '+ she clicks "Empty the trash"\n- she clicks "Empty the trash"\n' in errors
    assert {"file Minutes", "text Hello there very <b>bold</b>"} <= {*board.effects}
    assert board.notes == []

    board.notes, board.is_full = ["Tax records"], True
    with (suite.folder / "inventory.toml").open("a") as inventory:
        inventory.write('[timeouts]\nwebsite_answers = "10s"\n')
    assert "Disk is full" in suite.run("run", "adds-a-note", status=1)
    assert board.notes == ["Tax records"]


def test_replay_uses_a_new_password_and_names_the_step_at_which_it_stops(suite):
    board, file = suite.board, suite.folder / "features/recorded_journey.feature"
    with (suite.folder / "inventory.toml").open("a") as inventory:
        inventory.write('[timeouts]\nwebsite_answers = "10s"\n')
    with record(suite, "--replay") as (process, person, word):
        person.click("secret")
        person.do("type", TYPED_SECRET)
        person.click("title")
        person.do("type", f"Milk {word}\r")
        person.wait_for(f"add Milk {word}")
        person.point("added")
        person.do("key", "F8")
        wait_for_text(file, "sees")
        board.is_full = True
        os.killpg(process.pid, signal.SIGINT)
        output, errors = process.communicate(timeout=600)
    assert process.returncode == 1, output + errors
    assert "The replay stops at: she " in output
    assert "Disk is full" in output
    before_the_stop, _ = file.read_text().split("# To do: the replay stopped at the next step.")
    assert '"{credentials.mail-password}"' in before_the_stop
    assert TYPED_SECRET not in output + errors + file.read_text()


def test_closing_the_window_without_an_action_writes_no_file(suite):
    with record(suite) as (process, person, _):
        person.point("title")
        person.do("key", "ctrl+w")
        output, errors = process.communicate(timeout=120)
    assert (process.returncode, output) == (0, "Nothing was recorded, so no file was written.\n"), errors
    assert [file.name for file in (suite.folder / "features").iterdir()] == ["app.feature"]


def test_without_a_display_the_controls_are_printed_as_steps(suite):
    result = json.loads(
        suite.run("record", suite.board.url, "--step", 'When she clicks "Choose"', "-o", "json")
    )
    assert result["opening"] == [
        'Given "tester" is signed in to "{extra.app.url}"',
        'And she clicks "Choose"',
    ]
    assert [step.partition(" she ")[2] for step in result["steps"]] == [
        'fills in "Title" with "TEXT"',
        'fills in "Body" with "TEXT"',
        'selects "Low" in "Priority"',
        'checks "Private"',
        'fills in "Mail password" with "{credentials.mail-password}"',
        'clicks "Delete" next to "Apples"',
        'clicks "Delete" next to "Pears"',
        'clicks the element "#icon"',
        r'clicks "Say \"hi\" {{now}}"',
        'clicks "Inbox 3"',
        'selects "OPTION" in "Colour"',
        'clicks "Red"',
        'clicks "Sync"',
        'clicks "Wipe"',
        'clicks "Second page"',
        'clicks "Home"',
        'clicks "Sign out"',
        'clicks "Preview"',
        'sees "Board of alice"',
    ]


def test_refused_password_is_reported_and_nothing_is_listed(suite):
    output = suite.run("record", suite.board.url, status=1, TESTER_PASSWORD="not-the-password")
    assert "Invalid password" in output
    assert "not-the-password" not in output
