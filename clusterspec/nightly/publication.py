"""Checks that a run's reports are complete, and copies them to their published locations."""

import json
from collections.abc import Callable, Iterator
from pathlib import Path

from clusterspec.core.state import atomic
from clusterspec.reports import publish
from clusterspec.reports.record import store

_EXPECTED_ENDINGS = {".html": b"</html>", ".json": b"}", ".svg": b"</svg>", ".xml": b"</testsuites>"}
"""The bytes with which a complete report ends, by file extension."""


def publish_reports(out: Path, run_id: str, pages: Path | None) -> Iterator[str]:
    """Publish a run's reports. Yield an error for each that is missing, truncated or from another run.

    Each report is copied to the top of `out`, the folder of saved runs, and to the folder `pages` if it is set.
    """
    folder = store.run_folder(out, run_id)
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
            yield from _copy_and_verify(out / name, content, atomic.write)
            if pages:
                yield from _copy_and_verify(pages / name, content, atomic.publish)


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
