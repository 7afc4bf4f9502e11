"""Tests that start programs; the related unit tests are in tests/unit/lab/artifacts/test_progress.py."""

import os
import select
from pathlib import Path

import pytest

from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import processes


def test_a_failing_command_shows_the_end_of_its_log(tmp_path: Path) -> None:
    with pytest.raises(UserError) as raised:
        processes.run(["sh", "-c", "seq 100; exit 3"], log=tmp_path / "log")
    assert "exited with status 3" in raised.value.says
    assert raised.value.says.splitlines()[1:] == [f"    {line}" for line in range(86, 101)]
    assert str(tmp_path / "log") in raised.value.change


def test_progress_callback_is_called_while_a_command_runs(tmp_path: Path) -> None:
    ticks: list[None] = []
    processes.run(["sleep", "1.2"], log=tmp_path / "log", tick=lambda: ticks.append(None))
    assert len(ticks) == 1


def test_an_interrupt_kills_the_command_and_its_children(tmp_path: Path) -> None:
    def interrupt() -> None:
        raise KeyboardInterrupt

    fifo = tmp_path / "fifo"
    os.mkfifo(fifo)
    reader = os.open(fifo, os.O_RDONLY | os.O_NONBLOCK)
    with pytest.raises(KeyboardInterrupt):
        processes.run(["sh", "-c", f"sleep 60 > '{fifo}' & wait"], log=tmp_path / "log", tick=interrupt)
    # The inner sleep was the pipe's only writer: the reader sees the end of the stream only after it has ended.
    hung_up = select.poll()
    hung_up.register(reader, 0)
    assert hung_up.poll(5000) == [(reader, select.POLLHUP)]
    os.close(reader)
