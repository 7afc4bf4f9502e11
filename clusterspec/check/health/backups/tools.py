"""Loads ``tools.toml``, which describes the custom resources of each supported backup tool.

This module also preserves the names that the backup checks need, by reading them before a snapshot is scrubbed and
writing them back afterwards.
"""

import copy
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path
from typing import Any, cast

from clusterspec.check.health.backups.model import INLINE_SOURCE_FIELDS
from clusterspec.check.health.operators.descriptions import Patterns
from clusterspec.core import userfiles
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty

TOOLS_FILE = Path(__file__).with_name("tools.toml")
VELERO_VOLUME_ANNOTATIONS = ("backup.velero.io/backup-volumes", "backup.velero.io/backup-volumes-excludes")
"""The pod annotations that list the volumes to include in, and exclude from, Velero's file system backup."""
BACKS_UP_ANNOTATION = "clusterspec/backs-up"
"""The annotation that declares which data a CronJob backs up."""
# --exclude, -iExcludeFile, --filesFrom, RESTIC_EXCLUDE
K8UP_FILTER = re.compile(r"(?i)(?:--?|RESTIC_)(?:i?exclude(?!_?caches)|files_?from)[a-z_]{0,20}")
"""The options and variables that exclude files from K8up's restic backup (cmd/restic/main.go)."""
# photos-backup, volumeSnapshot, persistentvolumeclaims, *, /data/photos, 2030-01-01T03:00:00Z
_NAME_OR_WORD = re.compile(
    r"(?:/data/)?[a-z0-9*][a-z0-9.*-]{0,252}|[A-Za-z]{1,40}|\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ"
)
# photos, shop/orders, data-vault-*, hostPath:/srv/Photos
_DATA_NAMES = re.compile(rf"(?:(?:{'|'.join(INLINE_SOURCE_FIELDS)}):[\w*?./:-]++|[a-z0-9*?./,\s-])*")

GroupKind = tuple[str, str]


@dataclass(frozen=True, slots=True)
class Need:
    """The field, at the dotted `path`, in which a backup object names a dependency of this API `group` and `kind`.

    `what` is the dependency's role, "destination" or "credential".
    """

    path: str
    what: str
    group: str = ""
    kind: str = "Secret"


@dataclass(frozen=True, slots=True)
class Kind:
    """One ``[[kind]]`` entry. The comment at the top of ``tools.toml`` documents all keys.

    Attributes:
        source: the upstream reference on which the entry is based.
        schedule: the field path of the cron expression.
        last_success: the field path of the last success time.
        kept: the field paths whose values survive scrubbing.
        succeeded: the patterns, by field path, that identify a successful run; likewise `failed` and `running`.
        started: the field paths of a run's start time; likewise `ended`.
        plan_label: the label in which a run names the schedule or volume that it belongs to.
        needs: the references to destinations and credentials.
        address: the field paths of the destination's address.
        in_a_cloud: the patterns, by field path, that identify cloud storage when no address is set.

    """

    tool: str
    source: str
    group: str
    kind: str
    schedule: str = ""
    last_success: str = ""
    kept: Sequence[str] = ()
    succeeded: Patterns = field(default_factory=dict[str, tuple[str, ...]])
    failed: Patterns = field(default_factory=dict[str, tuple[str, ...]])
    running: Patterns = field(default_factory=dict[str, tuple[str, ...]])
    started: Sequence[str] = ()
    ended: Sequence[str] = ()
    plan_label: str = ""
    needs: Sequence[Need] = ()
    address: Sequence[str] = ()
    in_a_cloud: Patterns = field(default_factory=dict[str, tuple[str, ...]])


@cache
def load_kinds() -> Mapping[GroupKind, Kind]:
    """Return the entries by group and kind."""
    entries = cast("list[JsonObject]", userfiles.read_toml(TOOLS_FILE)["kind"])
    with_needs: list[JsonObject] = [
        {**entry, "needs": [Need(**need) for need in entry.get("needs", ())]} for entry in entries
    ]
    return {(entry["group"], entry["kind"]): Kind(**entry) for entry in with_needs}


def is_tried(tool: str, method: str = "") -> bool:
    """Whether support for a tool is tested against the running product."""
    return f"{tool} {method}".strip() in _load_tested_tools()


@cache
def _load_tested_tools() -> Sequence[str]:
    return cast("list[str]", userfiles.read_toml(TOOLS_FILE)["tried"])


def group_kind(item: JsonObject) -> GroupKind:
    """Return an object's API group and kind. Several tools have a kind called Backup."""
    return str(item.get("apiVersion") or "").rpartition("/")[0], str(item.get("kind"))


def extract_preserved_values(item: JsonObject) -> list[tuple[tuple[str | int, ...], object]]:
    """Return the (path, value) pairs that name a backup's sources and destinations. Call before scrubbing."""
    if item.get("kind") == "CronJob":
        declared = mapping_or_empty(item, "metadata", "annotations").get(BACKS_UP_ANNOTATION)
        is_plain = isinstance(declared, str) and _DATA_NAMES.fullmatch(declared)
        return [(("metadata", "annotations", BACKS_UP_ANNOTATION), declared)] if is_plain else []
    if item.get("kind") == "Job" and "k8upjob" in mapping_or_empty(item, "metadata", "labels"):
        return [
            (("spec", "template", "spec", "containers", 0, "args", number), option[0])
            for container in filter_mappings(
                mapping_or_empty(item, "spec", "template", "spec").get("containers")
            )[:1]
            for number, word in enumerate(container.get("args") or ())
            if (option := K8UP_FILTER.match(str(word)))
        ]
    entry = load_kinds().get(group_kind(item))
    paths = (*entry.kept, *(need.path for need in entry.needs)) if entry else ()
    return [
        path_and_value for path in paths for path_and_value in _find_plain_values(item, path.split("."), ())
    ]


def _find_plain_values(
    node: object, keys: Sequence[str], location: tuple[str | int, ...]
) -> list[tuple[tuple[str | int, ...], object]]:
    """Return the (path, value) pairs at `keys` whose values are plain names, words or timestamps."""
    members = cast("list[Any]", node) if isinstance(node, list) else None
    if not keys:
        texts = [cast("object", node)] if members is None else members
        only_names = all(isinstance(text, str) and _NAME_OR_WORD.fullmatch(text) for text in texts)
        return [(location, copy.copy(cast("object", node)))] if only_names else []
    if members is not None:
        return [
            path_and_value
            for index, member in enumerate(members)
            for path_and_value in _find_plain_values(member, keys, (*location, index))
        ]
    return [
        path_and_value
        for key, value in mapping_or_empty(cast("object", node)).items()
        if fnmatchcase(key, keys[0])
        for path_and_value in _find_plain_values(value, keys[1:], (*location, key))
    ]


def restore_preserved_values(item: JsonObject, kept: Sequence[tuple[tuple[str | int, ...], object]]) -> None:
    """Write the result of `extract_preserved_values` into the scrubbed object."""
    for (*parents, last), value in kept:
        node: Any = item
        for key in parents:
            node = node[key] if isinstance(key, int) else node.setdefault(key, {})
        node[last] = value
