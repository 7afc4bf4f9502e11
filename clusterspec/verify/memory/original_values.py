"""Recognizes a revert in the cluster, by comparing fields with the values that a change replaced."""

from collections.abc import Mapping, Sequence

from clusterspec.core.findings.ref import Ref
from clusterspec.verify.changes import Difference, FieldChange, Fingerprint, suspect_fields
from clusterspec.verify.changes.model import DesiredState
from clusterspec.verify.memory.change_records import (
    Edit,
    ObjectRecord,
    find_generation,
    find_same_object,
    identify,
)

_ABSENT = "(absent)"
_EXISTENCE = ""
"""A pseudo field path in `OriginalValues`. Its value is `_ABSENT` if the change added the object, or else empty."""

OriginalValues = Mapping[str, Mapping[str, str]]
"""For each object, the values that a change has replaced, by field path."""


def read_original_values(before: Fingerprint, differences: Sequence[Difference]) -> OriginalValues:
    """Return the values that some changes have replaced."""
    values: dict[str, Mapping[str, str]] = {}
    for difference in differences:
        old_ref = find_same_object(before, difference.object)
        old = before.objects[old_ref].fields if old_ref else {}
        paths = [field.path for field in difference.fields] if difference.action == "changed" else [*old]
        original = {_EXISTENCE: _ABSENT if difference.action == "added" else ""}
        for path in paths:
            if not suspect_fields.is_inert(difference, FieldChange(path, "changed")):
                original[path] = old.get(path, _ABSENT)
        values[identify(difference.object)] = original
    return values


def has_original_values(fingerprint: Fingerprint, values: OriginalValues) -> bool:
    """Whether all replaced values were restored. Always false for a changed Secret, whose values are not recorded."""

    def is_restored(identity: Ref, original: Mapping[str, str]) -> bool:
        ref = find_generation(fingerprint, identity)
        if original[_EXISTENCE] == _ABSENT:
            return ref is None and fingerprint.lacks(identity)
        return (
            ref is not None and identity.kind != "Secret" and _has_values(fingerprint.objects[ref], original)
        )

    return bool(values) and all(is_restored(Ref.read(name), original) for name, original in values.items())


def _has_values(state: DesiredState, original: Mapping[str, str]) -> bool:
    """Whether an object has all of these field values. False if there are none."""
    paths = original.keys() - {_EXISTENCE}
    return bool(paths) and all(state.fields.get(path, _ABSENT) == original[path] for path in paths)


def find_edit(record: ObjectRecord, values: Mapping[str, str]) -> Edit:
    """Return the last edit that replaced these original values, or else the first edit."""
    for edit in reversed(record.edits):
        if edit.state and _has_values(edit.state, values):
            return edit
    return record.edits[0]


def keeps_changed_value(before: Fingerprint, now: Fingerprint, values: OriginalValues) -> bool:
    """Whether any of these fields already differed from its original value `before`, and is unchanged `now`."""
    for name, original in values.items():
        old, new = _read_fields(before, name), _read_fields(now, name)
        changed_paths = [path for path in original if path in old and old[path] != original[path]]
        if any(new.get(path) == old[path] for path in changed_paths):
            return True
    return False


def _read_fields(fingerprint: Fingerprint, name: str) -> Mapping[str, str]:
    ref = find_generation(fingerprint, Ref.read(name))
    return fingerprint.objects[ref].fields if ref else {}
