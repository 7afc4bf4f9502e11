"""User-declared expectations that cannot be derived from the cluster's objects."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from clusterspec.check.health.backups.restores import Drilled
from clusterspec.core.findings import catalogue
from clusterspec.core.findings.rule import Rule


@dataclass(frozen=True, slots=True)
class Expectations:
    """The settings that health rules read, from the inventory file or from command-line options.

    Attributes:
        optional_nodes: nodes that may be offline: "laptop-*" by name, "label:KEY[=VALUE]" or "taint:KEY[=VALUE]".
        idle_workloads: "namespace/name" of workloads that are meant to have no pods.
        operator_files: files with user-defined operator descriptions.
        disabled: the names of the disabled rules.
        strict: whether warnings count as problems.
        promised_backups: the required backups. Maps a "namespace/name" pattern of PVCs or databases to the
            maximum age of their latest backup, in seconds.
        former_backups: for each PVC or database, the backup that an earlier run saw (see `backups.memory`).
        failure_domains: node label keys, such as the zone label. The cluster must survive the loss of all
            nodes that share one value of such a label.
        before_drain: whether a node is about to be drained, in which case transient states are reported too.
        drills: the results of this cluster's restore tests (see `backups.restores`).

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
        """Whether the user disabled a finding's reason, its rule or its known-issue id (`slug`)."""
        return bool(self.disabled) and not self.disabled.isdisjoint(catalogue.list_names(reason, rule, slug))

    @property
    def notes(self) -> tuple[str, ...]:
        """Notes to show with the verdict: the list of disabled rules, if any."""
        return (f"Switched off: {', '.join(sorted(self.disabled))}.",) if self.disabled else ()
