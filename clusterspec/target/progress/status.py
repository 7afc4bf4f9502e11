"""A snapshot of a command's progress."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class TaskRow:
    """A running task: its name (`what`), its elapsed `seconds`, and the condition that it waits for (`detail`)."""

    what: str
    seconds: float
    detail: str


@dataclass(frozen=True, slots=True)
class ProgressStatus:
    """The progress of a command at one moment.

    Attributes:
        count: The progress within the stage as text, or "".
        elapsed: The seconds since the command started.
        left: The remaining time as text, such as "about 3 min left", or "" if unknown.
        done: The completed fraction from 0 to 1, or None if unknown.
        rows: The running tasks, oldest first.

    """

    stage: str
    count: str
    elapsed: float
    left: str
    done: float | None
    rows: tuple[TaskRow, ...]

    def __str__(self) -> str:
        return f"{self.stage}: {', '.join(filter(None, (self.count, self.left)))}".removesuffix(": ")


def format_minutes(seconds: float) -> str:
    """Format seconds as minutes and seconds, such as ``12:05``."""
    return "{}:{:02d}".format(*divmod(int(seconds), 60))
