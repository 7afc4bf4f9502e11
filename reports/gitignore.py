"""Keeps saved runs out of Git: they quote logs, and the working folder often is the cluster's repository."""

import subprocess
from contextlib import suppress
from pathlib import Path

from clusterspec import _git

_FILE = ".gitignore"
_IGNORE_ALL_CONTENT = "# Written by clusterspec: saved runs quote the logs and objects of a cluster.\n*\n"
_LEFTOVER_PATHS = (".pytest_cache", "samples/logins")
"""Paths that a command can leave in the folder even if it saves no run."""
_GIT_TIMEOUT_SECONDS = 10
_EXIT_NOT_IGNORED = 1


def create_ignored_folder(out: Path) -> None:
    """Create the folder of saved runs with a ``.gitignore``. A folder that the user created is left alone."""
    # An unwritable folder is reported by the next code that writes to it.
    with suppress(OSError):
        if not out.exists() or _is_left_over(out):
            out.mkdir(parents=True, exist_ok=True)
            (out / _FILE).write_text(_IGNORE_ALL_CONTENT, encoding="utf-8")


def list_warnings(out: Path) -> tuple[str, ...]:
    """Return a warning if Git would track the saved runs, unless the folder has its own ``.gitignore``."""
    with suppress(OSError, subprocess.SubprocessError):
        if (out / _FILE).exists() or not any((folder / ".git").exists() for folder in _list_ancestors(out)):
            return ()
        process = _git.run(
            out, "check-ignore", "-q", "runs/any", env=_git.build_environment(), timeout=_GIT_TIMEOUT_SECONDS
        )
        if process.returncode == _EXIT_NOT_IGNORED:
            return (
                (
                    f"Git does not ignore {out}, and the runs there quote the cluster's logs. "
                    "Add it to .gitignore, or choose a new folder with --run-dir."
                ),
            )
    return ()


def _is_left_over(out: Path) -> bool:
    """Return whether the folder contains only files from a command that saved no run."""
    leftovers = [out / name for name in _LEFTOVER_PATHS if (out / name).is_dir()]
    return bool(leftovers) and all(
        any(path.is_relative_to(folder) or folder.is_relative_to(path) for folder in leftovers)
        for path in out.rglob("*")
    )


def _list_ancestors(out: Path) -> tuple[Path, ...]:
    return (out.resolve(), *out.resolve().parents)
