from clusterspec.check.health.scheduling.obstacles import VOLUME_NODE_CONFLICT
from clusterspec.check.health.scheduling.pending_pods import (
    NOT_SCHEDULED,
    SCHEDULER_DOWN,
    SCHEDULING_GATED,
    UNSCHEDULABLE,
)
from tests.apiserver import failures
from tests.apiserver.objects import READY
from tests.apiserver.site import ago, said
from tests.unit.check.health.examples import failing, harmless

failing(UNSCHEDULABLE)(failures.FAILURES["too-few-gpus"].build)
failing(VOLUME_NODE_CONFLICT)(failures.FAILURES["volume-elsewhere"].build)


def pending(message, since=600, reason="Unschedulable"):
    return {"phase": "Pending", **said("PodScheduled", "False", reason, message, since=since)}


@harmless(UNSCHEDULABLE)
def waits_for_its_new_volume(site):
    site.workload(
        "web", pending("0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims.", 10)
    )


@harmless(VOLUME_NODE_CONFLICT)
def runs_beside_its_volume(site):
    failures.node(site, "east")
    failures.volume(site, "east")
    site.workload("web", READY, nodeName="east", **failures.mounts())


@failing(NOT_SCHEDULED)
def absent_scheduler(site):
    site.workload("web", {"phase": "Pending"}, schedulerName="batch")
    site.item("Pod")["metadata"]["creationTimestamp"] = ago(600)


@harmless(NOT_SCHEDULED, SCHEDULER_DOWN)
def new_pod(site):
    site.workload("web", {"phase": "Pending"})
    site.item("Pod")["metadata"]["creationTimestamp"] = ago(5)


@failing(SCHEDULING_GATED)
def gated_since_yesterday(site):
    site.workload("web", pending("Scheduling is blocked", 86400, "SchedulingGated"))


@harmless(SCHEDULING_GATED)
def task_in_a_queue(site):
    spec = {"restartPolicy": "Never", "containers": [{"name": "app"}]}
    site.add("Pod", "task", pending("Scheduling is blocked", 86400, "SchedulingGated"), spec=spec)


@failing(SCHEDULER_DOWN)
def no_pod_is_looked_at(site):
    for name in ("web", "wiki"):
        site.workload(name, {"phase": "Pending"})
        site.item("Pod")["metadata"]["creationTimestamp"] = ago(600)
