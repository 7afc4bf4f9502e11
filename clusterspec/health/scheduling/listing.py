"""A snapshot as the objects that the simulated scheduler and the counters of `probes` read."""

from __future__ import annotations

from collections.abc import Iterable

from clusterspec.findings.ref import Ref
from clusterspec.health.snapshot import Snapshot
from clusterspec.probes.cluster.listing import Objects
from clusterspec.probes.jsonobjects import JsonObject
from clusterspec.probes.recovery.templates import Template, templates


class SnapshotObjects(Objects):
    """`snapshot.derived(SnapshotObjects)`. A kind that the snapshot lacks has no objects: ask `Snapshot.knows`."""

    def __init__(self, snapshot: Snapshot) -> None:
        super().__init__()
        self._snapshot = snapshot

    def _listed(self, kind: str) -> Iterable[JsonObject]:
        return self._snapshot.of(kind).values()


def pod_templates(snapshot: Snapshot) -> dict[Ref, Template]:
    """Return the templates of the workloads that will start a pod again: `snapshot.derived(pod_templates)`."""
    return {
        Ref.parse(template.workload): template for template in templates(snapshot.derived(SnapshotObjects))
    }
