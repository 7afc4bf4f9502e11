"""Time a rerun of `clusterspec run --watch`, and the same actions in an open, signed-in Playwright page.

A rerun is timed from the save to the printed result. Both sides use the same Chromium and a small application on
loopback, alternately, after one warm-up round. The application responds at once in the first series, which exposes
every fixed cost, and after a delay in the second.
"""

import argparse
import html
import os
import secrets
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Generator, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl

lazy from playwright.sync_api import Page, sync_playwright

from clusterspec.core import suites
from clusterspec.probes.browser import launch
from clusterspec.probes.waiting import pause

_DELAYS_MS = (0, 200)
_EDITING_SECONDS = 2.0
"""The time between a result and the next save."""
_FEATURE = """\
@conformance
Feature: Notes

  @id:note
  Scenario: Round ROUND
    Given "alice" is signed in to "{extra.notes.url}"
    When she opens "/new"
    And she fills in "Title" with "Test {unique}"
    And she fills in "Text" with "Hello"
    And she clicks "Create"
    Then she sees "Test {unique}"
"""
_INVENTORY = """\
[cluster]
name = "notes"
provider = "none"

[extra.notes]
url = "{url}"

[users.alice]
password_credential = "alice"
hosts = ["{url}"]

[credentials.alice]
environment = "ALICE_PASSWORD"
"""
_LOGIN_PAGE = """<form method=post action=/login><label>Username <input name=user></label>
<label>Password <input name=password type=password></label><button>Sign in</button></form>"""
_NEW_NOTE_PAGE = """<form method=post action=/notes><label>Title <input name=title></label>
<label>Text <input name=text></label><button>Create</button></form>"""


class _Notes(BaseHTTPRequestHandler):
    delay_ms = 0
    title = ""

    def do_GET(self) -> None:
        content = _NEW_NOTE_PAGE if self.path == "/new" else f"<h1>{html.escape(_Notes.title)}</h1>"
        is_signed_in = "session=" in self.headers.get("Cookie", "")
        page = f"<a href=/logout>Sign out</a>{content}" if is_signed_in else _LOGIN_PAGE
        self._respond(HTTPStatus.OK, {"Content-Type": "text/html"}, f"<title>Notes</title>{page}".encode())

    def do_POST(self) -> None:
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        _Notes.title = form.get("title", "Notes")
        cookie = {"Set-Cookie": f"session={secrets.token_hex(16)}"} if self.path == "/login" else {}
        self._respond(HTTPStatus.SEE_OTHER, {"Location": "/", **cookie}, b"")

    def _respond(self, status: HTTPStatus, headers: Mapping[str, str], body: bytes) -> None:
        pause(self.delay_ms / 1000)
        self.send_response(status)
        for header in {**headers, "Content-Length": str(len(body))}.items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: object) -> None:  # noqa: A002 - http.server's name
        del format, args


def measure(args: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Time both sides `--runs` times for each delay."""
    with ExitStack() as stack:
        server = stack.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), _Notes))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        stack.callback(server.shutdown)
        url, suite = (
            f"http://127.0.0.1:{server.server_port}",
            Path(stack.enter_context(tempfile.TemporaryDirectory())),
        )
        watcher, page = stack.enter_context(_start_watching(suite, url)), stack.enter_context(_sign_in(url))
        for number in range(args.runs + 1):
            figures: dict[str, float] = {}
            for _Notes.delay_ms in _DELAYS_MS:
                pause(_EDITING_SECONDS)
                plain, rerun = _time_actions(page, url), _time_rerun(watcher, suite)
                series = f"responses after {_Notes.delay_ms} ms"
                figures |= {
                    f"{series}: Playwright, s": plain,
                    f"{series}: rerun, s": rerun,
                    f"{series}: ratio": rerun / plain,
                }
            if number:
                yield figures


@contextmanager
def _start_watching(suite: Path, url: str) -> Generator[subprocess.Popen[str]]:
    (suite / "features").mkdir()
    (suite / "features/notes.feature").write_text(_FEATURE, encoding="utf-8")
    (suite / "inventory.toml").write_text(_INVENTORY.format(url=url), encoding="utf-8")
    (suite / "conftest.py").write_text(f'pytest_plugins = ["{suites.PLUGIN}"]\n', encoding="utf-8")
    argv = [*suites.get_python_command(), "-m", "clusterspec", "run", "--watch"]
    environment = {**os.environ, "ALICE_PASSWORD": secrets.token_hex(16)}
    with subprocess.Popen(
        argv, cwd=suite, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True
    ) as watcher:
        try:
            _await_pass(watcher)
            yield watcher
        finally:
            watcher.send_signal(signal.SIGINT)


@contextmanager
def _sign_in(url: str) -> Generator[Page]:
    with sync_playwright() as playwright:
        program = launch.find_program(headed=False)
        page = playwright.chromium.launch(executable_path=program, args=["--disable-gpu"]).new_page()
        page.goto(url)
        page.get_by_role("button", name="Sign in").click()
        yield page


def _time_actions(page: Page, url: str) -> float:
    title, started_at = f"Test {secrets.token_hex(5)}", time.monotonic()
    page.goto(url)
    page.goto(f"{url}/new")
    page.get_by_label("Title").fill(title)
    page.get_by_label("Text").fill("Hello")
    page.get_by_role("button", name="Create").click()
    page.get_by_text(title).wait_for()
    return time.monotonic() - started_at


def _time_rerun(watcher: subprocess.Popen[str], suite: Path) -> float:
    started_at = time.monotonic()
    (suite / "features/notes.feature").write_text(
        _FEATURE.replace("ROUND", str(started_at)), encoding="utf-8"
    )
    _await_pass(watcher)
    return time.monotonic() - started_at


def _await_pass(watcher: subprocess.Popen[str]) -> None:
    output = ""
    for line in watcher.stdout or ():
        output += line
        if line.startswith("PASS "):
            return
        if line.startswith(("1 fail", "1 unknown", "1 not-run", "no scenario")):
            break
    raise OSError(f"the scenario did not pass:\n{output}")
