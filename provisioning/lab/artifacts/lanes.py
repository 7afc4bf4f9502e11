"""Run sequences of builds side by side; the first failure, or an interrupt, ends them all."""

from __future__ import annotations

import threading
from collections.abc import Callable, Sequence
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait

from clusterspec.provisioning.lab.artifacts.progress import Progress, Tick


class _Ended(BaseException):
    """Another lane has failed, or nobody waits for the builds any more."""


class Lanes:
    """Builds report to `progress`, and learn there, at their next tick, that they must end."""

    def __init__(self, progress: Progress) -> None:
        self._progress = progress
        self._ended = threading.Event()

    def progress(self, tick: Tick) -> None:
        """Pass a tick on, unless the lanes have ended."""
        self.go_on()
        self._progress(tick)

    def end(self) -> None:
        """Let every build end at its next tick."""
        self._ended.set()

    def go_on(self) -> None:
        """Raise if the lanes have ended."""
        if self._ended.is_set():
            raise _Ended

    def run(self, *lanes: Sequence[Callable[[], object]]) -> None:
        """Run each sequence in a thread; raise the first error when all have ended."""

        def through(lane: Sequence[Callable[[], object]]) -> None:
            for job in lane:
                self.go_on()
                job()

        with ThreadPoolExecutor(len(lanes)) as pool:
            try:
                done, _ = wait([pool.submit(through, lane) for lane in lanes], return_when=FIRST_EXCEPTION)
                for finished in done:
                    finished.result()
            except BaseException:
                self.end()
                raise
