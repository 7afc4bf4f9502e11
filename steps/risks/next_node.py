"""Steps that check whether it is safe to drain and restart the next node during rolling maintenance."""

from pytest_bdd import scenarios, then

from clusterspec.journeys.shared.record import no_findings
from clusterspec.journeys.wiring import RunHealthCheck

scenarios("risks/next_node.feature")


@then("every node is Ready and not cordoned, and has its system pods")
def nodes_are_in_service(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("in-service"))


@then("no PodDisruptionBudget would block a drain, and no drain would evict the last replicas of a workload")
def evictions_are_safe(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("evictions"))


@then(
    "every pod that a drain would evict could be scheduled on another node, and the objects that it needs exist"
)
def moved_pods_start(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("comeback"))


@then("every webhook that fails closed for pods has a ready pod, which could be recreated")
def moved_pods_are_admitted(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("admission"))


@then("no Longhorn volume and no Ceph cluster is degraded")
def storage_is_whole(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("redundancy"))


@then("no backup is in progress")
def no_backup_runs(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("running-backups"))


@then("no kubelet and no API server is outside the version skew that Kubernetes supports")
def versions_are_compatible(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("skew"))
