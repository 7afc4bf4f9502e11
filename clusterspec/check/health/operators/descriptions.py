"""Loads and matches operator-specific rules from ``operators.toml`` and the user's own files."""

import difflib
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path
from typing import Any, cast

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core import durations, userfiles
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube.fields import labels_of

BUILTIN_OPERATORS_FILE = Path(__file__).with_name("operators.toml")
MEANINGS = ("problem", "warning", "idle", "transient")
# One step of a path: ceph, *, or conditions[Ready]
_STEP = r"([\w*-]+)(?:\[([^\[\]]+)\])?"
_PATH = re.compile(rf"{_STEP}(?:\.{_STEP})*")
# [0], [*], [type=Ready] and JSONPath's filters
_INVALID_CONDITION_TYPE = re.compile(r"^-?\d+$|[*?=\"']")
# example.org, *.solo.io; but not the version v1, nor "core"
_GROUP = re.compile(r"(?!(?:v\d+|core)$)[a-z0-9.*?\[\]!-]*")
_KIND = re.compile(r"[A-Za-z0-9*?\[\]!-]+")
_MAX_QUOTE_LENGTH = 60
_TEXT_KEYS = (
    "name",
    "source",
    "group",
    "means",
    "why",
    "since",
    "after",
    "schedule",
    "last_success",
    "overridden_by",
)
_LIST_KEYS = ("kinds", "quote", "ignore", "repeats", "balances")
_TABLE_KEYS = ("when", "labels", "annotations")
_EFFECT_KEYS = ("means", "ignore", "schedule", "repeats", "balances")

Patterns = Mapping[str, tuple[str, ...]]


class BadOperatorFile(ValueError):
    """An operator file is invalid. The message names the file, the entry and the cause."""


@dataclass(frozen=True, slots=True)
class Entry:
    """One ``[[operator]]`` table: which objects it matches, and how the health checks treat them.

    Attributes:
        group: a glob pattern for the API group.
        source: the upstream reference on which the entry is based.
        kinds: glob patterns for the kinds.
        when: the required value patterns by field path; likewise `labels` and `annotations` by key.
        since: the path of the timestamp from which `after` is measured; by default the creation time.
        after: the minimum age for a match, such as "1h30m".
        means: how a matching object is classified; one of `MEANINGS`.
        why: the explanation of that classification.
        quote: the paths of values to include in the finding.
        ignore: the status paths that are irrelevant to health.
        schedule: the path of the object's cron expression.
        last_success: the path of the object's last success time.
        repeats: the kinds of other objects whose failures this object's status message summarizes.
        balances: for a load balancer workload, the two labels that hold its Service's namespace and name.
        overridden_by: the path of a field that disables the schedule while it is set.

    """

    name: str
    group: str
    source: str = ""
    kinds: tuple[str, ...] = ("*",)
    when: Patterns = field(default_factory=dict[str, tuple[str, ...]])
    labels: Patterns = field(default_factory=dict[str, tuple[str, ...]])
    annotations: Patterns = field(default_factory=dict[str, tuple[str, ...]])
    since: str = ""
    after: str = ""
    means: str = ""
    why: str = ""
    quote: tuple[str, ...] = ()
    ignore: tuple[str, ...] = ()
    schedule: str = ""
    last_success: str = ""
    repeats: tuple[str, ...] = ()
    balances: tuple[str, ...] = ()
    overridden_by: str = ""

    def is_about(self, group: str, kind: str) -> bool:
        """Whether this entry applies to an API group and kind."""
        return fnmatchcase(group, self.group) and any(fnmatchcase(kind, pattern) for pattern in self.kinds)

    def holds_for(self, snapshot: Snapshot, item: JsonObject) -> bool:
        """Whether an object matches this entry's values, labels, annotations and minimum age."""
        labels, annotations = labels_of(item), mapping_or_empty(item, "metadata", "annotations")
        matches = (
            all(_matches_any(values_at(item, path), patterns) for path, patterns in self.when.items())
            and all(_matches_any([labels.get(key)], patterns) for key, patterns in self.labels.items())
            and all(
                _matches_any([annotations.get(key)], patterns) for key, patterns in self.annotations.items()
            )
        )
        if not matches or not self.after:
            return matches
        return snapshot.age(self.read_start_time(item)) >= durations.extract_seconds(self.after)

    def read_start_time(self, item: JsonObject) -> str:
        """Return the timestamp at the `since` path, or else the object's creation time."""
        times = [*values_at(item, self.since), mapping_or_empty(item, "metadata").get("creationTimestamp")]
        return next((time for time in times if isinstance(time, str)), "")


def _matches_any(values: Sequence[object], patterns: Sequence[str]) -> bool:
    return any(fnmatchcase(as_text(value), pattern) for value in values or [None] for pattern in patterns)


def as_text(value: object) -> str:
    """Convert a value to the string that patterns are matched against."""
    if isinstance(value, bool):
        return str(value).lower()
    return "" if value is None else str(value)


def parse_field_path(path: str) -> list[tuple[str, str]]:
    """Split a field path into (key, condition type) pairs. The type is "" unless the key selects a condition."""
    return re.findall(_STEP, path)


def values_at(item: JsonObject, path: str) -> list[Any]:
    """Return the values at a path such as "status.conditions[Ready].reason". A list stands for all its members."""
    nodes: list[Any] = [item] if path else []
    for key, condition_type in parse_field_path(path):
        values = [
            value
            for node in nodes
            for name, value in mapping_or_empty(node).items()
            if fnmatchcase(name, key)
        ]
        nodes = [member for value in values for member in _as_list(value)]
        if condition_type:
            nodes = [node for node in nodes if mapping_or_empty(node).get("type") == condition_type]
    return nodes


def _as_list(value: object) -> list[Any]:
    return cast("list[Any]", value) if isinstance(value, list) else [value]


def load(paths: Iterable[Path] = ()) -> tuple[Entry, ...]:
    """Return the entries of the user's files, then the shipped ones. Raises `BadOperatorFile`."""
    return (*load_user_entries(paths), *_load_builtin_entries())


def load_user_entries(paths: Iterable[Path]) -> tuple[Entry, ...]:
    """Return the entries of these files alone. Raises `BadOperatorFile`."""
    return tuple(entry for path in paths for entry in _read(path))


@cache
def _load_builtin_entries() -> tuple[Entry, ...]:
    return tuple(_read(BUILTIN_OPERATORS_FILE))


def _read(path: Path) -> Iterator[Entry]:
    try:
        document = userfiles.read_toml(path)
    except OSError as error:
        raise BadOperatorFile(f"{path} cannot be read: {error.strerror}") from None
    except userfiles.Unreadable as error:
        raise BadOperatorFile(f"{path}: expected tables [[operator]], found {error}") from None
    if set(document) != {"operator"} or not isinstance(document["operator"], list):
        others = "".join(
            f"; it has {key[:_MAX_QUOTE_LENGTH]!r}" for key in [*document.keys() - {"operator"}][:1]
        )
        raise BadOperatorFile(f"{path}: expected one or more tables [[operator]], and nothing else{others}")
    for number, raw_entry in enumerate(_as_list(cast("object", document["operator"])), start=1):
        try:
            yield _parse_entry(mapping_or_empty(raw_entry))
        except ValueError as error:
            raise BadOperatorFile(f"{path}: [[operator]] number {number}: {error}") from None


def _parse_entry(raw_entry: JsonObject) -> Entry:
    fields = {key: _parse_field(key, value) for key, value in raw_entry.items()}
    for key in ("name", "group"):
        if key not in fields:
            raise ValueError(f"the key {key} is missing")
    entry = Entry(**fields)
    _validate(entry)
    return entry


def _parse_field(key: str, value: object) -> Any:
    if key in _TEXT_KEYS:
        if not isinstance(value, str):
            raise ValueError(f"{key} must be a string")
        return value
    if key in _LIST_KEYS:
        if not value or not all(isinstance(member, str) for member in _as_list(value)):
            raise ValueError(f"{key} must be a string, or a list of strings that is not empty")
        return tuple(_as_list(value))
    if key in _TABLE_KEYS:
        table = {name: _as_list(patterns) for name, patterns in mapping_or_empty(value).items()}
        is_plain = all(isinstance(pattern, str | int) for patterns in table.values() for pattern in patterns)
        if not (table and all(table.values()) and is_plain):
            raise ValueError(f'{key} must be like {{ "a.b" = "value" }}, with a key that has dots in quotes')
        return {name: tuple(map(as_text, patterns)) for name, patterns in table.items()}
    known = (*_TEXT_KEYS, *_LIST_KEYS, *_TABLE_KEYS)
    similar_keys = difflib.get_close_matches(key, known, 1)
    hint = f"did you mean {similar_keys[0]}?" if similar_keys else f"the keys are {', '.join(known)}"
    raise ValueError(f"the key {key!r} is not known; {hint}")


def _validate(entry: Entry) -> None:
    paths = (
        *entry.when,
        *entry.quote,
        *entry.ignore,
        entry.since,
        entry.schedule,
        entry.last_success,
        entry.overridden_by,
    )
    for path in filter(None, paths):
        if not _PATH.fullmatch(path) or parse_field_path(path)[0][0] not in {"metadata", "spec", "status"}:
            raise ValueError(
                f'{path!r} is not a path like "status.health" or "status.conditions[Ready].reason"'
            )
        if any(_INVALID_CONDITION_TYPE.search(selected) for _, selected in parse_field_path(path)):
            raise ValueError(
                f"{path!r} can never match: brackets take the type of a condition, as in conditions[Ready]; "
                "without them a list stands for all its members"
            )
    if not _GROUP.fullmatch(entry.group):
        group = entry.group.partition("/")[0].strip().lower()
        suggestion = f'; did you mean "{group if _GROUP.fullmatch(group) else ""}"?'
        raise ValueError(
            f"the group {entry.group!r} can never match: use the part of apiVersion before the slash{suggestion}"
        )
    for kind in (kind for kind in entry.kinds if not _KIND.fullmatch(kind)):
        raise ValueError(f'the kind {kind!r} can never match: write kinds = ["Mirror", "Backup"]')
    for is_broken, error in _list_key_rules(entry):
        if is_broken:
            raise ValueError(error)


def _list_key_rules(entry: Entry) -> Iterator[tuple[object, str]]:
    """Yield each rule on an entry's keys: a true value if the entry breaks it, and the error message."""
    has_effect = any(getattr(entry, key) for key in _EFFECT_KEYS)
    reports_everything = entry.means in {"problem", "warning"} and not (
        entry.when or entry.labels or entry.annotations
    )
    yield not has_effect, f"the entry has no effect; set one of {', '.join(_EFFECT_KEYS)}"
    yield entry.means not in {"", *MEANINGS}, f"means must be one of {', '.join(MEANINGS)}"
    yield entry.means and not entry.why, "`means` requires `why`"
    yield reports_everything, "a problem or a warning requires `when`, `labels` or `annotations`"
    yield entry.after and durations.parse(entry.after) is None, 'after must be like "1h30m"'
    yield entry.since and not entry.after, "`since` requires `after`"
    yield (
        bool(entry.schedule) != bool(entry.last_success),
        "`schedule` and `last_success` must be set together",
    )
    yield entry.overridden_by and not entry.schedule, "`overridden_by` requires `schedule`"
    yield not all(path.startswith("status.") for path in entry.ignore), "ignore takes only paths below status"
    yield (
        len(entry.balances) not in {0, 2},
        "balances takes two labels: one that holds the Service's namespace and one that holds its name",
    )


def _make_entry_lookup(snapshot: Snapshot) -> Callable[[str, str], list[Entry]]:
    """Return a cached lookup, by group and kind, of the entries that apply to a snapshot."""
    entries = load(snapshot.expectations.operator_files)

    def list_entries(group: str, kind: str) -> list[Entry]:
        return [entry for entry in entries if entry.is_about(group, kind)]

    return cache(list_entries)


def find_matching_entries(snapshot: Snapshot, item: JsonObject) -> list[Entry]:
    """Return the entries that match an object, the user's entries first."""
    group = str(item.get("apiVersion") or "").rpartition("/")[0]
    candidates = snapshot.derived(_make_entry_lookup)(group, str(item.get("kind"))) if item else []
    return [entry for entry in candidates if entry.holds_for(snapshot, item)]


def find_classification(snapshot: Snapshot, item: JsonObject) -> Entry | None:
    """Return the first matching entry that classifies the object's state (sets `means`)."""
    return next((entry for entry in find_matching_entries(snapshot, item) if entry.means), None)


def is_transient(snapshot: Snapshot, item: JsonObject) -> bool:
    """Whether an entry classifies the object as transient.

    This applies to an ownerless pod or Secret that an operator replaces by itself, and to a PodDisruptionBudget that
    an operator releases during a drain.
    """
    return any(entry.means == "transient" for entry in find_matching_entries(snapshot, item))
