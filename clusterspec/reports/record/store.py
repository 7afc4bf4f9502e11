"""Locates, reads and writes the files of saved runs in the output folder ``out``.

::

    out/index.html specification.html results.json …         copies of the newest run's reports
    out/runs/<run id>/run.json                               the record
    out/runs/<run id>/fingerprint.json.gz                    the desired state of the cluster
    out/runs/<run id>/evidence/<scenario>/<n>-<name>         attachments
    out/runs/<run id>/index.html results.json …              the documents of that run
    out/history.sqlite                                       the index of all results.json
    out/schedules/<name>/                                    the same layout, for the runs of a schedule

Older runs keep only ``results.json`` and a short page (``reports.record.archive``).

Run ids sort by time.
"""

import contextlib
import os
import re
import secrets
from collections.abc import Callable, Iterable, Iterator
from datetime import UTC, datetime
from pathlib import Path

from clusterspec.core.redaction.redactor import Redactor, SecretFound
from clusterspec.core.state import atomic
from clusterspec.reports.record import codec, node_ids
from clusterspec.reports.record.model import Run

RUN_FILE = "run.json"
RESULTS_FILE = "results.json"
FINGERPRINT_FILE = "fingerprint.json.gz"
SCHEDULES = "schedules"
_RUN_ID = re.compile(r"\d{8}T\d{6}Z-[0-9a-f]{4,6}")


class UnreadableRun(Exception):
    """A run cannot be read. The message gives the reason and lists the available runs."""


def new_run_id(now: datetime | None = None) -> str:
    """Return a unique run id that sorts by time, such as ``20251210T210411Z-9f3ce1``.

    If ``now`` is omitted, the suffix encodes the microseconds, so ids from the same second also sort correctly.
    """
    moment = (now or datetime.now(UTC)).astimezone(UTC)
    ending = secrets.token_hex(3) if now else f"{moment.microsecond:05x}{secrets.randbelow(16):x}"
    return f"{moment:%Y%m%dT%H%M%SZ}-{ending}"


def get_run_day(run_id: str) -> str:
    """The day in UTC on which a run began: ``20251210``."""
    return run_id.partition("T")[0]


def run_folder(out: Path, run_id: str) -> Path:
    """The folder of a run. Raises ValueError for anything but a run id."""
    if not _RUN_ID.fullmatch(run_id):
        raise ValueError(f"{run_id!r} is no run id; make one with reports.store.new_run_id()")
    return out / "runs" / run_id


def write(path: Path, content: str | bytes, redactor: Redactor, where: Callable[[], Iterable[str]]) -> None:
    """Write a file atomically, and only if it holds no known secret.

    If the content holds a secret, any existing file at ``path`` is deleted because it is outdated, and
    ``SecretFound`` is raised. ``where`` is then called to name the origins of the secret, such as scenarios, for
    the error message.
    """
    data = content.encode("utf-8", "backslashreplace") if isinstance(content, str) else content
    if names := redactor.leaks_packed(data):
        path.unlink(missing_ok=True)
        raise SecretFound(path.name, names, where())
    atomic.write(path, data)


def describe_write_error(problem: OSError) -> str:
    """Return the error message for a disk that is full, read-only or missing."""
    return f"The record could not be written: {problem.strerror or problem}."


def load(folder: Path) -> Run:
    """The run saved in this folder. Raises ``UnreadableRun``."""
    path = folder / RUN_FILE
    try:
        return node_ids.upgrade_run(codec.from_json(Run, path.read_bytes()))
    except FileNotFoundError:
        raise UnreadableRun(f"{folder} contains no {RUN_FILE}.") from None
    except (OSError, ValueError, RecursionError) as problem:
        raise UnreadableRun(f"{path} cannot be read: {problem}") from problem


def iter_tested_runs(out: Path) -> Iterator[Run]:
    """Yield the readable runs in ``out`` that have scenarios, newest first."""
    for folder in list_run_folders(out):
        with contextlib.suppress(UnreadableRun):
            if (run := load(folder)).scenarios:
                yield run


def find(path: Path) -> Path:
    """The run folder for a path given by the user.

    It may be the folder itself, its ``run.json``, the folder ``out`` (its newest run), or ``out/<run id>``
    without ``runs``. Raises ``UnreadableRun``.
    """
    if path.name == RUN_FILE:
        path = path.parent
    if (path / RUN_FILE).is_file():
        return path
    if _RUN_ID.fullmatch(path.name) and (path.parent / "runs" / path.name / RUN_FILE).is_file():
        return path.parent / "runs" / path.name
    if newest := find_newest(path):
        return newest
    if (path / RESULTS_FILE).is_file():
        raise UnreadableRun(
            f"The record of run {path.name} was pruned; only the verdicts are left, in {path / RESULTS_FILE}."
        )
    recent_ids = [folder.name for folder in list_run_folders(path.parent)][:5]
    hint = f"saved runs: {', '.join(recent_ids)}" if recent_ids else "no run is saved there"
    raise UnreadableRun(f"{path} is neither a run's folder nor a folder with runs ({hint}).")


def list_run_folders(out: Path) -> list[Path]:
    """Folders of the saved runs that still have their record, newest first."""
    return [folder for folder in list_saved_runs(out) if (folder / RUN_FILE).is_file()]


def find_newest(out: Path) -> Path | None:
    """Return the folder of the newest run that has a record."""
    folders = (out / "runs" / name for name in list_run_ids(out))
    return next((folder for folder in folders if (folder / RUN_FILE).is_file()), None)


def has_newer(out: Path, run_id: str) -> bool:
    """Whether a later run has a record."""
    return any(name > run_id and (out / "runs" / name / RUN_FILE).is_file() for name in list_run_ids(out))


def list_saved_runs(out: Path) -> list[Path]:
    """Return the folders of all saved runs, newest first, including runs pruned to their verdicts."""
    return [
        folder
        for folder in _list_run_folders(out)
        if (folder / RUN_FILE).is_file() or (folder / RESULTS_FILE).is_file()
    ]


def read_stamps(out: Path) -> dict[str, int]:
    """Return when the record or the results of each saved run were last written, by id."""
    # Without `Path`, which would take most of the time for hundreds of runs.
    runs = str(out / "runs")
    stamps = {
        name: max(get_mtime(f"{runs}/{name}/{RUN_FILE}"), get_mtime(f"{runs}/{name}/{RESULTS_FILE}"))
        for name in list_run_ids(out)
    }
    return {name: stamp for name, stamp in stamps.items() if stamp}


def get_mtime(file: Path | str) -> int:
    """When the file was written, in nanoseconds; 0 if there is none."""
    try:
        return os.stat(file).st_mtime_ns  # noqa: PTH116 - see `read_stamps`
    except OSError:
        return 0


def get_main_folder(out: Path) -> Path:
    """Return ``out``, or for the folder of a schedule, the folder of runs that contains it."""
    main = out.parent.parent
    return main if out.parent.name == SCHEDULES and (main / "runs").is_dir() else out


def list_related_folders(out: Path) -> list[Path]:
    """Return the other folders of runs that share their histories with ``out``."""
    main = get_main_folder(out)
    return [folder for folder in (main, *sorted(main.glob(f"{SCHEDULES}/*/"))) if folder != out]


def find_unrecorded_run(out: Path) -> str:
    """Return the id of the newest run if it could not write a record, or else ""."""
    newest = next(iter(_list_run_folders(out)), None)
    return newest.name if newest and newest not in list_saved_runs(out)[:1] else ""


def list_run_ids(out: Path) -> list[str]:
    """Return the ids of all run folders, newest first, including empty ones."""
    with contextlib.suppress(OSError):
        return sorted(filter(_RUN_ID.fullmatch, os.listdir(out / "runs")), reverse=True)  # noqa: PTH208 - only names
    return []


def _list_run_folders(out: Path) -> list[Path]:
    return [out / "runs" / name for name in list_run_ids(out)]
