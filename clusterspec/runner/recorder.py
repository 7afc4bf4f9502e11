"""The last step of the temporary scenario that `clusterspec record` runs. The scenario's earlier steps sign in.

The step lists the page's controls, or records: `Recording` receives the browser's events, `Transcript` turns them into
steps, `Replica` names their elements in an offline copy of the page, and `Writer` formats the steps without secrets.
`Planner` arranges them as a scenario. In a second run of the temporary scenario, the step replays that plan.
"""

import os
import re
import secrets
import signal
import tempfile
from collections.abc import Callable, Generator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field, replace
from functools import partial

import pytest
lazy from playwright.sync_api import Browser, Page

from clusterspec.core.text import pluralize
from clusterspec.journeys.recorder import listing
from clusterspec.journeys.recorder.naming import Replica
from clusterspec.journeys.recorder.plan import Plan, Planner
from clusterspec.journeys.recorder.recording import Recording
from clusterspec.journeys.recorder.replay import Replay, ReplayResult
from clusterspec.journeys.recorder.sentences import Step, Writer, strip_possible_secrets
from clusterspec.journeys.recorder.transcript import Transcript
from clusterspec.journeys.shared.people import UserWindows
from clusterspec.journeys.steps.browser_sessions import BrowserSessions
from clusterspec.journeys.steps.journey import Journey
from clusterspec.probes.browser import launch
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.session import CHROMIUM_FLAGS, strip_query
from clusterspec.probes.web.titles import extract_application_name
from clusterspec.runner.evidence.redactor import get_redactor
from clusterspec.target.inventory.views import to_plain_inventory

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
    "F7: undo the last step",
    "F4: {} the clean-up steps",
)
_READ_NAME_SCRIPT = """() => [
    document.querySelector("meta[name=application-name], meta[property='og:site_name']")?.content || document.title,
    [...document.querySelectorAll("a, h1, h2, h3")].map(each => each.textContent.trim()),
]"""
_VERSION = re.compile(r"\s+v?\d+\.\d\S*.*")


@dataclass(slots=True, eq=False)
class Job:
    """A pytest plugin that carries the request to the step, and the result back.

    Attributes:
        save: Receives all lines after each change. None lists the page's controls instead of recording.
        announce: Receives the instructions for the user, once the browser is ready.
        store_file: Copies an uploaded file into the suite, and returns its path there, or "".
        notice: The last line of the instructions.
        application: The name that the application gives itself, or "".
        recorded: The result of the recording. If it is set, the step replays it.
        lines: The steps and comments so far.
        left_out: How many controls the list omits.

    """

    save: Callable[[Sequence[str]], None] | None
    announce: Callable[[str], None]
    store_file: Callable[[str, bytes], str] = lambda *_: ""
    notice: str = ""
    application: str = ""
    recorded: tuple[Plan, Writer] | None = None
    replayed: ReplayResult | None = None
    lines: list[str] = field(default_factory=list[str])
    url: str = ""
    left_out: int = 0
    is_finished: bool = False

    def write(self, plan: Plan, writer: Writer) -> None:
        """Save a plan's steps, if they have changed."""
        self.recorded, lines = (plan, writer), writer.format_steps(plan.list_steps())
        if lines != self.lines and self.save:
            self.lines = lines
            self.save(lines)

    def pytest_configure(self, config: pytest.Config) -> None:
        """Make this job available to the step."""
        config.stash[_JOB] = self


def record_page(
    request: pytest.FixtureRequest,
    journey: Journey,
    browser_sessions: BrowserSessions,
    user_windows: UserWindows,
) -> None:
    """Record the user's actions in the current window, replay them, or list the controls of its page."""
    job, window = request.config.stash[_JOB], browser_sessions.get_session(None).window
    redactor = get_redactor(request.config)
    if job.recorded:
        result = Replay(*job.recorded, request.getfixturevalue, job.announce).run()
        user_windows.register_secrets()
        job.replayed = replace(result, reason=redactor.text(result.reason))
        job.write(*job.recorded)
        return
    browser = window.visitor.context.browser
    assert browser is not None, "the window has no browser"  # noqa: S101 - a Then step must assert
    unique_words = (f"unique{secrets.randbelow(9000) + 1000}", str(journey.get_value("unique")))
    transcript: Transcript | None = None  # created later: it needs the replica, which needs the writer
    writer = Writer(
        redactor,
        unique_words,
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
            job.url = strip_possible_secrets(redactor.text(strip_query(window.page.url)))
        else:
            job.application = _read_application_name(window.page, writer)
            transcript = Transcript(
                replica, lambda name, data: "" if redactor.leaks(data) else job.store_file(name, data)
            )
            base_url = journey.current.base_url
            recording = Recording(window.visitor.context, replica, transcript, writer, base_url)
            recording.start(unique_words)
            planner = partial(Planner, writer=writer, start_url=window.page.url, base_url=base_url)
            _record(
                job, recording, transcript, writer, planner, unique_words[0], user_windows.register_secrets
            )
    job.is_finished = True


def _read_application_name(page: Page, writer: Writer) -> str:
    """Return the name in the page's title, unless it is a secret."""
    with suppress(BrowserError):
        title, headings = page.evaluate(_READ_NAME_SCRIPT)
        name = _VERSION.sub("", extract_application_name(str(title)))
        # A title may name only the page, which is then an entry of the navigation and the end of the URL.
        is_page = name.lower() in re.split(r"[/#?=]", page.url.lower())[3:] and name in headings
        return name if name and writer.can_name(name) and not is_page else ""
    return ""


def _list_credentials(journey: Journey) -> list[str]:
    return list(to_plain_inventory(journey.sentence.inventory).credentials or ())


def _record(
    job: Job,
    recording: Recording,
    transcript: Transcript,
    writer: Writer,
    planner: Callable[[Sequence[Step]], Planner],
    unique_word: str,
    register_secrets: Callable[[], None],
) -> None:
    printed: list[str] = []

    def save(*, is_complete: bool = False) -> None:
        steps = transcript.list_steps(is_complete=is_complete)
        lines = [text or " ".join(comments) for comments, text in map(writer.format_step, steps)]
        pairs = enumerate(zip(printed, lines, strict=False))
        kept = next((index for index, (old, new) in pairs if old != new), min(len(printed), len(lines)))
        for line in (*(f"- {line}" for line in printed[kept:]), *(f"+ {line}" for line in lines[kept:])):
            job.announce(line)
        printed[:] = lines
        job.write(planner(steps).build(), writer)

    def stop(*_: object) -> None:
        recording.is_stopped = True
        job.announce(f"Finishing the recording; {pluralize(recording.backlog, 'event')} to go.")

    def on_change() -> None:
        if not recording.has_dialog:
            register_secrets()
        save()

    def get_help() -> str:
        keys = "    ".join(_KEYS).format("end" if transcript.is_cleanup else "begin")
        return f"{printed[-1] if printed else 'Recording'}\n{keys}    Unique text: {unique_word}"

    previous_handler = signal.signal(signal.SIGINT, stop)
    try:
        lines = (
            "Recording. Work in the browser, then close its window or press Ctrl-C.",
            *(key.format("begin or end") for key in _KEYS),
            f"Type {unique_word} in names that must differ in each run; it is written as {{unique}}.",
            job.notice,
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
            executable_path=launch.find_program(headed=False),
            args=list(CHROMIUM_FLAGS),
            handle_sigint=False,
            env={**os.environ, "TMPDIR": launch.choose_tmpdir(tempfile.gettempdir(), headed=False)},
        )
    context = browser.new_context(offline=True)
    try:
        yield context.new_page()
    finally:
        with suppress(BrowserError):
            (browser if in_own_browser else context).close()
