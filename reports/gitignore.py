"""Keeps saved runs out of Git and away from other users.

They quote logs, and the working folder often is the cluster's repository.
"""

import subprocess
from contextlib import suppress
from pathlib import Path

from clusterspec import _git
from clusterspec.reports import history, store
from clusterspec.state import atomic, permissions

_FILE = ".gitignore"
_IGNORE_ALL_CONTENT = b"# Written by clusterspec: saved runs quote the logs and objects of a cluster.\n*\n"
_LEFTOVER_PATHS = (".pytest_cache", "samples/logins")
"""Paths that a command can leave in the folder even if it saves no run."""
_OWN_NAMES = frozenset(
    {
        *(
            "runs",
            "example",
            "planted",
            "schedules",
            "shards",
            "backups",
            "nights",
            "samples",
            "verify",
            "empty",
        ),
        *("index.html", "specification.html", "status.html", "fleet.html", "roadmap.html", "badge.svg"),
        *(store.RESULTS_FILE, "junit.xml", "cucumber.json", history.FILE, ".pytest_cache"),
    }
)
"""What clusterspec stores at the top of a run directory."""
_GIT_TIMEOUT_SECONDS = 10
_EXIT_NOT_IGNORED = 1


def create_ignored_folder(out: Path) -> None:
    """Create a private folder for saved runs, with a ``.gitignore``.

    An existing folder keeps its mode, because it may have other uses. Only what clusterspec stored there is made
    private.
    """
    # An unwritable folder is reported by the next code that writes to it.
    with suppress(OSError):
        if permissions.create_folder(out, permissions.PRIVATE_FOLDER) or _is_left_over(out):
            atomic.save(out / _FILE, _IGNORE_ALL_CONTENT)
    with suppress(OSError):
        for path in _list_stored_paths(out):
            permissions.make_private(path)


def _list_stored_paths(out: Path) -> list[Path]:
    """Return the files and folders in ``out`` that are certainly clusterspec's."""
    names = {path.name for path in out.iterdir()}
    is_dedicated = (_FILE in names and (out / _FILE).read_bytes() == _IGNORE_ALL_CONTENT) or (
        history.FILE in names and names <= {*_OWN_NAMES, _FILE}
    )
    # In a folder with other uses, even "runs" or "backups" may be the user's.
    own_names = names & (_OWN_NAMES if is_dedicated else {history.FILE})
    return [*(out / name for name in own_names), *store.list_saved_runs(out)]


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
