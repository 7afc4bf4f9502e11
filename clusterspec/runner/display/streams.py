"""Lets the live progress display, which writes from its own thread, share the terminal with pytest."""

import contextlib
import io
import os
import time
from collections.abc import Callable, Generator
from typing import Any, TextIO, cast

from clusterspec.core.text import sanitize_text

# pytest has no public way to learn or change where its reporter writes, or what it prints for each test.
# ruff: noqa: SLF001


class _LineAlignedStream:
    """A stream that ends pytest's unfinished output line before it writes."""

    def __init__(self, stream: TextIO, reporter: Any) -> None:
        self._stream, self._reporter = stream, reporter

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)

    def write(self, text: str) -> int:
        writer = self._reporter._tw
        if writer.width_of_current_line:
            writer._current_line, self._reporter.currentfspath = "", None
            self._stream.write("\n")
        return self._stream.write(text)


class _LineForwarder(io.TextIOBase):
    """A stream that passes each complete line to a callback."""

    def __init__(self, say: Callable[[str], None]) -> None:
        self._print_line, self._partial_line = say, ""

    def write(self, text: str) -> int:
        *complete_lines, self._partial_line = (self._partial_line + text).split("\n")
        for line in filter(None, complete_lines):
            self._print_line(sanitize_text(line.rpartition("\r")[2]))
        return len(text)


@contextlib.contextmanager
def open_uncaptured(reporter: Any) -> Generator[TextIO]:
    """A stream to the reporter's terminal that pytest does not capture. Open it while nothing is captured."""
    file = reporter._tw._file
    with contextlib.ExitStack() as stack:
        stack.enter_context(contextlib.suppress(BrokenPipeError))
        # A stream in memory has no descriptor, and none that could be captured.
        with contextlib.suppress(OSError):
            file.flush()
            file = stack.enter_context(
                os.fdopen(os.dup(file.fileno()), "w", encoding=file.encoding, errors="backslashreplace")
            )
        yield cast("TextIO", _LineAlignedStream(file, reporter))


@contextlib.contextmanager
def redirect_output(reporter: Any, say: Callable[[str], None]) -> Generator[None]:
    """Pass each line of pytest's output to the callback ``say``, so that it does not corrupt a live display."""
    writer = reporter._tw
    if writer.width_of_current_line:
        reporter.line("")
    reporter.flush()
    file, writer._file = writer._file, _LineForwarder(say)
    try:
        yield
    finally:
        writer._file = file


def hide_test_progress(reporter: Any) -> None:
    """Stop pytest from printing file names and percentages. ``pytest_report_teststatus`` controls the dots."""
    reporter.showfspath = reporter._show_progress_info = False


def append_to_summary(reporter: Any, words: str, begun: float) -> None:
    """Append the text ``words`` to pytest's summary line, which must stay last because scripts parse it.

    ``begun`` is the `time.monotonic` value at the start of the run.
    """

    def summary_stats() -> None:
        parts, colour = reporter.build_summary_stats_line()
        line = f"{', '.join(text for text, _ in parts)} in {time.monotonic() - begun:.2f}s; {words}"
        if reporter.verbosity >= 0:
            reporter.write_sep("=", line, **{colour: True})
        elif reporter.verbosity == -1:
            reporter.write_line(line, **{colour: True})

    reporter.summary_stats = summary_stats
