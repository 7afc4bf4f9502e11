"""Runs ``python -m MODULE`` in a copy of a process that has imported the project.

To import it takes three seconds, which is most of what a run of a small specification does. A copy is a process of its
own in every other respect. So are pytest's workers and the runs of a night, which are copies of that copy. A test of
what a command imports needs ``subprocess``.
"""

import atexit
import contextlib
import functools
import gc
import importlib
import inspect
import itertools
import json
import os
import runpy
import signal
import subprocess
import sys
import tempfile
import traceback
from collections.abc import Mapping, Sequence
from pathlib import Path
from threading import current_thread, main_thread
from typing import NoReturn

import pytest

ROOT = Path(__file__).parents[1]
_LATER = ("clusterspec.probes.cluster.kubeclient", "xdist.remote")
_PACKAGES = ("check/diagnosis", "check/health", "cli", "lab/faults", "nightly", "reports", "verify")
"""Those whose modules are imported only when a command or a run needs them."""
_UNUSED = {"mcp_server"}
_FIRST = dict(os.environ)
_READ_AT_START = ("LANG", "LC_", "LD_", "PYTHON", "TZ")
_HARMLESS = {"PYTHONDONTWRITEBYTECODE", "PYTHONPATH"}
_START = subprocess.Popen._execute_child


def run(
    arguments: Sequence[str | Path], *, cwd: Path, env: Mapping[str, str] | None = None
) -> subprocess.CompletedProcess[str]:
    """As ``subprocess.run([sys.executable, "-m", *arguments], capture_output=True, text=True)``."""
    words, env = [str(each) for each in arguments], dict(env or os.environ)
    sys.audit("tests.warm.run", words[0])  # the guard of tests/unit cannot see the server's forks
    differs = {name for name in env.keys() | _FIRST.keys() if env.get(name) != _FIRST.get(name)} - _HARMLESS
    if any(each.startswith(_READ_AT_START) for each in differs) or current_thread() is not main_thread():
        return run_cold(words, cwd=cwd, env=env)
    is_copy = subprocess.Popen._execute_child is _start
    with tempfile.TemporaryDirectory() as folder:
        status = (_run_copy if is_copy else _ask_server)(words, str(cwd), env, folder)
        out, err = (Path(folder, name).read_text(errors="replace") for name in ("1", "2"))
    return subprocess.CompletedProcess(words, status, out, err)


def run_cold(
    arguments: Sequence[str | Path], *, cwd: Path, env: Mapping[str, str] | None = None
) -> subprocess.CompletedProcess[str]:
    """As `run`, in a new interpreter."""
    command = [sys.executable, "-m", *arguments]
    return subprocess.run(command, cwd=cwd, env=env, capture_output=True, text=True, check=False)


def _ask_server(*request: object) -> int:
    server = _server()
    try:
        print(json.dumps(request), file=server.stdin, flush=True)
        return int(server.stdout.readline())
    except BaseException:
        _end(server)
        raise


@functools.cache
def _server() -> subprocess.Popen[str]:
    server = subprocess.Popen(
        [sys.executable, "-P", "-c", "from tests import warm; warm._serve()"],
        cwd=ROOT,
        env={**_FIRST, "PYTHONDONTWRITEBYTECODE": "", "PYTHONPATH": str(ROOT)},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        process_group=0,
    )
    atexit.register(_end, server)
    return server


def _end(server: subprocess.Popen[str]) -> None:
    _server.cache_clear()
    if server.poll() is None:
        os.killpg(server.pid, signal.SIGKILL)
    with contextlib.suppress(BrokenPipeError), server:
        pass


class _DeferredImports:
    def pytest_configure(self) -> None:
        from clusterspec.runner.loading import modules  # noqa: PLC0415 - after pytest

        for name in (*modules.REQUIRED_MODULES, *modules.SHARED_STEPS):
            importlib.import_module(name)


def _serve() -> None:
    gc.disable()  # all that is imported stays
    # By pytest, which refuses plugins that were imported without its rewriting of assertions.
    with Path(os.devnull).open("w") as nothing, contextlib.redirect_stdout(nothing):
        options = ["--noconftest", "-p", "clusterspec.plugin", "-p", "no:cacheprovider", "-s", "--markers"]
        pytest.main(options, plugins=[_DeferredImports()])
    _prepare()
    subprocess.Popen._execute_child = _start
    gc.freeze()
    gc.enable()
    for line in sys.stdin:
        print(_run_copy(*json.loads(line)), flush=True)  # noqa: T201 - the answer


def _prepare() -> None:
    """Import and compile what each copy would. Nothing here may depend on the folder or the environment."""
    for package in _PACKAGES:
        for file in sorted((ROOT / "clusterspec" / package).rglob("[!_]*.py")):
            if _UNUSED.isdisjoint(parts := file.relative_to(ROOT).with_suffix("").parts):
                importlib.import_module(".".join(parts))
    for name in _LATER:
        importlib.import_module(name)
    from clusterspec.check.diagnosis import causes  # noqa: PLC0415
    from clusterspec.reports.pages import templating  # noqa: PLC0415
    from clusterspec.reports.record import codec, model  # noqa: PLC0415
    from clusterspec.target import inventory  # noqa: PLC0415 - after pytest
    from clusterspec.target.progress import reference  # noqa: PLC0415

    for file in (ROOT / "clusterspec/reports/pages/templates").glob("*.j2"):
        templating.load_template(file.stem)
    for kind in (model.Run, model.Scenario):
        codec._get_adapter(kind)
    inventory.load(ROOT / "inventories/lab.toml")
    causes.discover()
    reference.benchmark_machine()
    inspect.getmodule(run.__code__)  # indexes the files of all modules, which pytest needs for a traceback


def _run_copy(words: list[str], cwd: str, env: Mapping[str, str], folder: str) -> int:
    """Return its exit status; its output is in the files "1" and "2" of the folder."""
    sys.stdout.flush()
    if not (pid := os.fork()):
        outputs = (os.open(Path(folder, name), os.O_WRONLY | os.O_CREAT) for name in ("1", "2"))
        _become(words, cwd, env, (os.open(os.devnull, os.O_RDONLY), *outputs))
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def _start(process: subprocess.Popen[bytes], *given: object) -> None:
    """Start a child as ``Popen`` does; but pytest, which a night starts, as a copy."""
    how = inspect.signature(_START).bind(process, *given).arguments
    words = [str(each) for each in how["args"]] if isinstance(how["args"], list | tuple) else []
    if not any(pair == ("-m", "pytest") for pair in itertools.pairwise(words)):
        _START(process, *given)
        return
    sys.stdout.flush()
    process.pid = os.fork()
    if not process.pid:
        if how["start_new_session"]:
            os.setsid()
        streams = (how["p2cread"], how["c2pwrite"], how["errwrite"])
        given_by_env = dict(
            each.split("=", 1) for each in words[: words.index(sys.executable)] if "=" in each
        )
        env = {
            **(how["env"] or os.environ),
            **given_by_env,
            **({"PYTHONSAFEPATH": "1"} if "-P" in words else {}),
        }
        _become(words[words.index("-m") + 1 :], how["cwd"] or ".", env, streams)
    process._child_created = True
    process._close_pipe_fds(
        *(how[end] for end in ("p2cread", "p2cwrite", "c2pread", "c2pwrite", "errread", "errwrite"))
    )


def _become(words: list[str], cwd: str, env: Mapping[str, str], streams: Sequence[int]) -> NoReturn:
    """Do what the interpreter does for ``-m``. streams: for 0, 1 and 2; -1 keeps one."""
    status: object = 1
    try:
        for number, stream in enumerate(streams):
            if stream >= 0:
                os.dup2(stream, number)
        os.closerange(3, os.sysconf("SC_OPEN_MAX"))
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        atexit._clear()
        os.chdir(cwd)
        os.environ.clear()
        os.environ.update(env)
        tempfile.tempdir = None
        sys.path[:0] = [] if "PYTHONSAFEPATH" in env else [str(Path.cwd())]
        sys.argv = words
        status = _main(words[0])
    except SystemExit as ended:
        status = ended.code
    except BaseException:  # noqa: BLE001 - nothing may return into the code of the original
        traceback.print_exc()
    finally:
        try:
            if isinstance(status, str):
                sys.stderr.write(f"{status}\n")
            atexit._run_exitfuncs()
            sys.stdout.flush()
            sys.stderr.flush()
        finally:
            os._exit(1 if isinstance(status, str) else int(status or 0))


def _main(module: str) -> int:
    if module == "pytest":
        return pytest.main()
    sys.modules.pop(module, None)
    runpy.run_module(module, run_name="__main__", alter_sys=True)
    return 0
