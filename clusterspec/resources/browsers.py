"""The browser of this process, and those that dead processes left running."""

from __future__ import annotations

import hashlib
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

from clusterspec.probes.browser.session import Browser
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import SILENT, NeverHappened, Progress
from clusterspec.resources import process_locks
from clusterspec.resources.base import Maker
from clusterspec.resources.run import Run

KIND = "browsers"


class Browsers(Maker[Browser]):
    """One browser at a time; it is restarted when other root certificates are to be trusted."""

    def __init__(self, run: Run) -> None:
        self._run = run
        self._standing = ExitStack()
        self._browser: Browser | None = None
        self._trusts = ""

    def make(self, roots: Path | None) -> Browser:
        """Return the browser that trusts only these roots (PEM; None: those of the public web)."""
        trusts = hashlib.sha256(roots.read_bytes()).hexdigest() if roots else "public"
        if self._browser is None or trusts != self._trusts:
            self.remove()
            folder = self._standing.enter_context(process_locks.folder(KIND, self._run.nonce))
            self._browser = self._standing.enter_context(Browser(folder, roots))
            self._trusts = trusts
        return self._browser

    def remove(self, progress: Progress = SILENT) -> None:
        """End the browser and remove its files."""
        del progress  # it takes no time
        self._browser = None
        self._standing.close()

    def sweep(self) -> Iterator[str]:
        """End the browsers that dead processes left, and remove their files; return their folders.

        Raises:
            CannotObserve: one does not end; all others are removed.

        """
        failures: list[str] = []
        for left in process_locks.dead(KIND):
            try:
                process_locks.remove(left)
            except NeverHappened as never:
                failures.append(f"it does not end: {never.story.history[-1].value}")
            else:
                yield str(left)
        if failures:
            raise CannotObserve("a browser of an earlier run removed", "this machine", "; ".join(failures))
