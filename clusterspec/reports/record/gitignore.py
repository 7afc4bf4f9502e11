"""Keeps saved runs out of Git and away from other users.

They quote logs, and the working folder often is the cluster's repository.
"""

import os
import re
import subprocess
from contextlib import suppress
from pathlib import Path

from clusterspec.core import git
from clusterspec.core.state import atomic, permissions
from clusterspec.reports.record import history, store

_FILE = ".gitignore"
_COMMENT = b"# Written by clusterspec: saved runs quote the logs and objects of a cluster.\n"
_IGNORE_ALL_CONTENT = _COMMENT + b"*\n"
_DOCUMENTS = (
    *("index.html", "specification.html", "status.html", "fleet.html", "roadmap.html", "badge.svg"),
    *(store.RESULTS_FILE, "junit.xml", "cucumber.json", history.FILE),
)
_QUOTING_PATTERNS = (
    *_DOCUMENTS,
    *("**/runs/[0-9]*T[0-9]*Z-*/", "shards/*/[0-9]*/", "verify/*.json", "nights/*.json"),
)
"""The files that may quote a cluster. The patterns are narrow, because they apply to a folder with other uses."""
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
        *(".pytest_cache", *_DOCUMENTS),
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
    with suppress(OSError, subprocess.SubprocessError):  # `list_warnings` reports the result
        if _is_visible_to_git(out):
            _exclude_locally(out)


def _exclude_locally(out: Path) -> None:
    """Add the reports to the checkout's ``info/exclude``, which leaves the user's working tree unchanged."""
    query = ("rev-parse", "--show-prefix", "--git-path", "info/exclude")
    lines = git.read(out, *query, timeout=_GIT_TIMEOUT_SECONDS).splitlines()
    if len(lines) != 2:  # noqa: PLR2004 - one for each question
        return
    prefix, file = re.sub(r"[][*?\\]", r"\\\g<0>", lines[0]), out / lines[1]
    patterns = os.fsencode("".join(f"/{prefix}{pattern}\n" for pattern in _QUOTING_PATTERNS))
    content = file.read_bytes() if file.exists() else b""
    if patterns not in content:
        atomic.save(file, content + b"\n" + _COMMENT + patterns)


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
    """Return a warning if Git would still track the saved runs, as when its folder is not writable."""
    with suppress(OSError, subprocess.SubprocessError):
        if not (out / _FILE).exists() and _is_visible_to_git(out):
            return (
                (
                    f"Git does not ignore {out}, and the runs there quote the cluster's logs. "
                    "Add it to .gitignore, or choose a new folder with --run-dir."
                ),
            )
    return ()


def _is_visible_to_git(out: Path) -> bool:
    is_ignored = (out / _FILE).is_file() and (out / _FILE).read_bytes() == _IGNORE_ALL_CONTENT
    if is_ignored or not any((folder / ".git").exists() for folder in _list_ancestors(out)):
        return False
    query = ("check-ignore", "-q", f"runs/{store.new_run_id()}/{store.RUN_FILE}")
    process = git.run(out, *query, timeout=_GIT_TIMEOUT_SECONDS)
    return process.returncode == _EXIT_NOT_IGNORED


def _is_left_over(out: Path) -> bool:
    """Return whether the folder contains only files from a command that saved no run."""
    leftovers = [out / name for name in _LEFTOVER_PATHS if (out / name).is_dir()]
    return bool(leftovers) and all(
        any(path.is_relative_to(folder) or folder.is_relative_to(path) for folder in leftovers)
        for path in out.rglob("*")
    )


def _list_ancestors(out: Path) -> tuple[Path, ...]:
    return (out.resolve(), *out.resolve().parents)
