"""Draws a command's progress below its terminal output. Text is never interpreted as `rich` markup."""

import os
from typing import TextIO

from rich.console import Console, Group, RenderableType
from rich.live import Live
from rich.progress_bar import ProgressBar
from rich.table import Table
from rich.text import Text

from clusterspec.target.progress.status import ProgressStatus, format_minutes

_MAX_TASK_ROWS = 6
_MIN_BAR_WIDTH = 8
"""The narrowest bar that is worth drawing."""


class StatusArea:
    """The status area at the bottom of a terminal, which is redrawn in place. Not thread-safe."""

    def __init__(self, stream: TextIO, *, colours: bool = True) -> None:
        self._console = Console(
            file=stream,
            force_terminal=True,
            color_system="standard" if colours and not os.environ.get("NO_COLOR") else None,
            markup=False,
            emoji=False,
            highlight=False,
        )
        self._live = Live(
            console=self._console,
            auto_refresh=False,
            transient=True,
            redirect_stdout=False,
            redirect_stderr=False,
            vertical_overflow="crop",
        )

    def draw(self, status: ProgressStatus) -> None:
        """Redraw the status area."""
        self._measure()
        if not self._live.is_started:
            self._live.start()
            # rich hides the cursor. Keep it visible, because a killed or suspended command could not restore it.
            self._console.show_cursor()
        width, height = self._console.size
        self._live.update(render_status(status, width, height), refresh=True)

    def print(self, line: str, style: str = "") -> None:
        """Print a line above the drawing."""
        self._console.print(Text(line, style), soft_wrap=True)

    def close(self) -> None:
        """Remove the drawing."""
        self._live.stop()

    def _measure(self) -> None:
        """Read the terminal size from our own stream. rich would use the standard streams, which pytest captures."""
        try:
            width, height = os.get_terminal_size(self._console.file.fileno())
        except OSError, ValueError:
            return
        if width and height:
            self._console.size = width, height


def render_status(status: ProgressStatus, width: int, height: int) -> RenderableType:
    """The stage, a bar with the time left, and the work in progress; no line is wrapped."""
    lines: list[RenderableType] = [
        _render_line((status.stage, "bold"), f": {status.count}" if status.count else ""),
        _render_bar(status, width),
    ]
    max_rows = max(min(_MAX_TASK_ROWS, height - 4), 0)
    # Prefer waiting tasks, which have more informative rows.
    visible_rows = sorted(status.rows, key=lambda row: not row.detail)[:max_rows]
    for row in (candidate for candidate in status.rows if candidate in visible_rows):
        label = Text(row.what)
        if row.detail:
            label.truncate(max(width * 2 // 5, 10), overflow="ellipsis")
        lines.append(
            _render_line((f"{format_minutes(row.seconds):>6} ", "dim"), label, (f"  {row.detail}", "cyan"))
        )
    if max_rows and len(status.rows) > max_rows:
        lines.append(_render_line((f"       and {len(status.rows) - max_rows} more", "dim")))
    return Group(*lines)


def _render_bar(status: ProgressStatus, width: int) -> RenderableType:
    times = ", ".join(filter(None, (format_minutes(status.elapsed), status.left)))
    length = min(width - len(times) - 1, 50)
    if status.done is None or length < _MIN_BAR_WIDTH:
        return _render_line(times)
    grid = Table.grid(padding=(0, 1))
    grid.add_column(width=length)
    grid.add_row(
        ProgressBar(1.0, status.done, length, style="dim", complete_style="green"), _render_line(times)
    )
    return grid


def _render_line(*parts: str | Text | tuple[str, str]) -> Text:
    return Text.assemble(*parts, no_wrap=True, overflow="ellipsis")
