"""Forks pytest-xdist workers from a process that has already imported the project and collected the scenarios.

::

    controller ── first worker ── fork server ── every other worker

The controller forks the first worker before it has any thread, lock or connection. The first worker collects the
tests and forks the fork server, which forks a new worker whenever the controller sends it a pair of pipes. A new
worker reports the inherited collection to the controller and then behaves like any other worker.

* Controller: `pytest_cmdline_main` creates `_Forks`, whose `create_io` connects each worker that xdist starts.
* First worker: `_run_first_worker` serves execnet, which calls `collect_and_work` and so runs pytest.
* Fork server: forked in `pytest_runtestloop`; stays in `_run_fork_server`.
* Other workers: return from `_run_fork_server`, call `_become_a_worker`, and continue on the first worker's stack.

Workers start as usual where a fork is not safe: outside Linux, in a process with threads, and with ``--no-forks``.
"""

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

from clusterspec.probes.pki import authorities
from clusterspec.runner import options

_FIRST_WORKER_SOURCE = f"import {__name__} as forks; forks.collect_and_work(channel)"
_FORKED_WORKER_SOURCE = f"import {__name__} as forks; forks.hand_over(channel)"
"""Source code that workers execute instead of xdist's remote module."""
_CA_BUNDLE_KEY = "clusterspec_ca_bundle"
_ERROR_PREFIX, _MAX_RESPONSE_BYTES = b"!", 1 << 16
"""A fork request returns a PID, or this prefix followed by the usage error that aborted collection."""


@dataclass(slots=True)
class _Process:
    """Process state that a fork inherits in addition to pytest's configuration.

    ``to_controller`` is the socket that the first worker passes on to the fork server. ``pipes`` connect this process
    to the controller. Only forked workers have a ``gateway`` thread, which serves execnet, passes its channel to the
    main thread through ``channels``, and keeps that channel open until ``finished`` is set.
    """

    to_controller: socket.socket | None = None
    pipes: list[int] = field(default_factory=list[int])
    gateway: threading.Thread | None = None
    channels: queue.SimpleQueue[Any] = field(default_factory=queue.SimpleQueue[Any])
    finished: threading.Event = field(default_factory=threading.Event)


_PROCESS = _Process()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare the options. ``--no-forks`` suits step modules that connect or generate names on import."""
    parser.getgroup("clusterspec").addoption(
        "--no-forks",
        action="store_true",
        help="with -n: do not fork workers; each worker imports and collects tests separately",
    )
    parser.getgroup("clusterspec").addoption(
        "--forks", action="store_true", help="with -n: fork the workers also for tests that are not scenarios"
    )


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: Any) -> None:
    """Send each worker the controller's CA bundle, which did not exist yet when the first worker was forked."""
    node.workerinput[_CA_BUNDLE_KEY] = authorities.get_private_bundle()


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    """In a worker, use the controller's CA bundle. Only the controller outlives every worker."""
    worker_input: dict[str, Any] = getattr(config, "workerinput", {})
    if bundle := worker_input.get(_CA_BUNDLE_KEY):
        stack = contextlib.ExitStack()
        config.add_cleanup(stack.close)
        stack.enter_context(authorities.use_ca_file(Path(bundle)))


def is_enabled(config: pytest.Config) -> bool:
    """Whether the workers of this run are forks."""
    return config.pluginmanager.hasplugin(_Forks.NAME)


@pytest.hookimpl(wrapper=True)
def pytest_cmdline_main(config: pytest.Config) -> Generator[None, Any, Any]:
    """In the controller, fork the first worker."""
    if not _may_fork(config):
        return (yield)
    forks = _Forks(config)
    config.pluginmanager.register(forks, forks.NAME)
    with pytest.MonkeyPatch.context() as patch, contextlib.closing(forks):
        patch.setattr(gateway_io, "create_io", forks.create_io)
        return (yield)


def _may_fork(config: pytest.Config) -> bool:
    is_requested = config.getoption("numprocesses", default=None) and not config.getoption("no_forks")
    # pytest-cov names its file after the process in which it was configured.
    has_coverage = config.getoption("cov_source", default=None)
    runs_tests = not (config.option.collectonly or config.option.help or config.option.usepdb)
    return (
        bool(is_requested and runs_tests and not has_coverage)
        and sys.platform == "linux"
        and threading.active_count() == 1
    )


class _Pipes(gateway_base.Popen2IO):
    """The controller's connection to a fork."""

    def __init__(self, pid: int, write_fd: int, read_fd: int) -> None:
        self.pid = pid
        super().__init__(
            os.fdopen(write_fd, "wb"), os.fdopen(read_fd, "rb"), gateway_base.get_execmodel("thread")
        )

    def wait(self) -> int | None:
        """Reap the process, whose pipe execnet has read to the end. The fork server reaps its own children."""
        with contextlib.suppress(ChildProcessError):
            return os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])
        return None

    def kill(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.kill(self.pid, signal.SIGKILL)

    def close(self) -> None:
        """Close both pipes. A worker that has not started running tests then exits."""
        with contextlib.suppress(OSError):
            self.close_write()
        self.close_read()


class _Forks:
    """The controller's side: gives execnet a fork whenever it would start a process."""

    NAME = "clusterspec-forks"

    def __init__(self, config: pytest.Config) -> None:
        self._config, self._original_create_io = config, gateway_io.create_io
        self._workers: list[_Pipes] = []
        self._program: str | None = None
        self._to_fork_server, child_socket = socket.socketpair()
        (child_read_fd, write_fd), (read_fd, child_write_fd) = os.pipe(), os.pipe()
        sys.stdout.flush()
        sys.stderr.flush()
        if not (pid := os.fork()):
            self._to_fork_server.close()
            os.close(write_fd)
            os.close(read_fd)
            _keep_conftests(config)
            _run_first_worker(child_socket, child_read_fd, child_write_fd)
        child_socket.close()
        os.close(child_read_fd)
        os.close(child_write_fd)
        self._first = _Pipes(pid, write_fd, read_fd)

    def create_io(self, spec: Any, execmodel: Any) -> Any:
        """Replace execnet's ``create_io``: connect to a fork instead of starting a new process."""
        self._program = None
        if not (options.is_specification_run(self._config) or self._config.getoption("forks")):
            return self._original_create_io(spec, execmodel)
        if not self._workers:
            self._program = _FIRST_WORKER_SOURCE
            self._workers.append(self._first)
        elif (forked := self._request_fork()) is not None:
            self._program = _FORKED_WORKER_SOURCE
            self._workers.append(forked)
        else:
            return self._original_create_io(spec, execmodel)
        return self._workers[-1]

    def _request_fork(self) -> _Pipes | None:
        """Request a forked worker, which blocks until collection has finished. Return None without a fork server."""
        (child_read_fd, write_fd), (read_fd, child_write_fd) = os.pipe(), os.pipe()
        response = b""
        with contextlib.suppress(OSError):
            socket.send_fds(self._to_fork_server, [b"."], [child_read_fd, child_write_fd])
        with contextlib.suppress(OSError):
            response = self._to_fork_server.recv(_MAX_RESPONSE_BYTES)
        os.close(child_read_fd)
        os.close(child_write_fd)
        if response.isdigit():
            return _Pipes(int(response), write_fd, read_fd)
        os.close(write_fd)
        os.close(read_fd)
        if response:
            raise pytest.UsageError(response.removeprefix(_ERROR_PREFIX).decode(errors="replace"))
        return None

    @pytest.hookimpl(tryfirst=True)
    def pytest_xdist_getremotemodule(self) -> str | None:
        """Return the source code that the most recently started worker must execute, or None for xdist's own."""
        return self._program

    def close(self) -> None:
        """Stop the fork server and its workers, and kill the first worker if it is still running."""
        self._to_fork_server.close()
        with contextlib.suppress(ChildProcessError):
            if not os.waitpid(self._first.pid, os.WNOHANG)[0]:
                self._first.kill()
                self._first.wait()
        if not self._workers:
            self._first.close()


def _keep_conftests(config: pytest.Config) -> None:
    """Reuse inherited conftest modules, which pytest would otherwise execute again in this fork."""
    plugins = (plugin for plugin in config.pluginmanager.get_plugins() if inspect.ismodule(plugin))
    loaded = {Path(plugin.__file__): plugin for plugin in plugins if plugin.__file__}
    config_module: Any = sys.modules[pytest.Config.__module__]
    original_import = config_module.import_path

    def import_path(path: Path, **kwargs: Any) -> ModuleType:
        return (
            sys.modules.setdefault(loaded[path].__name__, loaded[path])
            if path in loaded
            else original_import(path, **kwargs)
        )

    config_module.import_path = import_path


def _run_first_worker(to_controller: socket.socket, read_fd: int, write_fd: int) -> NoReturn:
    """Initialise this fork as the first worker and serve the controller until the run ends."""
    try:
        # As execnet does: discard the worker's standard output.
        devnull = os.open(os.devnull, os.O_RDWR)
        os.dup2(devnull, 0)
        os.dup2(devnull, 1)
        sys.stdin, sys.stdout = os.fdopen(0, closefd=False), os.fdopen(1, "w", closefd=False)
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        atexit._clear()  # noqa: SLF001 - the inherited exit handlers belong to the controller
        gc.freeze()
        _PROCESS.to_controller = to_controller
        _serve(read_fd, write_fd)
    except KeyboardInterrupt:
        pass
    except BaseException:  # noqa: BLE001 - nothing may return into the controller's code
        traceback.print_exc()
    _exit()


def _serve(read_fd: int, write_fd: int) -> None:
    """Serve an execnet gateway on these pipes until the controller closes it."""
    _PROCESS.pipes = [read_fd, write_fd]
    model = gateway_base.get_execmodel("main_thread_only")
    pipes: Any = gateway_base.Popen2IO(os.fdopen(write_fd, "wb"), os.fdopen(read_fd, "rb"), model)
    # execnet sends a bootstrap line that would import execnet, and waits for this acknowledgement.
    if pipes.infile.readline():
        pipes.write(b"1")
        gateway_base.serve(pipes, f"fork-{os.getpid()}")


def _exit() -> NoReturn:
    try:
        atexit._run_exitfuncs()  # noqa: SLF001 - os._exit omits them
    finally:
        os._exit(0)


def collect_and_work(channel: Any) -> None:
    """Execute xdist's remote module in the first worker. Forked workers also return here, and exit."""
    program = compile(inspect.getsource(xdist.remote), xdist.remote.__file__, "exec")
    try:
        exec(program, {"__name__": "__channelexec__", "channel": channel})  # noqa: S102 - as execnet does
    except pytest.UsageError as error:
        if _PROCESS.to_controller is not None:
            _PROCESS.to_controller.sendall(
                _ERROR_PREFIX + "\n".join(map(str, error.args)).encode(errors="replace")
            )
        raise
    finally:
        if _PROCESS.to_controller is not None:
            _PROCESS.to_controller.close()  # no fork server was started, so unblock the controller
        if _PROCESS.gateway is not None:  # a forked worker must not return to the first worker's gateway
            _PROCESS.finished.set()
            with contextlib.suppress(KeyboardInterrupt):
                _PROCESS.gateway.join()
            _exit()


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtestloop(session: pytest.Session) -> Generator[None, Any, Any]:
    """Start the fork server from the first worker, after test collection.

    Each worker that the server forks also continues from this hook into the test loop.
    """
    to_controller, _PROCESS.to_controller = _PROCESS.to_controller, None
    if to_controller is not None:
        capture: Any = session.config.pluginmanager.getplugin("capturemanager")
        if capture:
            capture.stop_global_capturing()  # otherwise all forks would share the same capture files
        gc.freeze()  # garbage collection would write to every shared memory page and force a copy
        with to_controller, warnings.catch_warnings():
            # The only other thread is execnet's, whose objects no fork uses.
            warnings.simplefilter("ignore", DeprecationWarning)
            if not os.fork():
                _become_a_worker(session, *_run_fork_server(to_controller))
        if capture:
            capture.start_global_capturing()
            capture.suspend_global_capture()
    return (yield)


def _run_fork_server(to_controller: socket.socket) -> list[int]:
    """Fork a worker per request until the controller exits. Returns only in a new worker, with its pipes."""
    try:
        # Release the first worker's pipes, so that the controller sees EOF if that worker dies.
        devnull = os.open(os.devnull, os.O_RDWR)
        for descriptor in _PROCESS.pipes:
            os.dup2(devnull, descriptor, inheritable=False)
        atexit._clear()  # noqa: SLF001 - the inherited exit handlers belong to the first worker
        # Ctrl-C reaches every process of the terminal, and the workers must outlive it to clean up.
        sigint_handler = signal.signal(signal.SIGINT, signal.SIG_IGN)
        signal.signal(signal.SIGCHLD, signal.SIG_IGN)
        while pipes := socket.recv_fds(to_controller, 1, 2)[1]:
            if not (pid := os.fork()):
                signal.signal(signal.SIGINT, sigint_handler)
                signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                return pipes
            for descriptor in pipes:
                os.close(descriptor)
            to_controller.sendall(str(pid).encode())
    except OSError:
        pass  # if the controller is still alive, it falls back to starting a normal worker
    os._exit(0)


def hand_over(channel: Any) -> None:
    """Pass the channel from the gateway thread to pytest, and keep it open until pytest finishes."""
    _PROCESS.channels.put(channel)
    _PROCESS.finished.wait()


def _become_a_worker(session: pytest.Session, read_fd: int, write_fd: int) -> None:
    """Give this fork its own worker id and channel, and send xdist's startup events to the controller."""
    config: Any = session.config
    options.die_with_the_parent()
    os.set_inheritable(read_fd, False)  # noqa: FBT003 - it has no keyword
    os.set_inheritable(write_fd, False)  # noqa: FBT003
    _PROCESS.gateway = threading.Thread(target=_serve, args=(read_fd, write_fd), daemon=True, name="gateway")
    _PROCESS.gateway.start()
    worker = get_worker_interactor(config)
    worker.channel = _PROCESS.channels.get()
    worker_input, _arguments, worker_options, _path = worker.channel.receive()
    config.workerinput.update(worker_input)
    worker.workerid = os.environ["PYTEST_XDIST_WORKER"] = worker_input["workerid"]
    config.stash[options.SETTINGS] = replace(options.get_settings(config), worker=worker.workerid)
    if folder := worker_options.get("basetemp"):
        config.option.basetemp = folder
        vars(config._tmp_path_factory).update(_given_basetemp=Path(folder), _basetemp=None)  # noqa: SLF001
    worker.sendevent("workerready", workerinfo=xdist.remote.getinfodict())
    worker.pytest_collection_finish(session)


def get_worker_interactor(config: pytest.Config) -> Any:
    """Xdist's plugin in a worker. Its class cannot be imported, since execnet sends its source."""
    return next(
        plugin for plugin in config.pluginmanager.get_plugins() if type(plugin).__name__ == "WorkerInteractor"
    )
