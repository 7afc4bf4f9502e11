"""Locate Kustomize and Helm, and run them without network access and with resource limits."""

import contextlib
import os
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import IO

from clusterspec.bootstrap.repository.reading import limits
from clusterspec.bootstrap.repository.values import FileLocation
lazy from clusterspec.target.inventory.problem import UserError
lazy from clusterspec.target.programs import conda

_INVALID_PROXY = "http://127.0.0.1:99999"
"""A proxy with a port that cannot exist: a request fails before anything is dialled."""
INSTALL_HINT = "must be on the PATH"
"""Part of the error message for a missing program."""
DOWNLOAD_VARIABLE = "CLUSTERSPEC_DOWNLOAD_PROGRAMS"
"""Permits downloading and running a missing program."""
_MAX_ERROR_BYTES = 4096


class Missing(Exception):
    """A program is not installed. The message says how to get it."""


@dataclass(frozen=True, slots=True)
class RenderOutput:
    """The YAML that Kustomize or Helm rendered, or its error message with the file and line, if known."""

    text: str = ""
    error: str = ""
    place: FileLocation | None = None


def render_command(program: str) -> tuple[str, ...]:
    """Return the command prefix that renders a folder with "kustomize" or "helm". Raises ``Missing``."""
    verb = {"kustomize": "build", "helm": "template"}[program]
    # `make setup` installs both programs next to the Python interpreter.
    if executable := shutil.which(program) or shutil.which(program, path=Path(sys.executable).parent):
        return os.path.abspath(executable), verb  # noqa: PTH100 - symlinks must not be resolved
    problem = f": install it, or set {DOWNLOAD_VARIABLE}=1 to download its pinned build from conda-forge"
    try:
        if os.environ.get(DOWNLOAD_VARIABLE) == "1":
            return str(conda.programs(program) / program), verb
        if folder := conda.find_downloaded(program):
            return str(folder / program), verb
    except (UserError, OSError) as error:
        problem = f", as its pinned build could not be installed ({str(error).partition('\n')[0]})"
    if program == "kustomize" and (kubectl := shutil.which("kubectl")):
        return kubectl, "kustomize"
    raise Missing(f"{program} {INSTALL_HINT}{problem}")


class ProgramRunner:
    """Runs programs in parallel, with a private working folder. ``close`` kills them."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._pool = ThreadPoolExecutor(max_workers=min(os.cpu_count() or 2, 8))
        self._lock = threading.Lock()
        self._lookup_lock = threading.Lock()
        self._running: set[subprocess.Popen[bytes]] = set()
        self._commands: dict[str, tuple[str, ...] | Missing] = {}
        self._closed = False

    def submit[T](self, work: Callable[[], T]) -> Future[T]:
        """Schedule a function that calls ``run`` on the thread pool."""
        return self._pool.submit(work)

    def close(self) -> None:
        """Kill the running processes and cancel pending work."""
        with self._lock:
            self._closed = True
            for process in self._running:
                process.kill()
        self._pool.shutdown(wait=True, cancel_futures=True)

    def run(self, program: str, arguments: Sequence[str]) -> RenderOutput:
        """Run "kustomize" or "helm", and return its output or its error message."""
        argv = self._command(program)
        if isinstance(argv, Missing):
            return RenderOutput(error=str(argv))
        with (
            tempfile.TemporaryFile(dir=self._folder) as stdout,
            tempfile.TemporaryFile(dir=self._folder) as stderr,
        ):
            with self._lock:
                if self._closed:
                    return RenderOutput(error="the run was interrupted")
                try:
                    child = subprocess.Popen(
                        [*argv, *arguments],
                        stdin=subprocess.DEVNULL,
                        stdout=stdout,
                        stderr=stderr,
                        env=self._environment(),
                    )
                except (OSError, ValueError) as error:
                    return RenderOutput(error=f"{program} cannot be started: {error}")
                self._running.add(child)
            if self._wait(child):
                return RenderOutput(error=f"it was not rendered within {limits.RENDER_SECONDS} seconds")
            return _read_result(program, child.returncode, stdout, stderr)

    def _wait(self, child: subprocess.Popen[bytes]) -> bool:
        """Wait for a child process to exit, and return whether it timed out."""
        _set_resource_limits(child.pid)
        timed_out = threading.Event()
        # With a timeout, Popen.wait would poll.
        timer = threading.Timer(limits.RENDER_SECONDS, lambda: (timed_out.set(), child.kill()))
        timer.start()
        try:
            child.wait()
        finally:
            timer.cancel()
            with self._lock:
                self._running.discard(child)
        return timed_out.is_set()

    def _command(self, program: str) -> tuple[str, ...] | Missing:
        with self._lookup_lock:
            if program not in self._commands:
                try:
                    self._commands[program] = render_command(program)
                except Missing as missing:
                    self._commands[program] = missing
            return self._commands[program]

    def _environment(self) -> dict[str, str]:
        """Return the user's environment, which version manager shims need, without network, plugins or cluster."""
        inherited = {
            name: value
            for name, value in os.environ.items()
            if not name.upper().endswith("_PROXY") and not name.startswith(("HELM_", "KUSTOMIZE_", "GIT_"))
        }
        missing_path = str(self._folder / "nothing")
        return inherited | {
            **dict.fromkeys(("HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy"), _INVALID_PROXY),
            **dict.fromkeys(
                ("HELM_CACHE_HOME", "HELM_CONFIG_HOME", "HELM_DATA_HOME", "KUBECONFIG"), missing_path
            ),
            "GIT_ALLOW_PROTOCOL": "none",
            # Several renders run at once, so extra threads would only waste CPU time.
            "GOMAXPROCS": "1",
        }


def _read_result(program: str, status: int, stdout: IO[bytes], stderr: IO[bytes]) -> RenderOutput:
    if os.fstat(stdout.fileno()).st_size >= limits.MAX_RENDER_BYTES:
        return RenderOutput(
            error=f"the rendered output is above the limit of {limits.MAX_RENDER_BYTES >> 20} MiB"
        )
    stdout.seek(0)
    stderr.seek(0)
    if status == 0:
        return RenderOutput(stdout.read().decode("utf-8", "replace"))
    message = stderr.read(_MAX_ERROR_BYTES).decode("utf-8", "replace")
    if "out of memory" in message or "cannot allocate memory" in message:
        message = f"rendering is above the limit of {limits.RENDER_MEMORY >> 20} MiB of memory"
    if status in (-signal.SIGKILL, -signal.SIGXCPU):
        message = (
            f"{program} was killed; rendering is limited to {limits.RENDER_CPU_SECONDS} seconds of CPU time"
        )
    return RenderOutput(error=message.strip() or f"{program} ended with the status {status}")


def _set_resource_limits(pid: int) -> None:
    """Set resource limits on a child, so that the kernel enforces them even if this process is killed."""
    if sys.platform == "linux":
        for kind, limit in (
            (resource.RLIMIT_CPU, limits.RENDER_CPU_SECONDS),
            (resource.RLIMIT_DATA, limits.RENDER_MEMORY),
            (resource.RLIMIT_FSIZE, limits.MAX_RENDER_BYTES),
        ):
            with contextlib.suppress(OSError, ValueError):  # The child has exited, or has a lower limit.
                resource.prlimit(pid, kind, (limit, limit))
