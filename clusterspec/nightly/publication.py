"""Checks that a run's reports are complete, and copies them to their published locations."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

from clusterspec.reports import publish, store
from clusterspec.state import atomic

_ENDS = {".html": b"</html>", ".json": b"}", ".svg": b"</svg>", ".xml": b"</testsuites>"}
"""The last characters of a complete document."""


def publish_reports(out: Path, run_id: str, pages: Path | None) -> Iterator[str]:
    """Publish a run's reports. Yield an error for each that is missing, truncated or from another run.

    ``pages`` is an additional folder that receives a copy of each report.
    """
    folder = store.run_folder(out, run_id)
    for name in publish.DOCUMENTS:
        try:
            content = (folder / name).read_bytes()
        except OSError as problem:
            yield f"The report {name} was not written: {problem.strerror}."
            continue
        if not content.rstrip().endswith(_ENDS[Path(name).suffix]):
            yield f"The report {name} is truncated: it has {len(content)} bytes."
        elif name == store.RESULTS_FILE and (actual_run_id := _read_run_id(content)) != run_id:
            yield f"The report {name} belongs to the run {actual_run_id}."
        else:
            yield from _copy_and_verify(name, content, [out, *([pages] if pages else [])])


def _read_run_id(content: bytes) -> str:
    try:
        return str(json.loads(content)["run_id"])
    except (LookupError, TypeError, ValueError):
        return "unknown"


def _copy_and_verify(name: str, content: bytes, folders: list[Path]) -> Iterator[str]:
    """Write the document where it differs, and read it back: a full disk or share may keep only a part."""
    for folder in folders:
        file = folder / name
        try:
            if not file.is_file() or file.read_bytes() != content:
                atomic.write(file, content)
            if file.read_bytes() != content:
                yield f"The report {name} in {folder} differs from what was written."
        except OSError as problem:
            yield f"The report {name} could not be written to {folder}: {problem.strerror}."
