"""Selects the CronJobs that ``--run-cronjobs`` runs, so that the option and the advice to use it agree."""

from clusterspec.changes import Difference
from clusterspec.findings.ref import Ref
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import mapping_or_empty
from clusterspec.verify.activation import Activation, changes_behaviour, changes_configuration


def list_runnable(snapshot: Snapshot, activation: Activation, change: Difference) -> list[Ref]:
    """Return the active CronJobs whose spec, configuration or ServiceAccount a change has altered."""
    is_input = changes_configuration(change) or change.object.kind in {"CronJob", "ServiceAccount"}
    if change.action == "removed" or not (is_input and changes_behaviour(change)):
        return []
    return [
        workload
        for workload in activation.find_workloads(change.object)
        if workload.kind == "CronJob" and not mapping_or_empty(snapshot.get(workload), "spec").get("suspend")
    ]
