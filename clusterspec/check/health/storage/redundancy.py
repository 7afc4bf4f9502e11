"""Detect degraded replicated storage, such as a Longhorn volume or a Ceph cluster.

Each entry in ``redundancy.toml`` gives the status values that mean "degraded" for a kind, the message (`why`) and the
fields to append to the message (`quote`).
"""

from collections.abc import Iterator
from functools import cache
from pathlib import Path

from clusterspec.check.health.backups.tools import group_kind
from clusterspec.check.health.fields import to_single_line
from clusterspec.check.health.operators import descriptions
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import KUBECTL_DESCRIBE, Rule

STORAGE_DEGRADED = Rule(
    "StorageDegraded",
    summary="Replicated storage is degraded, so the next node to be drained may hold the last replica.",
    remediation=f"Wait until the storage has recovered: {KUBECTL_DESCRIBE}",
    failing="Ceph reports `PG_DEGRADED`.",
    harmless="Ceph only warns of a daemon that crashed last week.",
    check="redundancy",
)


@cache
def _load_entries() -> list[descriptions.Entry]:
    all_entries = descriptions.load([Path(__file__).with_suffix(".toml")])
    return [entry for entry in all_entries if entry not in descriptions.load()]


@cache
def _find_entries(group: str, kind: str) -> list[descriptions.Entry]:
    return [entry for entry in _load_entries() if entry.is_about(group, kind)]


def is_replicated_storage(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether ``redundancy.toml`` describes how this kind of object reports degradation."""
    return bool(_find_entries(*group_kind(snapshot.get(ref))))


def find_degraded_storage(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield each degraded object once."""
    for ref, item in snapshot.objects.items():
        entries = (entry for entry in _find_entries(*group_kind(item)) if entry.holds_for(snapshot, item))
        if entry := next(entries, None):
            quoted = "; ".join(
                str(value) for path in entry.quote for value in descriptions.values_at(item, path)
            )
            yield Finding.of(
                STORAGE_DEGRADED, ref, ": ".join(filter(None, (entry.why, to_single_line(quoted))))
            )
