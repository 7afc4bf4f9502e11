"""Run sequences of builds (lanes) in parallel. The first failure or an interrupt cancels all of them."""

import threading
from collections.abc import Callable, Sequence
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait

from clusterspec.target.programs.progress import Progress, Tick


class _Cancelled(BaseException):
    """Another lane has failed, or nobody waits for the builds any more."""


class Lanes:
    """Parallel build sequences. After cancellation, a build stops the next time that it reports progress."""

    def __init__(self, progress: Progress) -> None:
        self._progress = progress
        self._cancelled = threading.Event()

    def progress(self, tick: Tick) -> None:
        """Forward a progress update, or raise if the builds were cancelled."""
        self.raise_if_cancelled()
        self._progress(tick)

    def end(self) -> None:
        """Cancel every build at its next progress update."""
        self._cancelled.set()

    def raise_if_cancelled(self) -> None:
        """Raise if the builds were cancelled."""
        if self._cancelled.is_set():
            raise _Cancelled

    def run(self, *lanes: Sequence[Callable[[], object]]) -> None:
        """Run each sequence in a thread; raise the first error when all have ended."""

        def run_lane(lane: Sequence[Callable[[], object]]) -> None:
            for job in lane:
                self.raise_if_cancelled()
                job()

        with ThreadPoolExecutor(len(lanes)) as pool:
            try:
                done, _ = wait([pool.submit(run_lane, lane) for lane in lanes], return_when=FIRST_EXCEPTION)
                for finished in done:
                    finished.result()
            except BaseException:
                self.end()
                raise
