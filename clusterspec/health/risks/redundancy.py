"""Replicated storage that is degraded, by the entries of ``redundancy.toml``."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from pathlib import Path

from clusterspec.health import knowledge
from clusterspec.health.backups.tools import group_kind
from clusterspec.health.model import Defect, Ref
from clusterspec.health.reading import line
from clusterspec.health.rules.next_node import STORAGE_DEGRADED
from clusterspec.health.snapshot import Snapshot


@cache
def _entries() -> list[knowledge.Entry]:
    with_general = knowledge.load([Path(__file__).with_suffix(".toml")])
    return [entry for entry in with_general if entry not in knowledge.load()]


@cache
def _entries_about(group: str, kind: str) -> list[knowledge.Entry]:
    return [entry for entry in _entries() if entry.is_about(group, kind)]


def is_replicated_storage(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether an object is of a kind that says when it is degraded."""
    return bool(_entries_about(*group_kind(snapshot.get(ref))))


def degraded(snapshot: Snapshot) -> Iterator[Defect]:
    """Yield each degraded object once."""
    for ref, item in snapshot.objects.items():
        entries = (entry for entry in _entries_about(*group_kind(item)) if entry.holds_for(snapshot, item))
        if entry := next(entries, None):
            quoted = "; ".join(
                str(value) for path in entry.quote for value in knowledge.values_at(item, path)
            )
            yield Defect.of(STORAGE_DEGRADED, ref, ": ".join(filter(None, (entry.why, line(quoted)))))
