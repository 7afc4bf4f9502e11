"""Build artifacts in the background, so that each build unit waits only for the artifacts that it needs.

All images form one artifact, which the `containerd` unit waits for, so everything is built before the first pod
starts. Variants and already running labs wait for all artifacts first. Waiting for an artifact does not count against
the unit's readiness timeout, nor against `timeouts.bootstrap` while no other unit is working.
"""

import contextlib
import os
import threading
from collections.abc import Callable, Generator, Iterable, Sequence

from clusterspec.lab.artifacts.lanes import Lanes
from clusterspec.target.programs.progress import Progress, Task

_POLL_SECONDS = 1.0
"""Seconds after which a wait returns, so that its caller can show progress or give up."""


class Supply:
    """Tracks which of the named artifacts are ready. Thread-safe."""

    def __init__(self, names: Sequence[str], progress: Progress) -> None:
        self.names = tuple(names)
        self.lanes = Lanes(progress)
        self.failure: BaseException | None = None
        """The first build error, which cancelled all other builds."""
        self._ready: set[str] = set()
        self._changed = threading.Condition()

    def job(self, name: str, obtain: Callable[[Task], object]) -> Callable[[], None]:
        """Return a job that builds one artifact by calling `obtain`, and then marks the artifact as ready."""

        def run() -> None:
            obtain(Task(self.lanes.progress, name, self.names.index(name) + 1, len(self.names)))
            with self._changed:
                self._ready.add(name)
                self._changed.notify_all()

        return run

    @contextlib.contextmanager
    def run_in_background(self, *lanes: Sequence[Callable[[], object]], niceness: int = 0) -> Generator[None]:
        """Run the build sequences during this block. On exit, wait for them, or cancel them after an error."""

        def run() -> None:
            try:
                if niceness:
                    os.nice(niceness)  # on Linux, this affects only this thread and its children
                self.lanes.run(*lanes)
            except BaseException as error:  # noqa: BLE001 - raised in each thread that waits
                with self._changed:
                    self.failure = error
                    self._changed.notify_all()

        thread = threading.Thread(target=run, name="artifacts", daemon=True)
        thread.start()
        try:
            yield
            self.wait(self.names)
        except BaseException:
            self.lanes.end()
            raise
        finally:
            thread.join()

    def poll_pending(self, names: Iterable[str]) -> tuple[str, ...]:
        """Wait up to a second and return the artifacts that are still not ready. Raises the error of a failed build."""
        wanted = set(names)
        if unknown := wanted.difference(self.names):
            raise LookupError(f"no artifact is called {', '.join(sorted(unknown))}")
        with self._changed:
            self._changed.wait_for(lambda: self.failure or wanted <= self._ready, _POLL_SECONDS)
            if self.failure:
                raise self.failure
            return tuple(sorted(wanted - self._ready))

    def wait(self, names: Sequence[str], tick: Callable[[], None] = lambda: None) -> None:
        """Wait until these artifacts are ready, calling ``tick`` about every second. Raises a failed build's error."""
        while self.poll_pending(names):
            tick()
