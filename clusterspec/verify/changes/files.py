"""Saves and loads a fingerprint as gzipped JSON in the run directory.

`model.Fingerprint` describes the keys of the file.
"""

import gzip
import json
from dataclasses import asdict
from functools import cache
from pathlib import Path
from typing import Any

from pydantic import TypeAdapter

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.core.state import atomic
from clusterspec.core.state.formats import Format, Unreadable
from clusterspec.reports.record import store
from clusterspec.verify.changes.model import DesiredState, Fingerprint

FILE = store.FINGERPRINT_FILE
_MAX_BYTES = 256 * 1024 * 1024
"""The size limit after decompression."""


def _read_gzipped_json(file: Path) -> object:
    with gzip.open(file) as packed:
        return json.loads(packed.read(_MAX_BYTES))


FORMAT = Format("fingerprint", load=_read_gzipped_json)


def save(fingerprint: Fingerprint, file: Path, redactor: Redactor | None = None) -> None:
    """Write the file. Raises OSError, or `SecretFound` if it would have a secret that the redactor cannot remove."""
    document = {
        "taken": fingerprint.taken,
        "cluster": fingerprint.cluster,
        "key": fingerprint.key,
        "scrubbed": fingerprint.scrubbed,
        "records_volumes": fingerprint.records_volumes,
        "records_all_paths": fingerprint.records_all_paths,
        "complete": fingerprint.complete,
        "revisions": [
            {**asdict(revision), "applier": str(revision.applier)} for revision in fingerprint.revisions
        ],
        "controllers": fingerprint.controllers,
        "objects": {str(ref): _serialize_state(state) for ref, state in fingerprint.objects.items()},
    }
    content = json.dumps(FORMAT.add_version(document), separators=(",", ":"), default=str)
    redactor = redactor or Redactor()
    if redactor.leaks(content.encode()):
        content = json.dumps(_drop_leaking_objects(json.loads(content), redactor), separators=(",", ":"))
        store.write(file, gzip.compress(content.encode(), mtime=0), redactor, list)
    else:
        atomic.write(file, gzip.compress(content.encode(), compresslevel=6, mtime=0))


def _serialize_state(state: DesiredState) -> dict[str, object]:
    stored = {name: value for name in DesiredState.__slots__ if (value := getattr(state, name))}
    return {**stored, "volume": asdict(state.volume)} if state.volume else stored


def _drop_leaking_objects(document: dict[str, Any], redactor: Redactor) -> dict[str, Any]:
    """Drop objects that contain one of the run's credentials, and mark their kinds as incomplete."""
    leaking = {
        name
        for name, state in document["objects"].items()
        if redactor.leaks(json.dumps([name, state]).encode())
    }
    kinds = {name.partition(" ")[0] for name in leaking}
    return {
        **document,
        "objects": {name: state for name, state in document["objects"].items() if name not in leaking},
        "complete": {
            kind: namespaces for kind, namespaces in document["complete"].items() if kind not in kinds
        },
    }


def load(file: Path) -> Fingerprint:
    """Read the file. Raises ``Unreadable``."""
    return FORMAT.read(file, _decode)


def load_run_fingerprint(folder: Path) -> Fingerprint | None:
    """Return a saved run's fingerprint; None if it is unreadable or missing, as in older releases."""
    try:
        return load(folder / FILE)
    except Unreadable:
        return None


@cache
def _adapter() -> TypeAdapter[Fingerprint]:
    return TypeAdapter(Fingerprint)


def _decode(document: dict[str, Any]) -> Fingerprint:
    """Convert a stored document, including its object names, which become `Ref` values."""
    if not {"objects", "revisions", "controllers"} <= document.keys():
        raise ValueError("a required key is missing")
    return _adapter().validate_python(document)
