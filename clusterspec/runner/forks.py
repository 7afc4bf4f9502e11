"""The workers of pytest-xdist as forks of one process, which has imported the project and collected the scenarios.

::

    owner ── first worker ── nursery ── every other worker

The owner forks the first worker before it has a thread, a lock or a connection. That one collects, and forks the
nursery, which does nothing but fork a worker whenever the owner sends it a pair of pipes. A new worker tells the owner
what the first has collected, and from then on is an ordinary one.

Workers start as usual where a fork is not safe: outside Linux, in a process with threads, and with ``--no-forks``.
"""

from __future__ import annotations

import atexit
import contextlib
import gc
import inspect
import os
import queue
import signal
import socket
import sys
import threading
import traceback
import warnings
from collections.abc import Generator
from dataclasses import dataclass, field, replace
from pathlib import Path
from types import ModuleType
from typing import Any, NoReturn

import pytest
import xdist.remote
from execnet import gateway_base, gateway_io

from clusterspec.runner import options

_FIRST = f"import {__name__} as forks; forks.collect_and_work(channel)"
_FURTHER = f"import {__name__} as forks; forks.hand_over(channel)"
"""What the workers get to execute, in place of xdist's program."""
_REFUSED, _LONGEST = b"!", 1 << 16
"""The owner's request is answered by a PID, or by this sign and the usage error that ended the collection."""


@dataclass(slots=True)
class _Process:
    """What a fork inherits outside of pytest's configuration.

    to_owner: in the first worker, the socket that it leaves to the nursery. pipes: its own connection to the owner.
    """

    to_owner: socket.socket | None = None
    pipes: list[int] = field(default_factory=list[int])
    gateway: threading.Thread | None = None
    channels: queue.SimpleQueue[Any] = field(default_factory=queue.SimpleQueue[Any])
    finished: threading.Event = field(default_factory=threading.Event)


_THIS = _Process()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare the way out, for steps that open a connection or draw a name when their module is imported."""
    parser.getgroup("clusterspec").addoption(
        "--no-forks", action="store_true", help="with -n: let each worker import and collect by itself"
    )
    parser.getgroup("clusterspec").addoption(
        "--forks", action="store_true", help="with -n: fork the workers also for tests that are no scenarios"
    )


def are_possible(config: pytest.Config) -> bool:
    """Whether the workers of this run are forks."""
    return config.pluginmanager.hasplugin(_Forks.NAME)


@pytest.hookimpl(wrapper=True)
def pytest_cmdline_main(config: pytest.Config) -> Generator[None, Any, Any]:
    """In the owner, fork the first worker."""
    if not _may_fork(config):
        return (yield)
    forks = _Forks(config)
    config.pluginmanager.register(forks, forks.NAME)
    with pytest.MonkeyPatch.context() as patch, contextlib.closing(forks):
        patch.setattr(gateway_io, "create_io", forks.create_io)
        return (yield)


def _may_fork(config: pytest.Config) -> bool:
    wanted = config.getoption("numprocesses", default=None) and not config.getoption("no_forks")
    # pytest-cov names its file after the process in which it was configured.
    measured = config.getoption("cov_source", default=None)
    runs = not (config.option.collectonly or config.option.help or config.option.usepdb)
    return (
        bool(wanted and runs and not measured) and sys.platform == "linux" and threading.active_count() == 1
    )


class _Pipes(gateway_base.Popen2IO):
    """The owner's connection to a fork."""

    def __init__(self, pid: int, to_it: int, from_it: int) -> None:
        self.pid = pid
        super().__init__(
            os.fdopen(to_it, "wb"), os.fdopen(from_it, "rb"), gateway_base.get_execmodel("thread")
        )

    def wait(self) -> int | None:
        """Execnet has read until the process has closed its pipe. The nursery reaps its own."""
        with contextlib.suppress(ChildProcessError):
            return os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])
        return None

    def kill(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.kill(self.pid, signal.SIGKILL)

    def close(self) -> None:
        """Close both pipes, which ends a worker that has not begun."""
        with contextlib.suppress(OSError):
            self.close_write()
        self.close_read()


class _Forks:
    """The owner's side: gives execnet a fork whenever it would start a process."""

    NAME = "clusterspec-forks"

    def __init__(self, config: pytest.Config) -> None:
        self._config, self._start = config, gateway_io.create_io
        self._made: list[_Pipes] = []
        self._program: str | None = None
        self._to_nursery, its_end = socket.socketpair()
        (its_input, to_it), (from_it, its_output) = os.pipe(), os.pipe()
        sys.stdout.flush()
        sys.stderr.flush()
        if not (pid := os.fork()):
            self._to_nursery.close()
            os.close(to_it)
            os.close(from_it)
            _keep_conftests(config)
            _be_the_first(its_end, its_input, its_output)
        its_end.close()
        os.close(its_input)
        os.close(its_output)
        self._first = _Pipes(pid, to_it, from_it)

    def create_io(self, spec: Any, execmodel: Any) -> Any:
        """As execnet's function of this name."""
        self._program = None
        if not (options.asks_for_the_specification(self._config) or self._config.getoption("forks")):
            return self._start(spec, execmodel)
        if not self._made:
            self._program = _FIRST
            self._made.append(self._first)
        elif (forked := self._from_nursery()) is not None:
            self._program = _FURTHER
            self._made.append(forked)
        else:
            return self._start(spec, execmodel)
        return self._made[-1]

    def _from_nursery(self) -> _Pipes | None:
        """Wait until the first worker has collected, and have a worker forked. None if there is no nursery."""
        (its_input, to_it), (from_it, its_output) = os.pipe(), os.pipe()
        answer = b""
        with contextlib.suppress(OSError):
            socket.send_fds(self._to_nursery, [b"."], [its_input, its_output])
        with contextlib.suppress(OSError):
            answer = self._to_nursery.recv(_LONGEST)
        os.close(its_input)
        os.close(its_output)
        if answer.isdigit():
            return _Pipes(int(answer), to_it, from_it)
        os.close(to_it)
        os.close(from_it)
        if answer:
            raise pytest.UsageError(answer.removeprefix(_REFUSED).decode(errors="replace"))
        return None

    @pytest.hookimpl(tryfirst=True)
    def pytest_xdist_getremotemodule(self) -> str | None:
        """The program of the worker that was started last."""
        return self._program

    def close(self) -> None:
        """End the nursery and with it its workers, and the first worker if it still runs."""
        self._to_nursery.close()
        with contextlib.suppress(ChildProcessError):
            if not os.waitpid(self._first.pid, os.WNOHANG)[0]:
                self._first.kill()
                self._first.wait()
        if not self._made:
            self._first.close()


def _keep_conftests(config: pytest.Config) -> None:
    """Pytest would execute the owner's conftests a second time in this process, on top of what they have done."""
    plugins = (each for each in config.pluginmanager.get_plugins() if inspect.ismodule(each))
    loaded = {Path(each.__file__): each for each in plugins if each.__file__}
    importing: Any = sys.modules[pytest.Config.__module__]
    anew = importing.import_path

    def import_path(path: Path, **how: Any) -> ModuleType:
        return (
            sys.modules.setdefault(loaded[path].__name__, loaded[path])
            if path in loaded
            else anew(path, **how)
        )

    importing.import_path = import_path


def _be_the_first(to_owner: socket.socket, reads: int, writes: int) -> NoReturn:
    """Do what the command line of a new worker does."""
    try:
        # As execnet does: what a worker prints by itself is discarded.
        nothing = os.open(os.devnull, os.O_RDWR)
        os.dup2(nothing, 0)
        os.dup2(nothing, 1)
        sys.stdin, sys.stdout = os.fdopen(0, closefd=False), os.fdopen(1, "w", closefd=False)
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        atexit._clear()  # noqa: SLF001 - they are the owner's
        gc.freeze()
        _THIS.to_owner = to_owner
        _serve(reads, writes)
    except KeyboardInterrupt:
        pass
    except BaseException:  # noqa: BLE001 - nothing may return into the owner's code
        traceback.print_exc()
    _exit()


def _serve(reads: int, writes: int) -> None:
    """Be the other end of one of the owner's gateways, until the owner closes it."""
    _THIS.pipes = [reads, writes]
    model = gateway_base.get_execmodel("main_thread_only")
    pipes: Any = gateway_base.Popen2IO(os.fdopen(writes, "wb"), os.fdopen(reads, "rb"), model)
    # execnet's first line would import it, and waits for this answer.
    if pipes.infile.readline():
        pipes.write(b"1")
        gateway_base.serve(pipes, f"fork-{os.getpid()}")


def _exit() -> NoReturn:
    try:
        atexit._run_exitfuncs()  # noqa: SLF001 - os._exit omits them
    finally:
        os._exit(0)


def collect_and_work(channel: Any) -> None:
    """In the first worker: execute xdist's program. A worker of the nursery comes back here too, and ends."""
    program = compile(inspect.getsource(xdist.remote), xdist.remote.__file__, "exec")
    try:
        exec(program, {"__name__": "__channelexec__", "channel": channel})  # noqa: S102 - as execnet does
    except pytest.UsageError as refused:
        if _THIS.to_owner is not None:
            _THIS.to_owner.sendall(_REFUSED + "\n".join(map(str, refused.args)).encode(errors="replace"))
        raise
    finally:
        if _THIS.to_owner is not None:
            _THIS.to_owner.close()  # it has not got as far as the nursery, for which the owner waits
        if _THIS.gateway is not None:
            _THIS.finished.set()
            with contextlib.suppress(KeyboardInterrupt):
                _THIS.gateway.join()
            _exit()


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtestloop(session: pytest.Session) -> Generator[None, Any, Any]:
    """In the first worker, which has collected: fork the nursery. Its workers return from here too."""
    to_owner, _THIS.to_owner = _THIS.to_owner, None
    if to_owner is not None:
        capture: Any = session.config.pluginmanager.getplugin("capturemanager")
        if capture:
            capture.stop_global_capturing()  # or all would share its files
        gc.freeze()  # a collection would write to, and so copy, every page
        with to_owner, warnings.catch_warnings():
            # The only other thread is execnet's, whose objects no fork uses.
            warnings.simplefilter("ignore", DeprecationWarning)
            if not os.fork():
                _become_a_worker(session, *_be_the_nursery(to_owner))
        if capture:
            capture.start_global_capturing()
            capture.suspend_global_capture()
    return (yield)


def _be_the_nursery(to_owner: socket.socket) -> list[int]:
    """Fork for each request of the owner, until that has ended. Returns only in a fork, with its pipes."""
    try:
        # The owner knows by these pipes that the first worker has died.
        nothing = os.open(os.devnull, os.O_RDWR)
        for each in _THIS.pipes:
            os.dup2(nothing, each, inheritable=False)
        atexit._clear()  # noqa: SLF001 - they are the first worker's
        # Ctrl-C reaches every process of the terminal, and the workers must outlive it to clean up.
        interrupt = signal.signal(signal.SIGINT, signal.SIG_IGN)
        signal.signal(signal.SIGCHLD, signal.SIG_IGN)
        while pipes := socket.recv_fds(to_owner, 1, 2)[1]:
            if not (pid := os.fork()):
                signal.signal(signal.SIGINT, interrupt)
                signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                return pipes
            for each in pipes:
                os.close(each)
            to_owner.sendall(str(pid).encode())
    except OSError:
        pass  # the owner was killed; without an answer, a living one starts a worker as usual
    os._exit(0)


def hand_over(channel: Any) -> None:
    """In the gateway's thread: leave the channel to pytest, and keep it open until that has ended."""
    _THIS.channels.put(channel)
    _THIS.finished.wait()


def _become_a_worker(session: pytest.Session, reads: int, writes: int) -> None:
    """Take a name and a channel of its own, and tell the owner what xdist's program would."""
    config: Any = session.config
    options.die_with_the_parent()
    os.set_inheritable(reads, False)  # noqa: FBT003 - it has no keyword
    os.set_inheritable(writes, False)  # noqa: FBT003
    _THIS.gateway = threading.Thread(target=_serve, args=(reads, writes), daemon=True, name="gateway")
    _THIS.gateway.start()
    worker = interactor(config)
    worker.channel = _THIS.channels.get()
    given, _arguments, chosen, _path = worker.channel.receive()
    config.workerinput.update(given)
    worker.workerid = os.environ["PYTEST_XDIST_WORKER"] = given["workerid"]
    config.stash[options.SETTINGS] = replace(options.settings(config), worker=worker.workerid)
    if folder := chosen.get("basetemp"):
        config.option.basetemp = folder
        vars(config._tmp_path_factory).update(_given_basetemp=Path(folder), _basetemp=None)  # noqa: SLF001
    worker.sendevent("workerready", workerinfo=xdist.remote.getinfodict())
    worker.pytest_collection_finish(session)


def interactor(config: pytest.Config) -> Any:
    """Xdist's plugin in a worker. Its class cannot be imported, since execnet sends its source."""
    return next(
        each for each in config.pluginmanager.get_plugins() if type(each).__name__ == "WorkerInteractor"
    )
