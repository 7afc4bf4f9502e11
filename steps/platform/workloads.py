"""Every workload runs, and can be rolled out and moved."""

from __future__ import annotations

from pytest_bdd import scenarios, then

from clusterspec.inventory import Planned
from clusterspec.probes.cluster.kubeapi import NOT_OURS
from clusterspec.probes.cluster.listing import Listing
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.recovery import references
from clusterspec.probes.workloads import availability, restarts, rollouts
from clusterspec.steps.vocabulary.accepted import Unaccepted
from clusterspec.steps.vocabulary.record import Recorder, Some, existing, no_findings
from clusterspec.steps.wiring import Unhealthy, Wait

scenarios("platform/workloads.feature")


@then("every Deployment, StatefulSet and DaemonSet has its ready pods, and no pod is stuck")
def workloads_are_available(unhealthy: Unhealthy, api: Api, record: Recorder) -> None:
    if found := unhealthy("workloads"):
        record("what is not available", availability.availability(api))
    no_findings(found)


@then("every pod has the latest version of its workload")
def rollouts_are_finished(eventually: Wait, api: Api) -> None:
    eventually(
        lambda: [one for one in rollouts.rollouts(api, NOT_OURS) if one.old],
        lambda unfinished: not unfinished,
        expected="no workload has a pod of an earlier version",
        timeouts="pod_ready",
    )


@then("no Deployment is paused")
def nothing_is_paused(api: Api, record: Recorder) -> None:
    found = existing("workload", record("the workloads", rollouts.rollouts(api, NOT_OURS)))
    assert [str(one) for one in found if one.paused] == []


@then("every Deployment and StatefulSet has replicas, except the planned ones")
def workloads_have_replicas(api: Api, inventory: Planned, record: Recorder) -> None:
    found = existing("workload", record("the workloads", rollouts.rollouts(api, NOT_OURS)))
    idle = {f"{one.namespace}/{one.name}" for one in found if one.idle}
    assert idle - {*inventory.cluster.idle_workloads} == set()


@then("no quota and no admission webhook rejects the next pod of a workload")
def next_pods_are_admitted(api: Api, listing: Listing, record: Recorder, unaccepted: Unaccepted) -> None:
    found = existing("workload", record("the next pods", rollouts.next_pods(api, NOT_OURS)))
    no_findings(unaccepted(references.refusals(listing, found)))


@then("every PodDisruptionBudget allows an eviction while all its pods are healthy")
def budgets_allow_evictions(api: Api, record: Recorder, some: Some) -> None:
    found = some("PodDisruptionBudget", record("the PodDisruptionBudgets", rollouts.budgets(api, NOT_OURS)))
    assert [str(one) for one in found if one.blocks] == []


@then("every APIService with a Service is Available")
def apis_are_available(eventually: Wait, api: Api, some: Some) -> None:
    eventually(
        lambda: [one for one in some("aggregated API", rollouts.api_services(api)) if not one.available],
        lambda unavailable: not unavailable,
        expected="every aggregated API is Available",
        timeouts="service_answers",
    )


@then("no container's last restart had the reason OOMKilled")
def none_is_out_of_memory(api: Api, record: Recorder, some: Some) -> None:
    restarted = [one for one in some("container", restarts.containers(api)) if one.restarts]
    assert [str(one) for one in record("the restarted containers", restarted) if one.out_of_memory] == []
