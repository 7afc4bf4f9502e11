"""Selects the CronJobs that ``--run-cronjobs`` runs, so that the option and the advice to use it agree."""

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.verify.changes import Difference
from clusterspec.verify.verdicts.activation import Activation, changes_behaviour, changes_configuration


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
