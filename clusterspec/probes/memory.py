"""In-memory files, for programs that read a secret from a path. The kernel frees them when this process exits.

On Linux, they are memfd files. Elsewhere (macOS) the path is a named pipe, which a thread fills for each reader.
"""

import atexit
import contextlib
import ctypes
import errno
import fcntl
import functools
import os
import secrets
import shutil
import tempfile
import threading
from collections.abc import Generator, Sequence
from pathlib import Path

_OWNER_ONLY_MODE = 0o600
_MFD_CLOEXEC, _MFD_ALLOW_SEALING = 1, 2
# A Python that was built for an old C library, such as conda-forge's, lacks `os.memfd_create` on every Linux.
_memfd_create = getattr(ctypes.CDLL(None, use_errno=True), "memfd_create", None)
_PIPE_DIRECTORY_PREFIX = "clusterspec-pipes-"
_pipes: dict[str, _Pipe] = {}
"""The open pipes of this process, by their paths."""


class File:
    """An in-memory file that only this user can read, from any process and network namespace.

    `name` is only a label for messages.
    """

    def __init__(self, name: str, content: bytes) -> None:
        self._name = name
        self._backing = create_file(name, content) if has_memory_files() else _Pipe(content)
        self.path = self._backing.path if isinstance(self._backing, _Pipe) else descriptor_path(self._backing)

    def replace(self, content: bytes) -> None:
        """Replace the content atomically."""
        if isinstance(self._backing, _Pipe):
            self._backing.content = content
        else:
            new = create_file(self._name, content)
            os.dup2(new, self._backing, inheritable=False)
            os.close(new)

    def close(self) -> None:
        """Free the memory; the path no longer exists."""
        if isinstance(self._backing, _Pipe):
            self._backing.close()
        else:
            os.close(self._backing)


@functools.cache
def get_cached_file(name: str, content: bytes) -> Path:
    """Return the path of a file with this content that lasts as long as this process."""
    return File(name, content).path


# The paths contain the parent's PID, and the parent may exit first.
os.register_at_fork(after_in_child=get_cached_file.cache_clear)


def has_memory_files() -> bool:
    """Whether this system has files in memory, as `create_file` and `descriptor_path` need."""
    return _memfd_create is not None and Path(f"/proc/{os.getpid()}/fd").is_dir()


def create_file(name: str, content: bytes) -> int:
    """Create an in-memory file that only this user can read, and return its descriptor (Linux only).

    `name` is only a label for messages and need not be unique.
    """
    if _memfd_create is None:
        raise OSError(errno.ENOSYS, "this system has no in-memory files")
    descriptor = _memfd_create(os.fsencode(name), _MFD_CLOEXEC | _MFD_ALLOW_SEALING)
    if descriptor < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    os.fchmod(descriptor, _OWNER_ONLY_MODE)
    with open(descriptor, "wb", closefd=False) as stream:
        stream.write(content)
    return descriptor


def descriptor_path(descriptor: int) -> Path:
    """Return the path by which all processes of this user open the file, in any network namespace."""
    return Path(f"/proc/{os.getpid()}/fd/{descriptor}")


def read(file_path: Path) -> bytes:
    """Return the content of a regular file or a `File`, safely even with concurrent readers. Raises OSError."""
    if pipe := _pipes.get(str(file_path)):
        return pipe.content
    if not file_path.parent.name.startswith(_PIPE_DIRECTORY_PREFIX):
        return file_path.read_bytes()
    with (file_path.parent / "reading").open("a") as lock_file:
        fcntl.flock(lock_file, fcntl.LOCK_EX)
        # Fail if the owning process has exited, because the read would block forever.
        os.kill(_get_owner_pid(file_path.parent), 0)
        return file_path.read_bytes()


@contextlib.contextmanager
def use_private_pipes(argv: Sequence[str]) -> Generator[list[str]]:
    """Yield a command line that uses private copies of the pipes. Two readers of one pipe would split its data."""
    arguments = list(argv)
    with contextlib.ExitStack() as stack:
        for name, pipe in tuple(_pipes.items()):
            if any(name in str(word) for word in arguments):
                copy = stack.enter_context(contextlib.closing(_Pipe(pipe.content, register=False)))
                arguments = [str(word).replace(name, str(copy.path)) for word in arguments]
        yield arguments


class _Pipe:
    """A named pipe that serves its whole content to each reader in turn."""

    def __init__(self, content: bytes, *, register: bool = True) -> None:
        self.content = content
        self.path = _create_pipe_directory(os.getpid()) / secrets.token_hex(8)
        self._lock = threading.Lock()
        self._open = True
        os.mkfifo(self.path, _OWNER_ONLY_MODE)
        if register:
            _pipes[str(self.path)] = self
        self._thread = threading.Thread(target=self._serve, daemon=True, name="file in memory")
        self._thread.start()

    def _serve(self) -> None:
        with contextlib.suppress(FileNotFoundError):
            while self._open:
                with (
                    contextlib.suppress(BrokenPipeError),
                    os.fdopen(os.open(self.path, os.O_WRONLY), "wb") as reader,
                ):
                    if self._replace_pipe():
                        reader.write(self.content)

    def _replace_pipe(self) -> bool:
        """Put a new pipe at the path, so that the current reader gets EOF and the next reader the whole content."""
        with self._lock:
            if self._open:
                next_pipe = self.path.with_suffix(".next")
                os.mkfifo(next_pipe, _OWNER_ONLY_MODE)
                next_pipe.replace(self.path)
            return self._open

    def close(self) -> None:
        _pipes.pop(str(self.path), None)
        with self._lock:
            self._open = False
        with contextlib.suppress(FileNotFoundError):
            wakeup_descriptor = os.open(self.path, os.O_RDONLY | os.O_NONBLOCK)
            self.path.unlink()
            self._thread.join(timeout=1.0)
            os.close(wakeup_descriptor)


@functools.cache
def _create_pipe_directory(pid: int) -> Path:
    """Create the folder of a process' pipes, and remove those that killed processes of this user left."""
    for leftover in Path(tempfile.gettempdir()).glob(f"{_PIPE_DIRECTORY_PREFIX}*-*"):
        try:
            os.kill(_get_owner_pid(leftover), 0)
        except ProcessLookupError:
            shutil.rmtree(leftover, ignore_errors=True)
        except PermissionError, ValueError:  # another user or program created the directory
            continue
    directory = Path(tempfile.mkdtemp(prefix=f"{_PIPE_DIRECTORY_PREFIX}{pid}-"))
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    return directory


def _get_owner_pid(folder: Path) -> int:
    return int(folder.name.removeprefix(_PIPE_DIRECTORY_PREFIX).partition("-")[0])
