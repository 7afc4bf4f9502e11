"""User-declared expectations that cannot be derived from the cluster's objects."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from clusterspec.findings import catalogue
from clusterspec.findings.rule import Rule
from clusterspec.health.backups.restores import Drilled


@dataclass(frozen=True, slots=True)
class Expectations:
    """The keys of an inventory, or the options of a check, that rules read.

    Attributes:
        optional_nodes: nodes that may be offline: "laptop-*" by name, "label:KEY[=VALUE]" or "taint:KEY[=VALUE]".
        idle_workloads: "namespace/name" of workloads that are meant to have no pods.
        operator_files: files with user-defined operator descriptions.
        disabled: the reasons of the rules that are switched off.
        strict: warnings count as problems.
        promised_backups: the maximum age of a backup in seconds, by patterns of "namespace/name".
        former_backups: for each PVC or database, its previously seen backup (`backups.memory`).
        failure_domains: labels of nodes; the cluster is meant to survive the loss of any one value of each.
        before_drain: a node is about to be drained, so transient states count too.
        drills: the results of this cluster's restore tests (`backups.restores`).

    """

    optional_nodes: tuple[str, ...] = ()
    idle_workloads: tuple[str, ...] = ()
    operator_files: tuple[Path, ...] = ()
    disabled: frozenset[str] = frozenset()
    strict: bool = False
    promised_backups: Mapping[str, float] = field(default_factory=dict[str, float], hash=False)
    former_backups: Mapping[str, str] = field(default_factory=dict[str, str], hash=False)
    before_drain: bool = False
    failure_domains: tuple[str, ...] = ()
    drills: tuple[Drilled, ...] = ()

    def is_disabled(self, reason: str, rule: Rule | None = None, slug: str = "") -> bool:
        """Tell whether a finding is disabled by its reason, a name of its rule, or the slug of its known issue."""
        return bool(self.disabled) and not self.disabled.isdisjoint(catalogue.list_names(reason, rule, slug))

    @property
    def notes(self) -> tuple[str, ...]:
        """Notes to show with the verdict: the list of disabled rules, if any."""
        return (f"Switched off: {', '.join(sorted(self.disabled))}.",) if self.disabled else ()
