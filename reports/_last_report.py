"""Restores the last report after a refused run.

A run replaces the report before it contacts the cluster, so that a killed run leaves no green page. Whether the run is
refused is known only after that contact.
"""

import contextlib
from collections.abc import Mapping
from pathlib import Path

from clusterspec.reports import publish, store
from clusterspec.state import atomic


def read_documents(out: Path) -> dict[str, bytes]:
    """Return the content of the published documents by file name."""
    documents: dict[str, bytes] = {}
    for name in publish.DOCUMENTS:
        with contextlib.suppress(OSError):
            documents[name] = (out / name).read_bytes()
    return documents


def withdraw_run(out: Path, folder: Path, earlier_documents: Mapping[str, bytes]) -> None:
    """Delete the record and documents of the run in `folder`, and publish the earlier documents again."""
    with contextlib.suppress(OSError):
        for destination in publish.list_destinations(out, folder):
            for name in publish.DOCUMENTS:
                if destination == out and name in earlier_documents:
                    atomic.write(out / name, earlier_documents[name])
                else:
                    (destination / name).unlink(missing_ok=True)
        (folder / store.RUN_FILE).unlink(missing_ok=True)
