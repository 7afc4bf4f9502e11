"""Gives a user-supplied command a private copy of the kubeconfig with only the cluster that the user confirmed.

A context switch therefore cannot redirect the command to another cluster.
"""

import contextlib
import json
import os
import shutil
import tempfile
import threading
from collections.abc import Callable, Generator, Sequence
from dataclasses import dataclass
from pathlib import Path

from clusterspec.core.jsonobjects import JsonObject
from clusterspec.probes import memory
from clusterspec.probes.cluster.kubeconfig import Kubeconfig
from clusterspec.probes.cluster.kubefiles import Unusable
from clusterspec.target import kubeconfig
from clusterspec.target.guard import contexts, merging
from clusterspec.target.guard.contexts import Command
from clusterspec.target.inventory.problem import UserError

_PREFIX = "clusterspec-kubeconfig-"
_POLL_SECONDS = 0.005
"""The interval at which the user's kubeconfig files are checked for changes.

It is shorter than kubectl's startup time, because a script may call kubectl right after writing a kubeconfig.
"""


@contextlib.contextmanager
def isolate(
    command: Command,
    files: Sequence[Path],
    allowed: Sequence[Kubeconfig],
    *,
    state_directory: Path | None = None,
    follow: bool = False,
    is_running: Callable[[], object] = bool,
) -> Generator[dict[str, str]]:
    """Yield the command's environment; afterwards merge its kubeconfig changes into the user's files.

    Args:
        command: The command whose environment is extended to point to the private kubeconfig.
        files: The user's kubeconfig files.
        allowed: The contexts that the command may use. The first becomes the current context.
        state_directory: The directory for the private kubeconfig of a command that can outlive this process.
            With None, the private kubeconfig is held in memory where possible.
        follow: Whether to update the private kubeconfig when the command writes a rebuilt cluster's context
            directly to the user's files.
        is_running: A function that says whether the command is still running when the block exits. If so, the
            private kubeconfig is left for `recover` to remove.

    """
    if state_directory is None:
        _remove_abandoned_directories()
    private_kubeconfig = _PrivateKubeconfig(
        Path(tempfile.mkdtemp(prefix=f"{_PREFIX}{os.getpid()}-", dir=state_directory))
    )
    with contextlib.ExitStack() as stack:
        if state_directory is None and memory.has_memory_files():
            # kubectl creates a lock file beside the path, which it cannot do in /proc.
            in_memory = stack.enter_context(contextlib.closing(memory.File("kubeconfig", b"")))
            private_kubeconfig.config.symlink_to(in_memory.path)
        stack.callback(lambda: None if is_running() else private_kubeconfig.close())
        private_kubeconfig.write(files, allowed)
        if follow:
            stack.enter_context(_follow_files(private_kubeconfig, files, allowed))
        redirected = [
            name
            for name in contexts.FILE_VARIABLES
            if (value := command.environment.get(name)) and set(command.resolve_paths(value)) <= set(files)
        ]
        yield {
            **command.environment,
            **dict.fromkeys([kubeconfig.VARIABLE, *redirected], str(private_kubeconfig.config)),
        }


def recover(state_directory: Path) -> None:
    """Merge and remove the private kubeconfigs of a killed run whose commands have exited. Raises UserError."""
    for directory in state_directory.glob(f"{_PREFIX}*"):
        _PrivateKubeconfig(directory).close()


@dataclass(frozen=True, slots=True)
class _PrivateKubeconfig:
    """A directory with the private kubeconfig and `origin.json`, which lists its source files and context hashes."""

    directory: Path

    @property
    def config(self) -> Path:
        return self.directory / "config"

    @property
    def origin(self) -> Path:
        return self.directory / "origin.json"

    def write(self, files: Sequence[Path], allowed: Sequence[Kubeconfig]) -> None:
        document = _build_document(allowed)
        if self.config.is_symlink():
            self.config.write_bytes(merging.serialize(document))
        else:
            merging.write_private(self.config, merging.serialize(document))
        origin = {
            "files": [str(file) for file in files],
            "current": document["current-context"],
            "digests": {context.context: merging.hash_context(context) for context in allowed},
        }
        merging.write_private(self.origin, json.dumps(origin).encode())

    def close(self) -> None:
        if self.origin.exists():
            origin = json.loads(self.origin.read_bytes())
            files = [Path(name) for name in origin["files"]]
            try:
                merging.merge_changes(self.config, files, origin["digests"], origin["current"])
            except (OSError, Unusable) as error:
                # This may be the only credential of a new cluster.
                raise UserError(
                    f"the command changed its kubeconfig {self.config}, which cannot be merged: {error}",
                    f"repair {files[0]}, or merge the two files yourself and remove {self.directory}",
                ) from None
        shutil.rmtree(self.directory, ignore_errors=True)


def _build_document(allowed: Sequence[Kubeconfig]) -> JsonObject:
    ordered = allowed[::-1]  # so that the entries of the current context win
    sections = {
        "context": {context.context: context.names for context in ordered},
        "cluster": {context.names["cluster"]: context.cluster for context in ordered},
        "user": {context.names["user"]: context.user for context in ordered if context.names["user"]},
    }
    return {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": allowed[0].context if allowed else "",
        **{
            f"{key}s": [{"name": name, key: entry} for name, entry in entries.items()]
            for key, entries in sections.items()
        },
    }


@contextlib.contextmanager
def _follow_files(
    private_kubeconfig: _PrivateKubeconfig, files: Sequence[Path], allowed: Sequence[Kubeconfig]
) -> Generator[None]:
    stopped = threading.Event()
    initial_state = _stat_files(files)
    initial_contexts = contexts.read_contexts(files)
    initial_copy_state = _stat_files([private_kubeconfig.config])

    def poll() -> None:
        state, copy_state = initial_state, initial_copy_state
        # Once the command has written to the copy, that is the newest kubeconfig.
        while not stopped.wait(_POLL_SECONDS) and _stat_files([private_kubeconfig.config]) == copy_state:
            previous, state = state, _stat_files(files)
            if state != previous and (successor := _find_successor(files, allowed, initial_contexts)):
                private_kubeconfig.write(files, [successor])
                copy_state = _stat_files([private_kubeconfig.config])

    thread = threading.Thread(target=poll, name="kubeconfig follower", daemon=True)
    thread.start()
    try:
        yield
    finally:
        stopped.set()
        thread.join()


def _find_successor(
    files: Sequence[Path], allowed: Sequence[Kubeconfig], initial_contexts: Sequence[Kubeconfig]
) -> Kubeconfig | None:
    """Return the newly written context that replaces the confirmed one; None after a mere context switch."""
    candidates = [
        context
        for context in contexts.read_contexts(files)
        if not any(contexts.is_same_connection(context, initial) for initial in initial_contexts)
    ]
    if not allowed:  # destroying the cluster deleted its context
        current = contexts.read_context(files)
        return current if current in candidates else None
    for confirmed in allowed:
        for context in candidates:
            has_new_ca = context.cluster.get(merging.CA) != confirmed.cluster.get(merging.CA)
            if context.context == confirmed.context or (context.server == confirmed.server and has_new_ca):
                return context
    return None


def _stat_files(files: Sequence[Path]) -> list[tuple[int, int, int]]:
    states: list[tuple[int, int, int]] = []
    for file in files:
        with contextlib.suppress(OSError):
            status = file.stat()
            states.append((status.st_ino, status.st_mtime_ns, status.st_size))
    return states


def _remove_abandoned_directories() -> None:
    for directory in Path(tempfile.gettempdir()).glob(f"{_PREFIX}*-*"):
        try:
            os.kill(int(directory.name.removeprefix(_PREFIX).partition("-")[0]), 0)
        except ProcessLookupError:
            shutil.rmtree(directory, ignore_errors=True)
        except PermissionError, ValueError, OverflowError:  # another user's, or not ours
            continue
