"""Finds which ConfigMap or Secret keys, or which spec fields, a Git change edited in one object.

``clusterspec verify`` uses this to decide which Kustomizations and HelmReleases must reconcile.
"""

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass

import yaml

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.verify.changes import fields
from clusterspec.verify.changes.model import Difference, strip_kustomize_hash
from clusterspec.verify.gitops.change import Change, FileSet

ANY_KEY = "*"
"""A placeholder for a changed key whose name is unknown."""
_GENERATORS = {"ConfigMap": "configMapGenerator", "Secret": "secretGenerator"}
_ASSIGNMENT = re.compile(r"(\w+)=(.*)", re.DOTALL)


@dataclass(frozen=True, slots=True)
class Edit:
    """The edit of one object.

    `keys` are the changed data keys or top-level spec fields. `files` contain the edit, and are None if it is visible
    only in the cluster.
    """

    keys: frozenset[str] = frozenset()
    files: FileSet = frozenset()


def find_edit(
    change: Change, ref: Ref, files: Collection[str], generated: Mapping[str, Collection[str]]
) -> Edit:
    """Return the keys that changed in an object, according to the checkout or else the baseline run.

    ``files`` are the changed files of the object's Kustomization. ``generated`` maps each input file of a Kustomize
    generator to the names of the generated objects.
    """
    old_values, new_values = dict[str, set[str]](), dict[str, set[str]]()
    declaring_files: set[str] = set()
    for file in files:
        is_generated = ref.kind in _GENERATORS and strip_kustomize_hash(ref.name) in generated.get(file, ())
        read = _read_generator_file if is_generated else _read_manifests
        for values_by_key, commit in ((old_values, change.since), (new_values, change.commit)):
            for key, value in read(change, commit, file, ref):
                values_by_key.setdefault(key, set()).add(_normalize_value(value))
                declaring_files.add(file)
    keys = frozenset(key for key in {*old_values, *new_values} if old_values.get(key) != new_values.get(key))
    if keys:
        return Edit(keys, frozenset(declaring_files))
    if declaring_files and ref.kind in _GENERATORS:
        return Edit()  # Git declares the data of this ConfigMap or Secret, and shows no edit.
    differences = change.comparison.differences if change.comparison else ()
    own_differences = (
        difference
        for difference in differences
        if difference.object == ref and (difference.range or not change.commit)
    )
    keys = frozenset(key for difference in own_differences for key in _list_changed_keys(difference))
    if not keys:
        return Edit()
    return Edit(keys, frozenset(files) if files and change.files is not None else None)


def _list_changed_keys(difference: Difference) -> Iterator[str]:
    if not difference.fields:
        yield ANY_KEY
    for path in (field.path for field in difference.fields):
        top_level_field, _, rest = path.partition(".")
        if top_level_field == "spec":
            yield re.split(r"[.\[]", rest)[0]
        elif top_level_field != "metadata":
            is_data = top_level_field == "data" and path != fields.DATA_WRITE_TIME_FIELD
            yield rest if is_data and re.fullmatch(r"[\w.-]+", rest) else ANY_KEY


def _read_generator_file(change: Change, commit: str, file: str, _: Ref) -> Iterator[tuple[str, object]]:
    """Yield the keys and values of a generator's input: an env file, or the content of a single key."""
    content = change.history.git_output("cat-file", "blob", f"{commit}:{file}") if change.history else ""
    lines = [line.strip() for line in content.splitlines() if line.strip()[:1] not in {"", "#"}]
    assignments = [*filter(None, map(_ASSIGNMENT.fullmatch, lines))]
    if len(assignments) == len(lines):
        yield from ((match[1], match[2]) for match in assignments)
    else:
        yield ANY_KEY, content


def _read_manifests(change: Change, commit: str, file: str, ref: Ref) -> Iterator[tuple[str, object]]:
    name = strip_kustomize_hash(ref.name)
    for manifest in change.manifests(commit, file):
        metadata = mapping_or_empty(manifest, "metadata")
        if metadata.get("name") == name and metadata.get("namespace", ref.namespace) == ref.namespace:
            yield from _get_declared_values(manifest, ref.kind).items()
        for generator in filter_mappings(manifest.get(_GENERATORS.get(ref.kind, ""))):
            if generator.get("name") == name:
                literals = (str(literal).partition("=") for literal in generator.get("literals") or ())
                yield from ((key, value) for key, _, value in literals)
                yield ANY_KEY, [generator.get("files"), generator.get("envs")]


def _get_declared_values(manifest: JsonObject, kind: str) -> JsonObject:
    if (manifest.get("kind"), kind) == ("SealedSecret", "Secret"):
        return mapping_or_empty(manifest, "spec", "encryptedData")
    if manifest.get("kind") != kind:
        return {}
    return {
        key: value
        for top_level_field in ("spec", "data", "stringData")
        for key, value in mapping_or_empty(manifest, top_level_field).items()
    }


def _normalize_value(value: object) -> str:
    """Normalize YAML, because comments and key order in chart values do not trigger a new release."""
    try:
        parsed_value = yaml.safe_load(value) if isinstance(value, str) else value
        return yaml.safe_dump(parsed_value if isinstance(parsed_value, dict) else value, sort_keys=True)
    except yaml.YAMLError, ValueError, TypeError, RecursionError:
        return repr(value)
