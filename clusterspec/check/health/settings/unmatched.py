"""Find settings that match nothing in the cluster. A typo would otherwise look like a healthy result."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from difflib import get_close_matches
from fnmatch import fnmatchcase

from clusterspec.check.health.backups import data
from clusterspec.check.health.backups.model import PVC_KIND
from clusterspec.check.health.backups.tools import group_kind
from clusterspec.check.health.nodes import optional_nodes
from clusterspec.check.health.operators import descriptions
from clusterspec.check.health.operators.descriptions import Entry, values_at
from clusterspec.check.health.settings import reasons
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.snapshots.scrubbing import REDACTED
from clusterspec.core.findings import catalogue
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.text import ensure_full_stop, join_with_and
from clusterspec.reports.record.model import NotJudged

_MIN_SIMILARITY = 0.75


@dataclass(frozen=True, slots=True)
class _Unmatched:
    """A setting that has no effect.

    `what` is the type of setting, such as "idle workload", and `name` is its value as the user wrote it.
    """

    what: str
    name: str
    why: str
    state: str = "matches nothing"

    def __str__(self) -> str:
        return f"“{self.name}” {self.state}: {self.why}"


def describe_unmatched_settings(snapshot: Snapshot) -> list[str]:
    """Return one sentence per unmatched setting."""
    return [
        ensure_full_stop(f"The {setting.what} {setting}") for setting in snapshot.derived(_find_unmatched)
    ]


def list_coverage_gaps(snapshot: Snapshot) -> list[NotJudged]:
    """Return the unmatched settings as "not checked" entries for a scenario's record."""
    return [NotJudged(1, f"1 {setting.what}", str(setting)) for setting in snapshot.derived(_find_unmatched)]


def _find_unmatched(snapshot: Snapshot) -> list[_Unmatched]:
    finders = (
        _check_backup_requirements,
        _check_operator_entries,
        _check_idle_workloads,
        _check_optional_nodes,
        _check_disabled_rules,
    )
    return [*dict.fromkeys(setting for finder in finders for setting in finder(snapshot))]


def _suggest_name(written: str, known: Iterable[str], cutoff: float = _MIN_SIMILARITY) -> str:
    by_lower = {name.lower(): name for name in known}
    close_matches = get_close_matches(written[:200].lower(), by_lower, n=1, cutoff=cutoff)
    return f"; did you mean “{by_lower[close_matches[0]]}”?" if close_matches else ""


def _is_in_scope(snapshot: Snapshot, pattern: str) -> bool:
    """Whether the snapshot covers every namespace that a "namespace/name" pattern can match."""
    return not snapshot.namespace or pattern.startswith(f"{snapshot.namespace}/")


def _check_backup_requirements(snapshot: Snapshot) -> Iterator[_Unmatched]:
    for pattern in snapshot.expectations.promised_backups:
        qualified_names = [
            data.format_name(pvc_or_database.ref) for pvc_or_database in data.list_data(snapshot)
        ]
        # If all PVCs are known, the mismatch is reported as a problem instead.
        is_problem = not snapshot.namespace and snapshot.knows(PVC_KIND, pattern.rpartition("/")[0])
        if _is_in_scope(snapshot, pattern) and not is_problem and not _has_match(qualified_names, pattern):
            explanation = f"the pattern matches no PVC or database{_suggest_name(pattern, qualified_names)}"
            yield _Unmatched("backup requirement", pattern, explanation)
        for pvc_or_database in data.list_data(snapshot):
            if pvc_or_database.doubt and fnmatchcase(data.format_name(pvc_or_database.ref), pattern):
                yield _Unmatched("backup requirement", pattern, pvc_or_database.doubt, "cannot be checked")


def _has_match(names: Iterable[str], pattern: str) -> bool:
    return any(fnmatchcase(name, pattern) for name in names)


def _check_idle_workloads(snapshot: Snapshot) -> Iterator[_Unmatched]:
    for pattern in snapshot.expectations.idle_workloads:
        qualified_names = [
            data.format_name(ref)
            for ref, item in snapshot.objects.items()
            if "replicas" in mapping_or_empty(item, "spec")
        ]
        if (
            _is_in_scope(snapshot, pattern)
            and snapshot.of("Deployment")
            and not _has_match(qualified_names, pattern)
        ):
            yield _Unmatched(
                "idle workload",
                pattern,
                f"no workload has this name{_suggest_name(pattern, qualified_names)}",
            )


def _check_optional_nodes(snapshot: Snapshot) -> Iterator[_Unmatched]:
    nodes = snapshot.of("Node")
    for selector in snapshot.expectations.optional_nodes if nodes else ():
        if not any(optional_nodes.is_optional([selector], ref.name, node) for ref, node in nodes.items()):
            yield _Unmatched("optional node", selector, "no such node is in the cluster now")


def _check_disabled_rules(snapshot: Snapshot) -> Iterator[_Unmatched]:
    """Yield disabled reasons that look like typos of rule names. Others may be an operator's own reasons."""
    for reason in sorted(snapshot.expectations.disabled):
        if not reasons.is_known(reason) and (
            suggestion := _suggest_name(reason, catalogue.list_reasons(), reasons.TYPO_SIMILARITY)
        ):
            yield _Unmatched("disabled rule", reason, f"no rule has this name{suggestion}")


def _check_operator_entries(snapshot: Snapshot) -> Iterator[_Unmatched]:
    entries = descriptions.load_user_entries(snapshot.expectations.operator_files)
    by_kind = defaultdict[tuple[str, str], list[JsonObject]](list)
    for item in snapshot.objects.values() if entries else ():
        by_kind[group_kind(item)].append(item)
    for entry in entries:
        items = [
            item for kind, kind_objects in by_kind.items() if entry.is_about(*kind) for item in kind_objects
        ]
        explanations = [*_describe_missing_kinds(entry, [*by_kind])]
        if items:
            explanations += (
                *_describe_missing_paths(snapshot, entry, items),
                *_describe_missing_keys(entry, items),
            )
        # If an entry lists several kinds, the remaining kinds still match.
        setting_type = "part of the operator entry" if items else "operator entry"
        yield from (_Unmatched(setting_type, entry.name, explanation) for explanation in explanations)


def _describe_missing_kinds(entry: Entry, present: Sequence[tuple[str, str]]) -> Iterator[str]:
    kinds = [kind for group, kind in present if fnmatchcase(group, entry.group)]
    if not kinds:
        groups = {group for group, kind in present if kind in entry.kinds}
        suggestion = f"; did you mean “{groups.pop()}”?" if len(groups) == 1 else ""
        yield f"no object has the group “{entry.group}”{suggestion or _suggest_name(entry.group, dict(present))}"
        return
    for pattern in entry.kinds:
        if not _has_match(kinds, pattern):
            yield f"no object in the entry's API group has the kind {pattern}{_suggest_name(pattern, kinds)}"


def _describe_missing_paths(snapshot: Snapshot, entry: Entry, items: Sequence[JsonObject]) -> Iterator[str]:
    # The message fields in `entry.quote` exist only during a failure, so expect them only then.
    quoted = entry.quote if any(entry.holds_for(snapshot, item) for item in items) else ()
    paths = (*entry.when, entry.since, entry.schedule, entry.last_success, *entry.ignore, *quoted)
    for path in filter(None, paths):
        values = [value for item in items for value in values_at(item, path)]
        if not values:
            yield f"no object of the selected kinds has {path}{_suggest_name(path, _list_similar_paths(path, items))}"
        else:
            yield from _explain_impossible_match(path, values, entry.when.get(path, ()))


def _list_similar_paths(path: str, items: Sequence[JsonObject]) -> Iterator[str]:
    """Yield candidate corrections of a path, replacing its first missing key with each key that exists."""
    steps = [
        f"{key}[{selected}]" if selected else key for key, selected in descriptions.parse_field_path(path)
    ]
    for depth in reversed(range(1, len(steps))):
        if nodes := [node for item in items for node in values_at(item, ".".join(steps[:depth]))]:
            fields = {key: value for node in nodes for key, value in mapping_or_empty(node).items()}
            for key, value in fields.items():
                types = values_at({"all": value}, "all.type") if "[" in steps[depth] else []
                for step in [f"{key}[{name}]" for name in types] or [key]:
                    yield ".".join((*steps[:depth], step, *steps[depth + 1 :]))
            return


def _describe_missing_keys(entry: Entry, items: Sequence[JsonObject]) -> Iterator[str]:
    wanted: Mapping[str, descriptions.Patterns] = {"label": entry.labels, "annotation": entry.annotations}
    for noun, keys in wanted.items():
        tables = [mapping_or_empty(item, "metadata", f"{noun}s") for item in items] if keys else []
        for key, patterns in keys.items():
            if values := [mapping[key] for mapping in tables if key in mapping]:
                yield from _explain_impossible_match(f"the {noun} {key}", values, patterns)
            else:
                present = {name for mapping in tables for name in mapping}
                yield f"no object of the selected kinds has the {noun} {key}{_suggest_name(key, present)}"


def _explain_impossible_match(where: str, values: Sequence[object], patterns: Sequence[str]) -> Iterator[str]:
    """Yield why a comparison can never match. A value that merely does not occur now is normal."""
    texts = {descriptions.as_text(value) for value in values if not isinstance(value, dict)}
    failing = [pattern for pattern in patterns if pattern.strip("*?") and not _has_match(texts, pattern)]
    if failing and not texts:
        yield f"{where} is a table, so it can never equal {join_with_and(failing)}"
    elif failing and any(text.startswith(REDACTED) for text in texts):
        yield f'a snapshot drops the text of {where}, so only "" and "?*" can be compared with it'
    else:
        for pattern in failing:
            for text in sorted(text for text in texts if text.lower() == pattern.lower())[:1]:
                yield f"{where} is never “{pattern}”; did you mean “{text}”?"
