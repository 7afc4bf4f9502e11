"""Compares the rendered manifests of two revisions: the edited fields and the versions of each part.

A fingerprint hides most values, and lacks an edit that the API server has rejected. The files have both.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any, NamedTuple, cast

from clusterspec.bootstrap.repository.reading import argo
from clusterspec.bootstrap.throwaway.planning.applications import Layout, name_member
from clusterspec.bootstrap.throwaway.rewrite.kustomize_patches import NAME_HASH
from clusterspec.check.health.snapshots import free_text
from clusterspec.core import text
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.redaction.names import is_secret as names_secret
from clusterspec.verify.changes import FieldChange

_SECRET_KINDS = ("Secret ", "SealedSecret ")
_VERSION_FIELD = re.compile(r"(?:^chart version|\b(?:image|imageName|image\.tag|ref\.tag))$")
_CHART_VERSION = "chart version"
_FIELDS_SHOWN, _VERSIONS_SHOWN, _VALUE_LENGTH, _CONTEXT_LENGTH = 4, 2, 80, 20

Manifests = Mapping[str, Mapping[str, str]]
"""The values of each object's fields, by its name and their paths."""


class Edit(NamedTuple):
    """A changed field of an object. A field without a path stands for the object's creation or deletion."""

    object: str
    field: FieldChange

    @property
    def what(self) -> str:
        """The field with both values."""
        if self.field.path:
            return str(self.field)
        return "created" if self.field.action == "added" else "deleted"


def index_manifests(layout: Layout, names: Collection[str]) -> dict[str, Manifests]:
    """Return the manifests of these parts, with the objects of its local charts and the unit that applies it."""
    parts = defaultdict[str, dict[str, Mapping[str, str]]](dict)
    for member in layout.members:
        application, name = layout.get_application(member), name_member(member)
        part = application.name if application else name
        if part not in names:
            continue
        objects: dict[str, Any] = {name: {} if argo.is_application(member.object) else member.object.body}
        for release in member.releases[:1]:
            spec = {**mapping_or_empty(objects[name], "spec"), "values": None}
            version = (release.local or release).version
            objects[name] = {_CHART_VERSION: version, "values": release.values, "spec": spec}
            objects |= {str(obj): obj.body for obj in release.rendered or ()}
        parts[part] |= {NAME_HASH.sub("", key): dict(_flatten("", body)) for key, body in objects.items()}
    for application in layout.applications:
        if application.name in names and (unit := layout.find_unit(application)):
            body = unit.source.application if unit.source else unit.object.body
            parts[application.name][application.unit] = dict(_flatten("", body))
    return dict(parts)


def _flatten(path: str, value: Any) -> Iterator[tuple[str, str]]:
    if isinstance(value, dict):
        for key, inner in cast("dict[str, Any]", value).items():
            yield from _flatten(f"{path}.{key}" if path else str(key), inner)
    elif isinstance(value, list):
        entries = cast("list[Any]", value)
        if not any(isinstance(entry, dict | list) for entry in entries):
            yield path, "\n".join(map(str, entries))
            return
        names = [mapping_or_empty(entry).get("name") for entry in entries]
        is_named = all(names) and len({*map(str, names)}) == len(names)
        for index, entry in enumerate(entries):
            key, fields = (names[index], {**entry, "name": None}) if is_named else (index, entry)
            yield from _flatten(f"{path}[{key}]", fields)
    elif value is not None:
        yield path, str(value).lower() if isinstance(value, bool) else NAME_HASH.sub("", str(value))


def list_edits(old: Manifests, new: Manifests) -> Iterator[Edit]:
    """Yield the edits of one part. A kind's only removed and only added object count as one renamed object."""
    former_names = {name: name for name in new if name in old}
    removed, added = ([name for name in one if name not in other] for one, other in ((old, new), (new, old)))
    for kind in {name.partition(" ")[0] for name in added}:
        gone, created = (
            [name for name in names if name.startswith(f"{kind} ")] for names in (removed, added)
        )
        if len(gone) == len(created) == 1:
            former_names[created[0]] = gone[0]
    for name, after in new.items():
        if name not in former_names:
            yield Edit(name, FieldChange("", "added"))
            continue
        before = old[former_names[name]]
        for path in (path for path in {**after, **before} if before.get(path) != after.get(path)):
            is_secret = (name.startswith(_SECRET_KINDS) and "metadata" not in path) or names_secret(path)
            yield Edit(
                name, _describe_field(path, before.get(path), after.get(path), is_secret=bool(is_secret))
            )
    yield from (
        Edit(name, FieldChange("", "removed")) for name in removed if name not in former_names.values()
    )


def _describe_field(path: str, before: str | None, after: str | None, *, is_secret: bool) -> FieldChange:
    """Of a text with several lines, or a long one, show only the part that differs."""
    old_lines, new_lines = ((value or "").splitlines() for value in (before, after))
    old, new = (
        " ".join(free_text.redact_git_text(line.strip()) for line in lines if line not in others)
        for lines, others in ((old_lines, {*new_lines}), (new_lines, {*old_lines}))
    )
    if is_secret or old == new:
        return FieldChange(path, "added" if before is None else "removed" if after is None else "changed")
    if max(len(old), len(new)) > _VALUE_LENGTH:
        start = max(len(text.find_common_prefix(old, new)) - _CONTEXT_LENGTH, 0)
        old, new = (
            text.truncate_end(f"{'…' * bool(start)}{value[start:]}", _VALUE_LENGTH) for value in (old, new)
        )
    return FieldChange(path, "changed" if old and new else "added" if new else "removed", old, new)


def describe_edits(edits: Sequence[Edit], subject: str, message: str) -> str:
    """Return the edits that most probably explain a finding: first the fields and objects that it names."""

    def rank(edit: Edit) -> tuple[bool, ...]:
        path = edit.field.path
        is_named = "." in path and ".".join(path.split(".")[:2]) in message
        is_label = bool(re.search(r"\bmetadata\.(?:labels|annotations)\b", path))
        return not is_named, is_label, edit.object != subject, edit.field.action != "changed"

    by_object = defaultdict[str, list[str]](list)
    for edit in sorted(edits, key=rank)[:_FIELDS_SHOWN]:
        by_object[edit.object].append(edit.what)
    rest = [text.pluralize(len(edits) - _FIELDS_SHOWN, "more field")] if edits[_FIELDS_SHOWN:] else []
    return "; ".join((*(f"{name}: {', '.join(fields)}" for name, fields in by_object.items()), *rest))


def describe_versions(old: Manifests, new: Manifests) -> tuple[str, str]:
    """Return the chart versions and image tags that differ, or else the first ones."""
    before, after = ([*dict.fromkeys(_list_versions(manifests))] for manifests in (old, new))
    only_before, only_after = (
        [version for version in one if version not in other] or one
        for one, other in ((before, after), (after, before))
    )
    return ", ".join(only_before[:_VERSIONS_SHOWN]), ", ".join(only_after[:_VERSIONS_SHOWN])


def _list_versions(manifests: Manifests) -> Iterator[str]:
    for path, value in (field for fields in manifests.values() for field in fields.items()):
        if value and _VERSION_FIELD.search(path):
            version = re.sub(r"(@)sha256:(\w{7})\w*", r"\1\2", value.rpartition("/")[2])
            yield f"chart {version}" if path == _CHART_VERSION else version
