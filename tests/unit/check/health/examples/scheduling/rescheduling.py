from clusterspec.check.health.scheduling.rescheduling import (
    ALL_ON_ONE_NODE,
    NEXT_POD_UNSCHEDULABLE,
    NEXT_ROLLOUT_BLOCKED,
    NO_SPARE_CAPACITY,
    QUORUM_ON_ONE_NODE,
    RESIZE_INFEASIBLE,
)
from tests.apiserver.objects import READY, condition, container
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.objects import asks, expecting, node, of_cluster, placed

SANDBOX = {"key": "sandbox", "value": "true", "effect": "NoSchedule"}
ROLLING = {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": "25%", "maxUnavailable": "25%"}}


@failing(NEXT_POD_UNSCHEDULABLE)
def label_gone(site):
    node(site)
    placed(site, "a", nodeSelector={"zone": "x"})


@failing(NEXT_POD_UNSCHEDULABLE)
def tainted_since(site):
    node(site, taints=[SANDBOX])
    placed(site, "a")


@harmless(NEXT_POD_UNSCHEDULABLE)
def runtime_class_tolerates(site):
    node(site, taints=[SANDBOX])
    of_cluster(site, "node.k8s.io/v1", "RuntimeClass", "gvisor", scheduling={"tolerations": [SANDBOX]})
    placed(site, "a", runtimeClassName="gvisor")


@harmless(NEXT_POD_UNSCHEDULABLE)
def runtime_class_not_in_the_file(site):
    node(site, taints=[SANDBOX])
    placed(site, "a", runtimeClassName="gvisor")


@harmless(NEXT_POD_UNSCHEDULABLE)
def webhook_adds_the_toleration(site):
    tainted_since(site)
    site.item("Pod")["spec"]["tolerations"] = [SANDBOX]


@harmless(NEXT_POD_UNSCHEDULABLE)
def its_node_not_in_the_file(site):
    node(site)
    placed(site, "b", nodeSelector={"host": "b"})


@harmless(NEXT_POD_UNSCHEDULABLE)
def job_for_a_laptop_that_is_away(site):
    node(site)
    placed(site, "a")
    node(
        site,
        "laptop",
        ready="Unknown",
        taints=[{"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}],
    )
    pod = {"containers": [{"name": "app", "image": "app"}], "nodeSelector": {"host": "laptop"}}
    site.add(
        "CronJob", "sync", spec={"schedule": "@yearly", "jobTemplate": {"spec": {"template": {"spec": pod}}}}
    )
    return expecting(site, optional_nodes=("laptop",))


@failing(NEXT_ROLLOUT_BLOCKED)
def host_port_on_the_only_node(site, strategy=ROLLING):
    node(site)
    placed(site, "a", app={"ports": [{"containerPort": 80, "hostPort": 80}]})["spec"]["strategy"] = strategy


@harmless(NEXT_ROLLOUT_BLOCKED)
def recreated(site):
    host_port_on_the_only_node(site, {"type": "Recreate"})


@failing(RESIZE_INFEASIBLE)
def resized(site, reason="Infeasible", memory="64Gi"):
    node(site)
    pending = condition("PodResizePending", "True", reason, "Node didn't have enough capacity: memory")
    status = {
        **READY,
        "conditions": [*READY["conditions"], pending],
        "containerStatuses": [{**container(ready=True), **asks("1Gi")}],
    }
    placed(site, "a", pod=status, app=asks("1Gi"), status={"readyReplicas": 1})
    pod = site.item("Pod")["spec"]
    pod["containers"] = [{**pod["containers"][0], **asks(memory)}]
    placed(site, "a", "other", app=asks("1Gi"))


@harmless(RESIZE_INFEASIBLE)
def resize_deferred(site):
    resized(site, "Deferred", "2Gi")


def spread(site, nodes, homes, **more):
    for name in nodes:
        node(site, name)
    placed(site, homes, **more)


@failing(ALL_ON_ONE_NODE)
def huddled(site):
    spread(site, "ab", "aa")


@harmless(ALL_ON_ONE_NODE)
def only_node(site):
    spread(site, "a", "aa")


@failing(QUORUM_ON_ONE_NODE)
def majority_on_one_node(site):
    spread(site, "abc", "aab", kind="StatefulSet")


@harmless(QUORUM_ON_ONE_NODE)
def one_on_each_node(site):
    spread(site, "abc", "abc", kind="StatefulSet")


@failing(NO_SPARE_CAPACITY)
def full_nodes(site):
    spread(site, "ab", "ab", app=asks("3Gi"))


@harmless(NO_SPARE_CAPACITY)
def tied_to_its_node(site):
    spread(site, "ab", "a", app=asks("3Gi"), nodeSelector={"host": "a"})
