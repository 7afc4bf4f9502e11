"""A command of a rebuild gets at most one interrupt, and is never killed."""

import os
import signal
import threading
from pathlib import Path

import pytest

from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target import watched_commands
from clusterspec.target.watched_commands import StillRunning, TimeLimits

ONCE = "trap 'echo interrupted; exit 7' INT; echo begun; for i in 1 2 3 4 5 6 7 8; do sleep 1; done"
DEAF = "trap '' INT; echo begun; for _ in $(seq 600); do [ -e end ] && break; sleep 0.1; done"


def await_trap(log: Path) -> None:
    """Wait until the script handles the interrupt: the time limits begin after this."""
    eventually(
        log.read_text, bool, expected="the script has begun", timeouts=Timeouts(within=30.0, every=0.01)
    )


def run(script: str, log: Path, limits: TimeLimits) -> watched_commands.CommandExit:
    return watched_commands.run(
        ["sh", "-c", script], log.parent, os.environ, log, limits, started=lambda _: await_trap(log)
    )


@pytest.mark.parametrize(
    ("limits", "why"),
    [
        (TimeLimits(deadline=0.3, silence=60), "it took more than 0.3 s"),
        (TimeLimits(deadline=60, silence=0.3), "it printed nothing for 0.3 s"),
    ],
    ids=["deadline", "silence"],
)
def test_a_command_that_takes_too_long_is_interrupted_once(
    tmp_path: Path, limits: TimeLimits, why: str
) -> None:
    ended = run(ONCE, tmp_path / "log", limits)
    assert (ended.code, ended.stopped) == (7, why)
    assert (tmp_path / "log").read_text().count("interrupted") == 1
    assert (tmp_path / "log").stat().st_mode & 0o777 == 0o600


def test_only_the_first_ctrl_c_is_forwarded_to_the_command(tmp_path: Path) -> None:
    # The command lives until both were sent: a later one would end the process of the tests.
    script = "trap 'echo interrupted' INT; echo begun; until [ -e sent ]; do sleep 0.1; done; sleep 1; exit 7"
    log, soon = tmp_path / "log", Timeouts(within=30.0, every=0.01)

    def press_twice() -> None:
        try:
            for word in ("begun", "interrupted"):
                eventually(log.read_text, lambda said, word=word: word in said, expected=word, timeouts=soon)
                os.kill(os.getpid(), signal.SIGINT)
        finally:
            (tmp_path / "sent").touch()

    def started(_group: int) -> None:
        threading.Thread(target=press_twice).start()

    ended = watched_commands.run(
        ["sh", "-c", script], tmp_path, os.environ, log, TimeLimits(60, 60), started=started
    )
    assert (ended.code, ended.stopped) == (7, "SIGINT")
    assert (tmp_path / "log").read_text().count("interrupted") == 1


def test_a_command_that_ignores_the_interrupt_is_left_alone(tmp_path: Path) -> None:
    groups: list[int] = []

    def started(group: int) -> None:
        groups.append(group)
        await_trap(tmp_path / "log")

    with pytest.raises(StillRunning, match="still runs") as left:
        watched_commands.run(
            ["sh", "-c", DEAF],
            tmp_path,
            os.environ,
            tmp_path / "log",
            TimeLimits(0.2, 60, grace=0.3),
            started=started,
        )
    assert watched_commands.is_group_running(groups[0])
    (tmp_path / "end").touch()
    left.value.command.wait()
    assert not watched_commands.is_group_running(groups[0])


def test_stream_activity_resets_the_silence_timeout(tmp_path: Path) -> None:
    ticks = iter(range(10_000))
    limits = TimeLimits(60, silence=0.5)
    assert (
        watched_commands.run(
            ["sleep", "1"], tmp_path, os.environ, tmp_path / "log", limits, tick=ticks.__next__
        ).code
        == 0
    )
