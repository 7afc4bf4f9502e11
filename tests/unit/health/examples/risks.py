from datetime import UTC, datetime

from clusterspec import health
from clusterspec.findings.rules import (
    OBJECT_NEARLY_TOO_LARGE,
    POD_RANGE_NEARLY_FULL,
    POOL_NEARLY_FULL,
    QUOTA_NEARLY_FULL,
    TOO_MANY_PODS,
)
from clusterspec.health.access.grants import (
    ANONYMOUS_ACCESS,
    GRANTED_TO_EVERY_ACCOUNT,
    POD_ADMINISTERS_CLUSTER,
)
from clusterspec.health.admission.webhooks import WEBHOOK_BLOCKS_ITSELF
from clusterspec.health.nodes.conditions import NODE_CONDITION_RAISED
from clusterspec.health.pods.memory_kills import OOM_KILLED_WITHIN_A_DAY
from clusterspec.health.scheduling.rescheduling import (
    ALL_ON_ONE_NODE,
    NEXT_POD_UNSCHEDULABLE,
    NEXT_ROLLOUT_BLOCKED,
    NO_SPARE_CAPACITY,
    QUORUM_ON_ONE_NODE,
    RESIZE_INFEASIBLE,
)
from clusterspec.health.secrets.stores import STORE_NOT_VALIDATED
from clusterspec.health.settings.expectations import Expectations
from clusterspec.health.workloads.next_pods import NO_CONTROLLER
from clusterspec.health.workloads.stalled_rollouts import ROLLOUT_UNFINISHED
from tests.apiserver.objects import READY, condition, container
from tests.apiserver.site import ago
from tests.unit.health.examples import failing, harmless

RBAC = "rbac.authorization.k8s.io/v1"
SANDBOX = {"key": "sandbox", "value": "true", "effect": "NoSchedule"}
ROLLING = {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": "25%", "maxUnavailable": "25%"}}


def of_cluster(site, version, kind, name, **body):
    site.items.append({"apiVersion": version, "kind": kind, "metadata": {"name": name}, **body})
    return site.items[-1]


def node(site, name="a", *conditions, ready="True", pods="110", **spec):
    status = {
        "allocatable": {"cpu": "4", "memory": "4Gi", "pods": pods},
        "conditions": [condition("Ready", ready), *conditions],
    }
    return site.add("Node", name, status, {"labels": {"host": name}}, spec=spec)


def placed(site, nodes, name="web", kind="Deployment", pod=READY, **more):
    """A workload with a pod on each of these nodes; returns it."""
    site.workload(name, *[pod] * len(nodes), **more)
    workload, *pods = site.items[-len(nodes) - 1 :]
    workload["kind"] = kind
    workload["status"]["updatedReplicas"] = len(nodes)
    for item, home in zip(pods, nodes, strict=True):
        item["spec"] = {**item["spec"], "nodeName": home}
        item["metadata"].update(site.owned(kind, name))
    return workload


def asks(memory):
    return {"resources": {"requests": {"memory": memory}}}


def expecting(site, **expectations):
    return health.of_objects(site.items, taken=datetime.now(UTC)).expecting(Expectations(**expectations))


@failing(NODE_CONDITION_RAISED)
def clock_drift(site):
    node(site, "a", condition("ClockDrift", "True", "NtpUnreachable"))


@harmless(NODE_CONDITION_RAISED)
def voter(site):
    node(site, "a", condition("EtcdIsVoter", "True"), condition("ClockDrift", "False"))


@failing(STORE_NOT_VALIDATED)
def store_without_status(site, age=3600):
    site.add("SecretStore", "vault", metadata={"creationTimestamp": ago(age)}, spec={})


@harmless(STORE_NOT_VALIDATED)
def new_store(site):
    store_without_status(site, 10)


@failing(OOM_KILLED_WITHIN_A_DAY)
def killed_today(site, hours=10):
    last = {"reason": "OOMKilled", "exitCode": 137, "finishedAt": ago(hours * 3600)}
    status = container({"running": {"startedAt": last["finishedAt"]}}, ready=True, restarts=1, last=last)
    site.workload("web", {**READY, "containerStatuses": [status]})


@harmless(OOM_KILLED_WITHIN_A_DAY)
def killed_days_ago(site):
    killed_today(site, 72)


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


@failing(WEBHOOK_BLOCKS_ITSELF)
def webhook_for_all_pods(site, **more):
    placed(site, "a")
    site.service()
    webhook = {
        "name": "pods.example.org",
        "clientConfig": {"service": {"namespace": site.name, "name": "web", "port": 80}},
        "rules": [{"operations": ["CREATE"], "apiGroups": [""], "resources": ["pods"]}],
    }
    site.add("ValidatingWebhookConfiguration", "guard", webhooks=[webhook | more])


@harmless(WEBHOOK_BLOCKS_ITSELF)
def webhook_spares_itself(site):
    webhook_for_all_pods(site, namespaceSelector={"matchLabels": {"guarded": "true"}})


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


@failing(NO_CONTROLLER)
def pod_by_hand(site, labels=None):
    spec = {"nodeName": "a", "containers": [{"name": "app", "image": "app"}]}
    site.add("Pod", "alone", READY, {"labels": labels or {}}, spec=spec)


@harmless(NO_CONTROLLER)
def runner_of_tofu(site):
    pod_by_hand(
        site, {"app.kubernetes.io/name": "tf-runner", "infra.contrib.fluxcd.io/terraform": "flux-system"}
    )


@failing(ROLLOUT_UNFINISHED)
def half_updated(site):
    placed(site, "ab")["status"]["updatedReplicas"] = 1


@harmless(ROLLOUT_UNFINISHED)
def old_pod_on_a_laptop(site):
    node(site)
    node(site, "laptop", ready="Unknown")
    agent = placed(site, ["a", "laptop"], kind="DaemonSet")
    agent["status"] = {"desiredNumberScheduled": 2, "numberReady": 2, "updatedNumberScheduled": 1}
    agent["spec"]["updateStrategy"] = {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 2}}
    return expecting(site, optional_nodes=("laptop",))


def quota(site, resource, used, hard):
    status = {"hard": {resource: hard}, "used": {resource: used}}
    site.add("ResourceQuota", "limits", status, spec={"hard": status["hard"]})


@failing(QUOTA_NEARLY_FULL)
def all_services_used(site):
    quota(site, "services", "11", "11")


@harmless(QUOTA_NEARLY_FULL)
def load_balancers_forbidden(site):
    quota(site, "services.loadbalancers", "0", "0")


@failing(TOO_MANY_PODS)
def three_of_three_pods(site):
    node(site, pods="3")
    placed(site, "aaa")


@harmless(TOO_MANY_PODS)
def ended_pods(site):
    node(site, pods="3")
    placed(site, "a")
    for name in ("first", "second"):
        spec = {"nodeName": "a", "restartPolicy": "Never", "containers": [{"name": "app", "image": "app"}]}
        site.add("Pod", name, {"phase": "Succeeded"}, spec=spec)


@failing(POD_RANGE_NEARLY_FULL)
def small_range(site):
    node(site, podCIDRs=["2001:db8::/64", "10.42.0.0/29"])
    placed(site, "aaaaa")


@harmless(POD_RANGE_NEARLY_FULL)
def range_of_cilium(site):
    small_range(site)
    of_cluster(site, "cilium.io/v2", "CiliumNode", "a", spec={"ipam": {"podCIDRs": ["10.0.0.0/24"]}})


@failing(POOL_NEARLY_FULL)
def pool_used_up(site, addresses=("192.0.2.1", "192.0.2.2")):
    pool = site.add("IPAddressPool", "lan", spec={"addresses": [f"{addresses[0]}-{addresses[-1]}"]})
    pool["apiVersion"] = "metallb.io/v1beta1"
    site.workload("web", READY)
    site.service()["status"] = {"loadBalancer": {"ingress": [{"ip": address} for address in addresses]}}


@harmless(POOL_NEARLY_FULL)
def pool_of_one_address(site):
    pool_used_up(site, ("192.0.2.1",))


@failing(OBJECT_NEARLY_TOO_LARGE)
def swollen(site, lines=200_000):
    site.add("ConfigMap", "dashboards", data={"all": "line\n" * lines})


@harmless(OBJECT_NEARLY_TOO_LARGE)
def half_the_size(site):
    swollen(site, 100_000)


def bound(site, role, kind, name, **subject):
    reference = {"kind": "ClusterRole", "name": role}
    subjects = [{"kind": kind, "name": name, **subject}]
    of_cluster(site, RBAC, "ClusterRoleBinding", "open", roleRef=reference, subjects=subjects)


@failing(ANONYMOUS_ACCESS)
def anonymous_administrator(site):
    bound(site, "cluster-admin", "User", "system:anonymous")


@harmless(ANONYMOUS_ACCESS)
def cluster_info(site):
    rule = {
        "apiGroups": [""],
        "resources": ["configmaps"],
        "resourceNames": ["cluster-info"],
        "verbs": ["get"],
    }
    of_cluster(site, RBAC, "ClusterRole", "info", rules=[rule])
    bound(site, "info", "User", "system:anonymous")


@failing(GRANTED_TO_EVERY_ACCOUNT)
def every_account_edits(site):
    bound(site, "edit", "Group", "system:serviceaccounts")


@harmless(GRANTED_TO_EVERY_ACCOUNT)
def everybody_views(site):
    bound(site, "view", "Group", "system:authenticated")


@failing(POD_ADMINISTERS_CLUSTER)
def application_administers(site, name="web"):
    site.workload(name, READY, serviceAccountName=name)
    bound(site, "cluster-admin", "ServiceAccount", name, namespace=site.name)


@harmless(POD_ADMINISTERS_CLUSTER)
def flux_administers(site):
    application_administers(site, "kustomize-controller")
