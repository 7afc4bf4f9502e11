"""Saves snapshots, and loads them from snapshot files, kubectl output and support bundles."""

import copy
import gzip
import json
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import asdict
from datetime import UTC, datetime
from pathlib import Path

from clusterspec.check.health.fields import get_creation_time
from clusterspec.check.health.logs import excerpts as log_excerpts
from clusterspec.check.health.logs.files import FileLogs
from clusterspec.check.health.logs.sources import Run
from clusterspec.check.health.snapshot import Log, Snapshot, UnreadLog, last_seen
from clusterspec.check.health.snapshots import archives, dumps, field_types, stored_objects
from clusterspec.check.health.snapshots.archives import MAX_BYTES, Unreadable
from clusterspec.check.health.snapshots.documents import Partial
from clusterspec.check.health.snapshots.omissions import LeftOut, Omissions, Omitted
from clusterspec.check.health.snapshots.scrubbing import REDACTED, Scrubber
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube.conditions import list_conditions
from clusterspec.core.kube.objects import ALL_NAMESPACES, ref_of
from clusterspec.core.kube.status import parse_timestamp
from clusterspec.core.redaction import shapes
from clusterspec.core.state import atomic, formats

FORMAT = formats.Format("snapshot")
MALFORMED_OBJECT_ERRORS = (ArithmeticError, AttributeError, LookupError, TypeError, ValueError)
"""The errors that code raises on a malformed field which `field_types` does not cover, as in a custom resource."""
_DATA_KEYS_FIELD = "namesInData"
_KIND = "ClusterspecSnapshot"


def snapshot_from_objects(
    items: Iterable[JsonObject],
    logs: Iterable[Log] = (),
    taken: datetime | None = None,
    complete: Mapping[str, Iterable[str]] | None = None,
) -> Snapshot:
    """Return the redacted snapshot of raw Kubernetes API objects.

    `taken` defaults to the latest timestamp in the objects. `complete` maps each kind to the namespaces in which
    all of its objects are included. By default, a kind is complete in every namespace that has an object of that
    kind.
    """
    scrubber = Scrubber()
    snapshot = _scrub_objects(scrubber, copy.deepcopy(list(items)), taken, complete)
    snapshot.logs = scrubber.finish(logs)
    return snapshot


def snapshot_from_raw_logs(
    items: Iterable[JsonObject], logs: Mapping[Run, str], taken: datetime | None = None
) -> Snapshot:
    """Like `snapshot_from_objects`, but takes full logs and excerpts them as for a live cluster."""
    return _build_snapshot_with_logs(copy.deepcopy(list(items)), logs, taken, None)[0]


def _build_snapshot_with_logs(
    items: list[JsonObject],
    logs: Mapping[Run, str],
    taken: datetime | None,
    complete: Mapping[str, Iterable[str]] | None,
) -> tuple[Snapshot, list[Run]]:
    """Return a snapshot with log excerpts, and the keys of the logs that were not used."""
    scrubber = Scrubber()
    objects = _scrub_objects(scrubber, items, taken, complete)
    source = FileLogs(objects, logs)
    excerpts, unread_logs = log_excerpts.collect_excerpts(objects, source, logs.keys())
    # Copying the snapshot discards cached results that were derived without the logs.
    snapshot = objects.with_expectations(objects.expectations)
    snapshot.logs, snapshot.unread_logs = scrubber.finish(excerpts), tuple(unread_logs)
    return snapshot, source.unused()


def _scrub_objects(
    scrubber: Scrubber,
    items: list[JsonObject],
    taken: datetime | None,
    complete: Mapping[str, Iterable[str]] | None,
) -> Snapshot:
    """Return a snapshot without free-form values. `Scrubber.finish` redacts the messages later."""
    items = [_convert_to_core_event(item) for item in items]
    now = taken or max(
        filter(None, map(parse_timestamp, _list_timestamps(items))), default=datetime.now(UTC)
    ).astimezone(UTC)
    items = [item for item in items if item["kind"] != "Event" or item.get("type") != "Normal"]
    if complete is None:
        guessed = defaultdict[str, set[str]](set)
        for ref in map(ref_of, items):
            guessed[ref.kind].add(ref.namespace or ALL_NAMESPACES)
        stored_objects.mark_complete_cluster_wide(guessed)
        complete = guessed
    scrubber.objects(items)
    return Snapshot(items, now, complete, clock_inferred=taken is None)


def _convert_to_core_event(item: JsonObject) -> JsonObject:
    if item["kind"] != "Event" or "regarding" not in item:
        return item
    core_fields = {
        "involvedObject": item["regarding"],
        "message": item.get("note", ""),
        "count": item.get("deprecatedCount"),
    }
    return {**item, **core_fields, "apiVersion": "v1", "lastTimestamp": item.get("deprecatedLastTimestamp")}


def _list_timestamps(items: Iterable[JsonObject]) -> Iterator[object]:
    for item in items:
        yield last_seen(item) if item["kind"] == "Event" else get_creation_time(item)
        yield mapping_or_empty(item, "spec").get("renewTime")
        for condition in list_conditions(item):
            yield from (condition.get("lastTransitionTime"), condition.get("lastHeartbeatTime"))


def to_json(snapshot: Snapshot) -> JsonObject:
    """Return the document that `save` writes."""
    unread_logs = [
        {"pod": str(log.pod), "container": log.container, "why": log.why}
        | ({"detail": log.detail} if log.detail else {})
        for log in snapshot.unread_logs
    ]
    return {
        formats.VERSION_KEY: FORMAT.version,
        "kind": _KIND,
        "taken": snapshot.taken.isoformat(),
        "namespace": snapshot.namespace,
        "complete": {kind: sorted(namespaces) for kind, namespaces in sorted(snapshot.complete.items())},
        "unread": snapshot.unread,
        "items": [*map(_add_key_lists, snapshot.objects.values()), *snapshot.warnings],
        "logs": [
            {"pod": str(log.pod), "container": log.container, "previous": log.previous, "text": log.text}
            | ({"errors": log.errors} if log.errors else {})
            | ({"endsInError": True} if log.ends_in_error else {})
            for log in snapshot.logs
        ],
        **({"unreadLogs": unread_logs} if unread_logs else {}),
        **({"absent": sorted(map(str, snapshot.absent))} if snapshot.absent else {}),
        **({"clockInferred": True} if snapshot.clock_inferred else {}),
        **({"leftOut": [*map(asdict, snapshot.left_out)]} if snapshot.left_out else {}),
        **({"incomplete": snapshot.incomplete} if snapshot.incomplete else {}),
    }


def from_json(document: JsonObject) -> Snapshot:
    """Return the snapshot in a document from `to_json`. Raises ValueError, KeyError or TypeError."""
    document = FORMAT.current(document)
    snapshot = Snapshot(
        [_restore_data_keys(item) for item in document["items"]],
        datetime.fromisoformat(document["taken"]).astimezone(UTC),
        document["complete"],
        namespace=document["namespace"],
        unread=document["unread"],
        logs=(
            Log(
                Ref.parse(log["pod"]),
                log["container"],
                # Redact again: the release that saved the file may have recognized fewer secret formats.
                shapes.redact_patterns(log["text"]),
                log["previous"],
                shapes.redact_patterns(log.get("errors", "")),
                log.get("endsInError") is True,
            )
            for log in document["logs"]
        ),
        unread_logs=(
            UnreadLog(Ref.parse(log["pod"]), log["container"], log["why"], log.get("detail", ""))
            for log in document.get("unreadLogs", ())
        ),
        clock_inferred=document.get("clockInferred") is True,
    )
    snapshot.left_out = tuple(
        LeftOut(part["noun"], part["why"], part["count"], tuple(part["names"]))
        for part in document.get("leftOut", ())
    )
    snapshot.incomplete = document.get("incomplete", "")
    snapshot.absent = frozenset(map(Ref.parse, document.get("absent", ())))
    return snapshot


def _restore_data_keys(item: JsonObject) -> JsonObject:
    """Restore the keys of `data` from the lists that `_add_key_lists` saved.

    When a snapshot is stored as evidence of a test run, each `data` mapping is replaced by a redaction marker.
    """
    if item.get("kind") == "Pod":
        return item
    restored = {
        key: _restore_data_keys(mapping_or_empty(value)) if mapping_or_empty(value) else value
        for key, value in item.items()
        if key != "data" or not (isinstance(value, str) and value.startswith("[redacted: "))
    }
    if keys := mapping_or_empty(restored.pop(_DATA_KEYS_FIELD, None)):
        restored.setdefault(
            "data", dict.fromkeys(keys["filled"], REDACTED) | dict.fromkeys(keys["empty"], "")
        )
    return restored


def _add_key_lists(item: JsonObject) -> JsonObject:
    if item["kind"] not in {"Secret", "ConfigMap"} or "data" not in item:
        return item
    data = mapping_or_empty(item, "data")
    filled, empty = [key for key in data if data[key]], [key for key in data if not data[key]]
    return {**item, _DATA_KEYS_FIELD: {"filled": filled, "empty": empty}}


def save(snapshot: Snapshot, path: Path) -> None:
    """Write a snapshot as JSON that only its owner can read, compressed if the name ends in ".gz". Raises OSError."""
    content = json.dumps(to_json(snapshot), separators=(",", ":")).encode() + b"\n"
    atomic.save(path, gzip.compress(content, 6) if path.suffix == ".gz" else content, private=True)


def load(path: Path) -> Snapshot:
    """Load a saved snapshot, kubectl's JSON or YAML output, or a directory or archive of such files.

    The path "-" means stdin. Raises `Unreadable`.
    """
    try:
        return _load_files(archives.unpack(path, MAX_BYTES))
    except Unreadable:
        raise
    except OSError as error:
        raise Unreadable(error.strerror or "it is damaged") from None
    except formats.Unreadable as error:
        raise Unreadable(str(error)) from None
    except RecursionError:
        raise Unreadable("it is nested too deeply") from None
    except MALFORMED_OBJECT_ERRORS as error:
        raise Unreadable(f"it contains a malformed object ({type(error).__name__})") from None


def _load_files(files: archives.Files) -> Snapshot:
    omissions, names = files.omissions, [*files.documents, *files.texts]
    contents = dumps.read(files)
    snapshots = [
        (file, document)
        for file, document in contents.documents
        if mapping_or_empty(document).get("kind") == _KIND
    ]
    if len(snapshots) > 1:
        raise Unreadable(f"it has {len(snapshots)} snapshots; specify a single snapshot file")
    if snapshots:
        file, document = snapshots[0]
        omissions.add(Omitted.BESIDE_SNAPSHOT, *(name for name in names if name != file))
        if (parsed := contents.parsed.get(file)) and parsed.damage:
            omissions.record_damage(file, parsed.damage)
        return _load_saved_snapshot(document, omissions)
    listings, logs = dumps.split_objects_and_logs(files, contents)
    if not (items := [item for listing in listings for item in listing.items]):
        raise Unreadable(dumps.explain_empty(files, contents))
    field_types.normalize_identities(items)
    if stored_objects.are_manifests(items):
        incomplete_note = f", and {omissions.incomplete}" if omissions.incomplete else ""
        raise Unreadable(
            f"it has manifests, not the state of a cluster: no object has a status{incomplete_note}"
            f"{archives.SAVE_OBJECTS_HINT}"
        )
    stored_objects.drop_manifests(listings, omissions)
    field_types.normalize_objects(item for listing in listings for item in listing.items)
    complete = stored_objects.find_complete_kinds(listings, incomplete=bool(omissions.incomplete))
    known = {kind: namespaces for kind, namespaces in complete.items() if kind not in contents.unread}
    snapshot, unused = _build_snapshot_with_logs(
        stored_objects.deduplicate_objects(listings), logs, None, known
    )
    omissions.add(Omitted.OTHER_LOG, *(f"{run.pod}, container {run.container}" for run in unused))
    snapshot.unread = contents.unread
    snapshot.left_out, snapshot.incomplete = omissions.left_out, omissions.incomplete
    return snapshot


def _load_saved_snapshot(document: JsonObject, omissions: Omissions) -> Snapshot:
    if isinstance(document, Partial):
        document = {"namespace": "", "unread": {}, "logs": [], **document, "complete": {}}
    field_types.normalize_objects(FORMAT.current(document)["items"])
    snapshot = from_json(document)
    snapshot.left_out += omissions.left_out
    snapshot.incomplete = snapshot.incomplete or omissions.incomplete
    return snapshot
