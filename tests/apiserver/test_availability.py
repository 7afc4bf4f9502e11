"""What does not run is named with its own reason, and nothing else is named."""

import secrets
from datetime import UTC, datetime

import pytest

from clusterspec.check.health.workloads.readiness import check_availability
from clusterspec.probes.vantage import LocalVantage
from clusterspec.runner.check_mode import NamespaceLimitedApi
from clusterspec.target.resources.run import RunIdentity
from tests.apiserver.objects import (
    READY,
    Namespace,
    condition,
    container,
    crashing,
    not_ready,
    unschedulable,
    waiting,
)

NO_KEY = "couldn't find key URL in ConfigMap shop/settings"
NO_VOLUME = 'MountVolume.SetUp failed for volume "tls" : secret "tls" not found'


@pytest.fixture
def space(apiserver):
    return Namespace(apiserver, f"a-{secrets.token_hex(4)}")


def seen(space):
    api = NamespaceLimitedApi(space.server.kubeconfig, LocalVantage("here"), space.name)
    return {f"{one.kind} {one.name}": one for one in check_availability(api).unavailable}


def reasons(space):
    return {
        name: [(each.kind, each.reason, each.pod) for each in one.troubles]
        for name, one in seen(space).items()
    }


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet", "DaemonSet"])
def test_each_unavailable_workload_is_reported_with_the_failure_reasons_of_its_own_pods(space, kind):
    space.workload("web", READY, READY, kind=kind)
    space.workload("web-api", READY, crashing(), crashing(), kind=kind)
    space.workload("image", waiting("ImagePullBackOff"), kind=kind)
    space.workload("key", waiting("CreateContainerConfigError", NO_KEY), kind=kind)
    space.workload("large", unschedulable("0/1 nodes are available: 1 Insufficient cpu."), kind=kind)
    found = reasons(space)
    # The two pods are made within the same second or not, which decides which one stands for both.
    assert found.pop(f"{kind} web-api") in [[("crash", "CrashLoopBackOff", f"web-api-{n}")] for n in (1, 2)]
    assert found == {
        f"{kind} image": [("image", "ImagePullBackOff", "image-0")],
        f"{kind} key": [("configuration", "CreateContainerConfigError", "key-0")],
        f"{kind} large": [("scheduling", "Unschedulable", "large-0")],
    }
    crashes = str(seen(space)[f"{kind} web-api"])
    assert "1 of 3 ready" in crashes
    assert "exit code 1, 7 restarts" in crashes
    assert "canary" not in crashes


def test_workloads_and_pods_that_need_not_run_are_not_reported(space):
    space.workload("idle", desired=0)
    space.workload("nowhere", kind="DaemonSet")
    space.workload(
        "recovered", {**READY, "containerStatuses": [container(ready=True, restarts=9, last=_ended(2020))]}
    )
    space.pod("done", {"phase": "Succeeded"}, restartPolicy="Never")
    space.pod("evicted", {"phase": "Failed", "reason": "Evicted"})
    space.pod("task", not_ready(container()), owner=("Job", "task"), restartPolicy="Never")
    space.pod("starting", waiting("ContainerCreating"), owner=("Job", "next"), restartPolicy="Never")
    space.pod("queued", None, schedulingGates=[{"name": "example.org/queue"}])
    assert seen(space) == {}


def _ended(year=None):
    now = datetime.now(UTC)
    return {"reason": "Error", "exitCode": 2, "finishedAt": f"{year or now.year}-{now:%m-%dT%H:%M:%S}Z"}


def test_a_crash_loop_is_detected_in_terminated_briefly_ready_and_init_containers(space):
    space.workload("ended", not_ready(container({"terminated": _ended()}, restarts=4)))
    space.workload(
        "between", {**READY, "containerStatuses": [container(ready=True, restarts=4, last=_ended())]}
    )
    init = {**waiting("PodInitializing"), "initContainerStatuses": crashing()["containerStatuses"]}
    space.workload("init", init)
    assert reasons(space) == {
        "Deployment ended": [("crash", "CrashLoopBackOff", "ended-0")],
        "Deployment between": [("crash", "CrashLoopBackOff", "between-0")],
        "Deployment init": [("crash", "CrashLoopBackOff", "init-0")],
    }


def test_an_event_supplies_the_failure_reason_only_for_its_involved_object(space):
    (mount,) = space.workload("mount", waiting("ContainerCreating"))
    (probe,) = space.workload("probe", not_ready(container()))
    space.workload("again", waiting("ContainerCreating"), kind="StatefulSet")
    space.workload("quota", kind="StatefulSet", desired=1)
    space.warn("Pod", mount["metadata"], "FailedMount", NO_VOLUME)
    space.warn("Pod", probe["metadata"], "Unhealthy", "Readiness probe failed: statuscode: 500")
    space.warn("Pod", probe["metadata"], "FailedMount", "before it started")
    space.warn("Pod", {"name": "again-0", "uid": "of-an-earlier-pod"}, "FailedMount", NO_VOLUME)
    space.warn("StatefulSet", {"name": "quota"}, "FailedCreate", "exceeded quota: pods")
    assert reasons(space) == {
        "Deployment mount": [("other", "FailedMount", "mount-0")],
        "Deployment probe": [("other", "ReadinessProbeFailed", "probe-0")],
        "StatefulSet again": [("other", "ContainerCreating", "again-0")],
        "StatefulSet quota": [("other", "FailedCreate", "")],
    }


def test_pod_of_an_unknown_controller_is_reported_individually(space):
    space.workload(
        "web", desired=1, conditions=[condition("ReplicaFailure", "True", "FailedCreate", "forbidden")]
    )
    space.pod("canary", crashing(), owner=("ReplicaSet", "web-canary"), labels={"app": "canary"})
    space.pod("database-1", not_ready(container()), owner=("Cluster", "database"))
    space.pod("migrate", waiting("ImagePullBackOff"), owner=("Job", "migrate"), restartPolicy="Never")
    assert reasons(space) == {
        "Deployment web": [("other", "FailedCreate", "")],
        "Pod migrate": [("image", "ImagePullBackOff", "migrate")],
        "Pod canary": [("crash", "CrashLoopBackOff", "canary")],
        "Pod database-1": [("other", "NotReady", "database-1")],
    }


def test_a_stuck_new_pod_is_reported_while_the_old_pod_is_ready(space):
    space.workload("web", READY, waiting("ErrImagePull"), desired=1, updatedReplicas=1)
    (one,) = seen(space).values()
    assert (one.ready, one.desired, one.rolling, one.troubles[0].reason) == (1, 1, True, "ImagePullBackOff")


def test_workloads_in_scenario_namespaces_are_ignored(apiserver):
    space = Namespace(apiserver, RunIdentity("2026-abc123").new_name())
    space.workload("web", crashing())
    assert seen(space) == {}
