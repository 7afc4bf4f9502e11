"""Keeps the documents of a run current while it goes on, in a thread beside the one that deals the scenarios."""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Callable
from datetime import UTC, datetime

from clusterspec import text
from clusterspec.reports import publish, store, unfinished
from clusterspec.reports.model import Run
from clusterspec.reports.past import Past
from clusterspec.reports.recorder import Recorder
from clusterspec.state import atomic

_SHARE = 0.01
"""The page takes at most this share of one processor, unless it would then seem to be of a run that has stopped."""
_SLOWEST = unfinished.SILENCE / 4
_OTHERS_EVERY = 60.0
_OTHERS_SHARE = 0.005
"""Likewise the other documents, which matter before the end only if the run is killed."""


class LivePage:
    """Writes the documents of a recorder that does not refresh them itself, from ``start`` until ``stop``.

    The page is written also if nothing has happened: its age is all that tells a reader of a kill.
    """

    def __init__(
        self, recorder: Recorder, *, now: Callable[[], datetime] = lambda: datetime.now(UTC)
    ) -> None:
        self.bootstrap: unfinished.Bootstrap | None = None
        self._recorder = recorder
        self._now = now
        self._last: Past | None = None
        self._writing = threading.Lock()
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._keep_current, name="page", daemon=True)

    def start(self) -> None:
        """Replace all documents of the run before, and go on in a thread."""
        earlier = self._recorder.refresh_all_but_the_page().changes.runs
        self._last = next(
            (each for each in reversed(earlier) if each.finished and self._has_page(each)), None
        )
        self.write()
        self._thread.start()

    def stop(self) -> None:
        """Write nothing after this returns. It may be called again."""
        self._stopped.set()
        if self._thread.is_alive():
            self._thread.join()

    def write(self) -> bool:
        """Write the page now; returns whether it has the run. No failure costs a verdict: the end reports its own."""
        with self._writing:
            if self._stopped.is_set():
                return False
            run, redactor = self._recorder.redacted(), self._recorder.redactor
            try:
                page = _bytes(unfinished.render(run, self._now(), self.bootstrap, self._last))
                secrets = redactor.leaks(page, recurs=False)
                why = f"it contains a secret ({text.listed(list(secrets))})" if secrets else ""
            except Exception as problem:  # noqa: BLE001 - the reader must still learn that the run lives
                page, why = b"", f"of an error ({type(problem).__name__})"
            try:
                self._place(self._withheld(run, why) if why else page)
            except Exception:  # noqa: BLE001 - such as a full disk
                self._remove()
                return False
            return not why

    def _withheld(self, run: Run, why: str) -> bytes:
        page = _bytes(unfinished.withheld(run, self._now(), why))
        if secrets := self._recorder.redactor.leaks(page, recurs=False):
            raise store.SecretFound(publish.PAGE, secrets, ())
        return page

    def _place(self, page: bytes) -> None:
        folder = self._recorder.folder
        for place in publish.places(self._recorder.out, folder):
            placed = page if place == folder else page.replace(b'<a href="../', b'<a href="runs/')
            atomic.write(place / publish.PAGE, placed)

    def _remove(self) -> None:
        """An older page may be of another run, or have a secret that is known by now."""
        for place in publish.places(self._recorder.out, self._recorder.folder):
            with contextlib.suppress(OSError):
                (place / publish.PAGE).unlink()

    def _has_page(self, run: Past) -> bool:
        return (self._recorder.folder.with_name(run.id) / publish.PAGE).is_file()

    def _keep_current(self) -> None:
        pause, others_at = unfinished.EVERY, time.monotonic() + _OTHERS_EVERY
        published = self._state()
        while not self._stopped.wait(pause):
            pause = min(max(unfinished.EVERY, _cost(self.write) / _SHARE), _SLOWEST)
            if time.monotonic() >= others_at and (state := self._state()) != published:
                published, took = state, _cost(self._refresh_others)
                others_at = time.monotonic() + max(_OTHERS_EVERY, took / _OTHERS_SHARE)

    def _refresh_others(self) -> None:
        with contextlib.suppress(Exception):  # the page must go on, and the end reports its own
            self._recorder.refresh_all_but_the_page()

    def _state(self) -> tuple[int, int]:
        """Changes with each verdict, and with each secret."""
        return sum(
            map(unfinished.is_decided, self._recorder.run.scenarios)
        ), self._recorder.redactor.generation


def _cost(work: Callable[[], object]) -> float:
    """Do the work, and return its processor seconds."""
    begun = time.thread_time()
    work()
    return time.thread_time() - begun


def _bytes(page: str) -> bytes:
    return page.encode("utf-8", "backslashreplace")
