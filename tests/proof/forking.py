"""A plugin for the runs under proof: the owner of a run forks its workers.

A worker that execnet starts imports the project again, which takes longer than most scenarios. The matrix starts about
400 workers. All are forked before the owner has a thread, a lock or a connection.
"""

from __future__ import annotations

import atexit
import gc
import os
import signal
import sys
import traceback
from collections.abc import Iterator, Sequence
from typing import Any, NoReturn

import pytest
from execnet import gateway_io
from execnet.gateway_base import Popen2IO, get_execmodel


class Forked(Popen2IO):
    """The pipes to a copy of this process, which waits for execnet's first line. earlier: the other copies."""

    def __init__(self, earlier: Sequence[Forked]) -> None:
        (its_input, to_it), (from_it, its_output) = os.pipe(), os.pipe()
        self.ends = (to_it, from_it)
        self.pid = os.fork()
        if not self.pid:
            os.dup2(its_input, 0)
            os.dup2(its_output, 1)
            # A worker ends when its input closes, so only the owner may keep the other end.
            for end in (its_input, its_output, *(end for each in (*earlier, self) for end in each.ends)):
                os.close(end)
            _serve()
        os.close(its_input)
        os.close(its_output)
        super().__init__(os.fdopen(to_it, "wb"), os.fdopen(from_it, "rb"), get_execmodel("thread"))

    def wait(self) -> int:
        return os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])

    def kill(self) -> None:
        os.kill(self.pid, signal.SIGKILL)


def _serve() -> NoReturn:
    """Do what the command line of a new worker does."""
    try:
        sys.stdin = os.fdopen(0, closefd=False)
        exec(gateway_io.popen_bootstrapline, {})
        atexit._run_exitfuncs()  # pyright: ignore[reportPrivateUsage] - os._exit omits them
    except BaseException:  # noqa: BLE001 - nothing may return into the owner's code
        traceback.print_exc()
        os._exit(1)
    os._exit(0)


@pytest.hookimpl(wrapper=True)
def pytest_cmdline_main(config: pytest.Config) -> Iterator[Any]:
    """Fork the workers, and give them to execnet. One that replaces a dead worker starts as usual."""
    if not config.option.numprocesses:
        return (yield)
    gc.freeze()
    sys.stdout.flush()
    ready: list[Forked] = []
    for _ in range(config.option.numprocesses):
        ready.append(Forked(ready))
    start = gateway_io.create_io
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(
            gateway_io, "create_io", lambda *how, **named: ready.pop() if ready else start(*how, **named)
        )
        return (yield)
