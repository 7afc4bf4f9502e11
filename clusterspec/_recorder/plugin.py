"""The last step of the temporary scenario that `clusterspec record` runs. The scenario's earlier steps sign in.

The step lists the page's controls, or records: `Recording` receives the browser's events, `Transcript` turns them into
steps, `Replica` names their elements in an offline copy of the page, and `Writer` formats the steps without secrets.
"""

from __future__ import annotations

import os
import secrets
import signal
import tempfile
from collections.abc import Callable, Generator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

import pytest

from clusterspec._recorder import listing
from clusterspec._recorder.naming import Replica
from clusterspec._recorder.recording import Recording
from clusterspec._recorder.sentences import Writer, strip_possible_secrets
from clusterspec._recorder.transcript import Transcript
from clusterspec.inventory.planned import to_plain_inventory
from clusterspec.probes.browser import _launch
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.session import CHROMIUM_FLAGS, strip_query
from clusterspec.runner.redactor import get_redactor
from clusterspec.steps.vocabulary.library.browser_sessions import BrowserSessions
from clusterspec.steps.vocabulary.library.journey import Journey
from clusterspec.steps.vocabulary.people import UserWindows

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Page

STEP = "the page is recorded"
CONFTEST = f"""\
from pytest_bdd import then

from {__name__} import record_page

pytest_plugins = ["clusterspec.plugin"]
then("{STEP}")(record_page)
"""
_JOB = pytest.StashKey["Job"]()
_KEYS = (
    "F8: expect the selected text, or the text under the pointer",
    "F9: hover",
    "F4: {} the clean-up steps",
)


@dataclass(slots=True, eq=False)
class Job:
    """A pytest plugin that carries the request to the step, and the result back.

    Attributes:
        save: Receives all lines after each change. None lists the page's controls instead of recording.
        announce: Receives the instructions for the user, once the browser is ready.
        lines: The steps and comments so far.
        left_out: How many controls the list omits.

    """

    save: Callable[[Sequence[str]], None] | None
    announce: Callable[[str], None]
    lines: list[str] = field(default_factory=list[str])
    url: str = ""
    left_out: int = 0
    is_finished: bool = False

    def pytest_configure(self, config: pytest.Config) -> None:
        """Make this job available to the step."""
        config.stash[_JOB] = self


def record_page(
    request: pytest.FixtureRequest,
    journey: Journey,
    browser_sessions: BrowserSessions,
    user_windows: UserWindows,
) -> None:
    """Record the user's actions in the current window, or list the controls of its page."""
    job, window = request.config.stash[_JOB], browser_sessions.get_session(None).window
    browser = window.visitor.context.browser
    assert browser is not None, "the window has no browser"  # noqa: S101 - a Then step must assert
    unique_word = f"unique{secrets.randbelow(9000) + 1000}"
    transcript: Transcript | None = None  # created later: it needs the replica, which needs the writer
    writer = Writer(
        get_redactor(request.config),
        (unique_word, str(journey.get_value("unique"))),
        _list_credentials(journey),
        lambda: transcript.list_typed_secrets() if transcript else (),
    )
    with _open_empty_page(browser, in_own_browser=job.save is not None) as empty_page:
        replica = Replica(empty_page, writer)
        user_windows.register_secrets()
        if job.save is None:
            page_listing = listing.list_steps(window, replica, writer)
            user_windows.register_secrets()
            job.lines, job.left_out = writer.format_steps(page_listing.steps), page_listing.left_out
            job.url = strip_possible_secrets(get_redactor(request.config).text(strip_query(window.page.url)))
        else:
            transcript = Transcript(replica)
            recording = Recording(
                window.visitor.context, replica, transcript, writer, journey.current.base_url
            )
            _record(job, recording, transcript, writer, unique_word, user_windows.register_secrets)
    job.is_finished = True


def _list_credentials(journey: Journey) -> list[str]:
    return list(to_plain_inventory(journey.sentence.inventory).credentials or ())


def _record(
    job: Job,
    recording: Recording,
    transcript: Transcript,
    writer: Writer,
    unique_word: str,
    register_secrets: Callable[[], None],
) -> None:
    def save(*, is_complete: bool = False) -> None:
        lines = writer.format_steps(transcript.list_steps(is_complete=is_complete))
        if lines != job.lines and job.save:
            job.lines = lines
            job.save(lines)

    def on_change() -> None:
        if not recording.has_dialog:
            register_secrets()
        save()

    def get_help() -> str:
        keys = "    ".join(_KEYS).format("end" if transcript.is_cleanup else "begin")
        return f"{job.lines[-1] if job.lines else 'Recording'}\n{keys}    Unique text: {unique_word}"

    recording.start()
    previous_handler = signal.signal(signal.SIGINT, lambda *_: setattr(recording, "is_stopped", True))
    try:
        lines = (
            "Recording. Work in the browser, then close its window or press Ctrl-C.",
            *(key.format("begin or end") for key in _KEYS),
            f"Type {unique_word} in names that must differ in each run; it is written as {{unique}}.",
        )
        job.announce("\n  ".join(lines))
        recording.follow(on_change, get_help)
    finally:
        signal.signal(signal.SIGINT, previous_handler)
        save(is_complete=True)


@contextmanager
def _open_empty_page(browser: Browser, *, in_own_browser: bool) -> Generator[Page]:
    """Open a page without network access. `in_own_browser` uses a headless browser, so that no window appears."""
    if in_own_browser:
        browser = browser.browser_type.launch(
            executable_path=_launch.find_program(headed=False),
            args=list(CHROMIUM_FLAGS),
            handle_sigint=False,
            env={**os.environ, "TMPDIR": _launch.choose_tmpdir(tempfile.gettempdir(), headed=False)},
        )
    context = browser.new_context(offline=True)
    try:
        yield context.new_page()
    finally:
        with suppress(BrowserError):
            (browser if in_own_browser else context).close()
