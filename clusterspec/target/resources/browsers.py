"""Manages this process's browser, and cleans up browsers that killed processes left running."""

import hashlib
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

from clusterspec.probes.browser.session import Browser
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import NO_PROGRESS, NeverHappened, Progress
from clusterspec.target.resources import process_locks
from clusterspec.target.resources.base import ResourceFactory
from clusterspec.target.resources.run import RunIdentity

KIND = "browsers"
"""The category name of the locked temporary directories that hold the browsers' files."""


class Browsers(ResourceFactory[Browser]):
    """Keeps one browser running, and restarts it when different root CAs must be trusted."""

    def __init__(
        self, run: RunIdentity, *, headed: bool = False, slowmo_ms: float = 0, shares_lab: bool = False
    ) -> None:
        self._run, self._headed, self._slowmo_ms = run, headed, slowmo_ms
        self._shares_lab = shares_lab
        self._stack = ExitStack()
        self._browser: Browser | None = None
        self._roots_digest = ""

    def make(self, roots: Path | None) -> Browser:
        """Return a browser that trusts only the CAs in this PEM file, or the public CAs if it is None."""
        roots_digest = hashlib.sha256(roots.read_bytes()).hexdigest() if roots else "public"
        if self._browser is None or roots_digest != self._roots_digest:
            self.remove()
            folder = self._stack.enter_context(process_locks.create_locked_folder(KIND, self._run.nonce))
            self._browser = self._stack.enter_context(self._create_browser(folder, roots))
            self._roots_digest = roots_digest
        return self._browser

    def _create_browser(self, folder: Path, roots: Path | None) -> Browser:
        return Browser(
            folder, roots, headed=self._headed, slowmo_ms=self._slowmo_ms, shares_lab=self._shares_lab
        )

    def remove(self, progress: Progress = NO_PROGRESS) -> None:
        """Close the browser and remove its files."""
        del progress  # closing the browser is too quick to need progress messages
        self._browser = None
        self._stack.close()

    def sweep(self) -> Iterator[str]:
        """Kill orphaned browsers, remove their directories, and yield the paths.

        Raises CannotObserve if a browser does not exit, after removing all the others.
        """
        failures: list[str] = []
        for orphaned_folder in process_locks.find_orphaned_folders(KIND):
            try:
                process_locks.remove(orphaned_folder)
            except NeverHappened as timeout:
                failures.append(f"the browser did not exit: {timeout.story.history[-1].value}")
            else:
                yield str(orphaned_folder)
        if failures:
            raise CannotObserve(
                "the cleanup of an earlier run's browser", "this machine", "; ".join(failures)
            )
