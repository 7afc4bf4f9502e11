"""Updates the report files of a run in progress, from a background thread of the main pytest process.

``index.html`` is rewritten every few seconds. The other files, such as ``results.json``, are rewritten at most once
a minute.
"""

import contextlib
import threading
import time
from collections.abc import Callable
from datetime import UTC, datetime

from clusterspec.core import text
from clusterspec.core.state import atomic
from clusterspec.reports import publish
from clusterspec.reports.pages import unfinished
from clusterspec.reports.record import history, store
from clusterspec.reports.record.model import Run
from clusterspec.reports.record.past import PastRun
from clusterspec.reports.record.recorder import Recorder

_PAGE_CPU_SHARE = 0.01
"""Maximum fraction of one CPU for the page. It is exceeded if the run would otherwise appear stopped."""
_MAX_INTERVAL_SECONDS = unfinished.STALE_AFTER_SECONDS / 4
_OTHER_FILES_INTERVAL_SECONDS = 60.0
_OTHER_FILES_CPU_SHARE = 0.005
"""The CPU fraction for the other report files, which matter before the end only if the run is killed."""


class LivePage:
    """Periodically writes a recorder's report files, from ``start`` until ``stop``.

    The page is rewritten even if nothing has changed, because only its age tells a reader that the run was killed.
    """

    def __init__(
        self, recorder: Recorder, *, now: Callable[[], datetime] = lambda: datetime.now(UTC)
    ) -> None:
        self.bootstrap: unfinished.Bootstrap | None = None
        self._recorder = recorder
        self._now = now
        self._previous_run: PastRun | None = None
        self._write_lock = threading.Lock()
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._keep_current, name="page", daemon=True)

    def start(self) -> None:
        """Replace the previous run's report files and start the background thread."""
        earlier = self._recorder.refresh_all_but_the_page().before.runs
        self._previous_run = next((past for past in earlier if past.finished and self._has_page(past)), None)
        self.write()
        self._thread.start()

    def stop(self) -> None:
        """Stop the thread; nothing is written after this returns. Idempotent."""
        self._stopped.set()
        if self._thread.is_alive():
            self._thread.join()

    def write(self) -> bool:
        """Write the page now. Errors here never affect the run's verdict.

        Return False if nothing was written, or if the content was withheld because of a secret or an error.
        """
        with self._write_lock:
            if self._stopped.is_set():
                return False
            run, redactor = self._recorder.redacted(), self._recorder.redactor
            try:
                page = _encode(unfinished.render(run, self._now(), self.bootstrap, self._previous_run))
                secrets = redactor.leaks(page, recurs=False)
                reason = f"it contains a secret ({text.join_with_and(list(secrets))})" if secrets else ""
            except Exception as problem:  # noqa: BLE001 - the reader must still learn that the run is active
                page, reason = b"", f"of an error ({type(problem).__name__})"
            try:
                self._write_copies(self._render_withheld(run, reason) if reason else page)
            except Exception:  # noqa: BLE001 - such as a full disk
                self._remove()
                return False
            return not reason

    def _render_withheld(self, run: Run, reason: str) -> bytes:
        page = _encode(unfinished.render_withheld(run, self._now(), reason))
        if secrets := self._recorder.redactor.leaks(page, recurs=False):
            raise store.SecretFound(publish.PAGE, secrets, ())
        return page

    def _write_copies(self, page: bytes) -> None:
        folder = self._recorder.folder
        for destination in publish.list_destinations(self._recorder.out, folder):
            relinked = (
                page
                if destination == folder
                else publish.relocate_to_top(destination, folder.name, publish.PAGE, page)
            )
            atomic.write(destination / publish.PAGE, relinked)

    def _remove(self) -> None:
        """Delete the page: an older version may show another run or a secret that has since become known."""
        for destination in publish.list_destinations(self._recorder.out, self._recorder.folder):
            with contextlib.suppress(OSError):
                (destination / publish.PAGE).unlink()

    def _has_page(self, run: PastRun) -> bool:
        return (history.locate_run(self._recorder.out, run) / publish.PAGE).is_file()

    def _keep_current(self) -> None:
        pause = unfinished.REFRESH_SECONDS
        other_files_due_at = time.monotonic() + _OTHER_FILES_INTERVAL_SECONDS
        published_progress = self._get_progress()
        while not self._stopped.wait(pause):
            affordable_pause = _measure_cpu(self.write) / _PAGE_CPU_SHARE
            pause = min(max(unfinished.REFRESH_SECONDS, affordable_pause), _MAX_INTERVAL_SECONDS)
            if time.monotonic() < other_files_due_at:
                continue
            progress = self._get_progress()
            if progress != published_progress:
                published_progress = progress
                affordable_pause = _measure_cpu(self._refresh_others) / _OTHER_FILES_CPU_SHARE
                other_files_due_at = time.monotonic() + max(_OTHER_FILES_INTERVAL_SECONDS, affordable_pause)

    def _refresh_others(self) -> None:
        with contextlib.suppress(Exception):  # the final write reports any error that persists
            self._recorder.refresh_all_but_the_page()

    def _get_progress(self) -> tuple[int, int]:
        """Return a value that changes with each new verdict or secret."""
        verdict_count = sum(map(unfinished.is_decided, self._recorder.run.scenarios))
        return verdict_count, self._recorder.redactor.generation


def _measure_cpu(work: Callable[[], object]) -> float:
    """Call a function and return the CPU seconds that it used."""
    started_at = time.thread_time()
    work()
    return time.thread_time() - started_at


def _encode(page: str) -> bytes:
    return page.encode("utf-8", "backslashreplace")
