"""Steps that check that workloads are available and that nothing blocks a rollout or an eviction.

A workload's "next pod" is the pod that its controller would create from the current template.
"""

from pytest_bdd import scenarios, then

from clusterspec.check.health.scenarios import facts
from clusterspec.check.health.workloads.stalled_rollouts import rollouts_of
from clusterspec.journeys.shared.accepted import DropAccepted
from clusterspec.journeys.shared.record import Recorder, RequireSome, no_findings, nothing_found
from clusterspec.journeys.wiring import GetHealthSnapshot, RunHealthCheck, Wait
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.recovery import admission
from clusterspec.probes.workloads import rollouts

scenarios("platform/workloads.feature")


@then("every Deployment, StatefulSet and DaemonSet has its ready pods, and no pod is stuck")
def workloads_are_available(
    unhealthy: RunHealthCheck, judged_objects: GetHealthSnapshot, record: Recorder
) -> None:
    if findings := unhealthy("workloads"):
        record("what is not available", facts.summarize_availability(judged_objects()))
    no_findings(findings)


@then("every pod runs the current revision of its workload")
def rollouts_are_finished(
    eventually: Wait, unhealthy: RunHealthCheck, judged_objects: GetHealthSnapshot, record: Recorder
) -> None:
    record(
        "the unfinished rollouts",
        [rollout for rollout in rollouts_of(judged_objects()).values() if rollout.old],
    )
    eventually(
        lambda: unhealthy("rollouts"),
        nothing_found,
        expected="every workload's pods run its current revision",
        timeouts="pod_ready",
    )


@then("no Deployment is paused")
def nothing_is_paused(unhealthy: RunHealthCheck, judged_objects: GetHealthSnapshot, record: Recorder) -> None:
    if findings := unhealthy("paused"):
        record(
            "the paused Deployments",
            [rollout for rollout in rollouts_of(judged_objects()).values() if rollout.paused],
        )
    no_findings(findings)


@then("every Deployment and StatefulSet has replicas, except the idle workloads in the inventory")
def workloads_have_replicas(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("replicas"))


@then("no quota and no admission webhook rejects the next pod of a workload")
def next_pods_are_admitted(api: Api, record: Recorder, some: RequireSome, unaccepted: DropAccepted) -> None:
    next_pods = some("workload", record("the next pods", rollouts.dry_run_pods(api, NON_TEST_SELECTOR)))
    no_findings(unaccepted(admission.report_rejected_pods(api, next_pods)))


@then("every PodDisruptionBudget allows an eviction while all its pods are healthy")
def budgets_allow_evictions(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("budgets"))


@then("every APIService with a Service is Available")
def apis_are_available(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("apis"))


@then("no container's last restart had the reason OOMKilled")
def none_is_out_of_memory(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("memory"))
