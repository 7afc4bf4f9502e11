"""Limits the size of a JSON result for coding agents: groups equal findings, shortens lists, and counts omissions."""

import json
from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any, cast

from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.reports.evaluation import folding
from clusterspec.reports.evaluation.digest import DigestEntry
from clusterspec.reports.record.model import Cause

MAX_BYTES = 15_000
"""With the MCP server's own keys, a result stays under 16 kB."""
_LIMITS = (
    *((items, 1000) for items in (100, 60, 40, 30, 20, 15, 10, 7, 5)),
    *((5, 300), (3, 300), (1, 300), (1, 60), (0, 60)),
)
"""Pairs of the most items in a list and the most characters in a string, tried in order."""
_FINDING_LISTS = ("problems", "undecided", "warnings")
_CATEGORY_KEYS = ("reason", "verdict", "state", "evidence")
_EXACT_KEYS = frozenset({"command", "revert", "report"})
"""Values that are omitted instead of truncated, because part of a command does something else."""
_EXAMPLES = 5


def limit_size(document: Mapping[str, Any]) -> JsonObject:
    """Return a document that takes at most `MAX_BYTES` as compact JSON. Its key ``omitted`` counts what is missing."""
    grouped = dict(document)
    for key in _FINDING_LISTS:
        if isinstance(document.get(key), list):
            grouped[key] = _group_findings(document[key])
    limited: JsonObject = grouped
    for max_items, max_characters in _LIMITS:
        if len(json.dumps(limited, separators=(",", ":"), default=str)) <= MAX_BYTES:
            break
        trimmer = _Trimmer(max_items, max_characters)
        limited = {**trimmer.trim(grouped, ""), "omitted": dict(+trimmer.omitted)}
    return limited


def _group_findings(findings: Sequence[Any]) -> list[Any]:
    """Replace findings that differ only in their object by the first, with a count and further examples."""
    entries = [_read_entry(mapping_or_empty(finding)) for finding in findings]
    finding_of = {id(entry): finding for entry, finding in zip(entries, findings, strict=True)}
    grouped: list[Any] = []
    for first, *others in folding.group_similar(entries):
        finding = finding_of[id(first)]
        examples = [entry.cause.object for entry in others[:_EXAMPLES]]
        grouped.append({**finding, "count": 1 + len(others), "similar": examples} if others else finding)
    return grouped


def _read_entry(finding: JsonObject) -> DigestEntry:
    # Suspects and existing groups must stay separate. `group_similar` never groups an entry without an object.
    stands_alone = finding.get("suspect") or "count" in finding
    cause = Cause(
        "" if stands_alone else str(finding.get("object", "")),
        str(finding.get("reason", "")),
        str(finding.get("message", "")),
        str(finding.get("next", "")),
        change=str(finding.get("change", "")),
        affects=tuple(finding.get("down", ())),
        latent=bool(finding.get("latent")),
        revert=str(finding.get("revert", "")),
    )
    return DigestEntry(cause, (), is_new=bool(finding.get("new")))


class _Trimmer:
    """Shortens every list and string of a JSON value. ``omitted`` counts the removed items by their dotted path."""

    def __init__(self, max_items: int, max_characters: int) -> None:
        self._max_items, self._max_characters = max_items, max_characters
        self.omitted = Counter[str]()

    def trim(self, value: Any, path: str) -> Any:
        if isinstance(value, str):
            return value if len(value) <= self._max_characters else f"{value[: self._max_characters]}…"
        if isinstance(value, list | tuple):
            return self._trim_list(cast("Sequence[Any]", value), path)
        return self._trim_object(cast("JsonObject", value), path) if isinstance(value, dict) else value

    def _trim_object(self, members: JsonObject, path: str) -> JsonObject:
        trimmed: JsonObject = {}
        for key, value in members.items():
            member_path = f"{path}.{key}" if path else key
            if path == "reasons" and len(trimmed) >= self._max_items:  # counts by reason, limited like a list
                self.omitted[path] += 1
            elif key in _EXACT_KEYS and len(str(value)) > self._max_characters:
                self.omitted[member_path] += 1
            else:
                trimmed[key] = self.trim(value, member_path)
        return trimmed

    def _trim_list(self, items: Sequence[Any], path: str) -> list[Any]:
        """Keep one item of each category in turn, so that a frequent reason does not displace a rare one."""
        category_counts = Counter[str]()
        ranks: list[tuple[int, int]] = []
        for index, item in enumerate(items):
            category = next((str(item[key]) for key in _CATEGORY_KEYS if key in mapping_or_empty(item)), "")
            category_counts[category] += 1
            ranks.append((category_counts[category], index))
        order = [index for _, index in sorted(ranks)]
        self.omitted[path] += sum(
            mapping_or_empty(items[index]).get("count", 1) for index in order[self._max_items :]
        )
        return [self.trim(items[index], path) for index in sorted(order[: self._max_items])]
