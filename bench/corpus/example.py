"""``python -m bench.corpus.example``: regenerates the snapshot that ``clusterspec check --snapshot example`` reads.

The snapshot is part of a lab recording. Nothing is added, and only the applications' random names are replaced.
"""

import gzip
import json

from bench.corpus import recording
from bench.corpus.replay import RecordedApi
from clusterspec.check import health
from clusterspec.check.health.snapshots import files
from clusterspec.core import paths

_RECORDING = recording.INCIDENTS / f"mixed-2{recording.SUFFIX}"
_NAMES = {
    "244-ingress-asks-for-port-eighty": "wiki",
    "236-collector-outgrows-its-limit": "collector",
    "156-backup-names-a-replaced-pod": "notes",
}
"""The incidents that stay, and what their applications are called."""


def content() -> bytes:
    """Return the file; the same recording and collector give the same bytes."""
    full_recording = recording.load(_RECORDING)
    groups: list[dict[str, str]] = full_recording.notes["groups"]
    incidents = {app: incident for group in groups for app, incident in group.items()}
    excerpt = full_recording.without([app for app, incident in incidents.items() if incident not in _NAMES])
    text = json.dumps(files.to_json(health.capture_snapshot(RecordedApi(excerpt))), separators=(",", ":"))
    for app, incident in incidents.items():
        text = text.replace(app, _NAMES.get(incident, app))
    return gzip.compress(text.encode(), mtime=0)


if __name__ == "__main__":
    paths.EXAMPLE_SNAPSHOT.write_bytes(content())
