"""Waits for a reason to rerun or stop: a saved file, Enter or Ctrl-C."""

import os
import select
import signal
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from types import FrameType

from clusterspec.cli.watch.files import WatchedFiles

_POLL_SECONDS = 0.03
_STOPPING = b"\nStopping after the clean-up. Press Ctrl-C again to exit at once.\n"


class Triggers:
    """The events that no rerun has handled yet: saved files, the Enter key, and a request to stop."""

    def __init__(
        self, files: WatchedFiles, keyboard: int | None, terminal: int, while_idle: Callable[[], None]
    ) -> None:
        """`keyboard` and `terminal` are the descriptors for input and output. `while_idle` is called at every poll."""
        self._terminal, self._is_waiting = terminal, False
        self.saved: set[Path] = set()
        self.has_enter = self.is_stopping = False
        self._files, self._while_idle = files, while_idle
        self._keyboards = [] if keyboard is None else [keyboard]

    def handle_signal(self, number: int, _frame: FrameType | None) -> None:
        """Stop at the next safe point. An exception inside a Playwright call would break the browser's clean-up."""
        if self.is_stopping and number == signal.SIGINT:
            # Playwright may hang after an exception. Its driver closes the browser when this process exits.
            os._exit(128 + number)
        if not self._is_waiting:
            with suppress(OSError):
                os.write(self._terminal, _STOPPING)
        self.is_stopping = True

    def poll(self, seconds: float = 0.0) -> bool:
        """Collect the events of the next `seconds`, and return whether any is pending."""
        for keyboard in select.select(self._keyboards, [], [], seconds)[0]:
            try:
                typed = os.read(keyboard, 4096)
            except OSError:
                typed = b""
            if not typed:
                self._keyboards.clear()
            self.has_enter |= b"\n" in typed
        self.saved |= self._files.poll_changes()
        return bool(self.saved or self.has_enter or self.is_stopping)

    def wait(self) -> None:
        """Return as soon as an event is pending."""
        seconds, self._is_waiting = 0.0, True
        while not self.poll(seconds):
            self._while_idle()
            seconds = _POLL_SECONDS
        self._is_waiting = False

    def clear(self) -> None:
        """Mark the saved files and Enter as handled."""
        self.saved, self.has_enter = set(), False
