"""Checks that a run's reports are complete, and copies them to their published locations.

The folder of pages has the layout of the folder of saved runs, except that a schedule is in ``NAME`` instead of
``schedules/NAME``.
"""

import contextlib
import json
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

from clusterspec.core.state import atomic
from clusterspec.reports import publish
from clusterspec.reports.pages import links
from clusterspec.reports.record import archive, store

_EXPECTED_ENDINGS = {".html": b"</html>", ".json": b"}", ".svg": b"</svg>", ".xml": b"</testsuites>"}
"""The bytes with which a complete report ends, by file extension."""


def publish_reports(out: Path, run_id: str, pages: Path | None, *, with_runs: bool = True) -> Iterator[str]:
    """Publish a run's reports. Yield an error for each that is missing, truncated or from another run.

    Each report is copied to the top of `out`, the folder of saved runs, and to the folder `pages` if it is set.
    `with_runs` also copies the pages and the evidence of all saved runs there, so that every link works.
    """
    folder, location = store.run_folder(out, run_id), publish.get_location(out)
    if pages and with_runs:
        yield from _publish_history(out, pages)
    for name in publish.DOCUMENTS:
        try:
            content = (folder / name).read_bytes()
        except OSError as problem:
            yield f"The report {name} was not written: {problem.strerror}."
            continue
        if not content.rstrip().endswith(_EXPECTED_ENDINGS[Path(name).suffix]):
            yield f"The report {name} is truncated: it has {len(content)} bytes."
        elif name == store.RESULTS_FILE and (actual_run_id := _read_run_id(content)) != run_id:
            yield f"The report {name} belongs to the run {actual_run_id}."
        else:
            content = publish.relocate_to_top(out, run_id, name, content)
            yield from _copy_and_verify(out / name, content, atomic.write)
            if pages:
                yield from _copy_and_verify(pages / name, _adapt(name, content, location), atomic.publish)


def get_published_path(path: str) -> str:
    """Return where a path below the main folder of runs is in the folder of pages."""
    return path.removeprefix(f"{store.SCHEDULES}/")


def _adapt(name: str, content: bytes, location: str) -> bytes:
    return (
        links.relocate(content, location, location, get_published_path) if name.endswith(".html") else content
    )


def _publish_history(out: Path, pages: Path) -> Iterator[str]:
    """Copy the runs that share a history with `out`, and for a schedule the pages that show the cluster's state."""
    main = store.get_main_folder(out)
    root = pages if main == out else pages.parent
    try:
        for source in (out, *store.list_related_folders(out)):
            _mirror_runs(source, root)
        for name in publish.STATE_DOCUMENTS if main != out else ():
            if store.get_mtime(main / name) > store.get_mtime(root / name):
                atomic.publish(root / name, _adapt(name, (main / name).read_bytes(), "."))
    except OSError as problem:
        yield f"The saved runs could not be copied to {root}: {problem.strerror}."


def _mirror_runs(out: Path, root: Path) -> None:
    location, saved = publish.get_location(out), store.list_run_ids(out)
    mirror = root / get_published_path(location)
    for run_id in saved:
        source, copy = out / "runs" / run_id, mirror / "runs" / run_id
        if store.get_mtime(source / publish.PAGE) <= store.get_mtime(copy / publish.PAGE):
            continue
        names = publish.list_linked_files(source)
        if len(names) < len(publish.list_linked_files(copy)):  # its evidence was pruned
            shutil.rmtree(copy)
        for name in names:
            with contextlib.suppress(FileNotFoundError):  # another schedule is pruning it
                atomic.publish(
                    copy / name, _adapt(name, (source / name).read_bytes(), f"{location}/runs/{run_id}")
                )
    # A run that is missing for any other reason than retention, as on a new CI machine, stays published.
    for oldest in saved[archive.RUNS_WITH_VERDICTS - 1 : archive.RUNS_WITH_VERDICTS]:
        for run_id in {name for name in store.list_run_ids(mirror) if name < oldest}.difference(saved):
            shutil.rmtree(mirror / "runs" / run_id)


def _read_run_id(content: bytes) -> str:
    try:
        return str(json.loads(content)["run_id"])
    except LookupError, TypeError, ValueError:
        return "unknown"


def _copy_and_verify(file: Path, content: bytes, write: Callable[[Path, bytes], None]) -> Iterator[str]:
    """Copy a report and yield any errors. It is read back, because a full disk or network share may truncate it."""
    try:
        # A published copy is always written, because its mode matters too.
        if write is atomic.publish or not file.is_file() or file.read_bytes() != content:
            write(file, content)
        if file.read_bytes() != content:
            yield f"The report {file.name} in {file.parent} differs from what was written."
    except OSError as problem:
        yield f"The report {file.name} could not be written to {file.parent}: {problem.strerror}."
