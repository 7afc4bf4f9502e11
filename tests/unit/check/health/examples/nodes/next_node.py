from clusterspec.check.health.admission.webhooks import WEBHOOK_STOPS_PODS
from clusterspec.check.health.nodes.next_node import (
    BACKUP_RUNNING,
    LAST_REPLICA,
    SYSTEM_POD_NOT_READY,
    VERSION_SKEW,
)
from clusterspec.check.health.storage.redundancy import STORAGE_DEGRADED
from tests.apiserver.objects import READY
from tests.apiserver.site import running
from tests.unit.check.health.backups import objects
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.objects import expecting, node, placed


def starting():
    """The status of a pod that has just started. As a constant, it would age while the tests run."""
    return running(10)


def before_drain(site):
    return expecting(site, before_drain=True)


@failing(SYSTEM_POD_NOT_READY)
def etcd_is_not_back(site):
    node(site)
    spec = {"nodeName": "a", "containers": [{"name": "etcd"}]}
    site.add("Pod", "etcd-a", starting(), site.owned("Node", "a"), spec=spec)
    return before_drain(site)


@harmless(SYSTEM_POD_NOT_READY)
def log_collector_starts(site):
    node(site)
    placed(site, "a", kind="DaemonSet", pod=starting())
    return before_drain(site)


def members(site, *statuses):
    for name in "abc":
        node(site, name)
    placed(site, "abc", kind="StatefulSet")
    for pod, status in zip(site.items[-3:], statuses, strict=True):
        pod["status"] = status
    return before_drain(site)


@failing(LAST_REPLICA)
def two_of_three(site):
    return members(site, READY, READY, starting())


@harmless(LAST_REPLICA)
def none_of_three(site):
    return members(site, starting(), starting(), starting())


def webhook(site, service, **settings):
    rule = {"apiGroups": [""], "operations": ["CREATE"], "resources": ["pods"]}
    server = {"service": {"namespace": "shop", "name": service, "port": 80}}
    hook = {"name": "policy.example.org", "rules": [rule], "clientConfig": server, **settings}
    site.add("ValidatingWebhookConfiguration", "policy", webhooks=[hook])


def webhook_without_pods(site, **settings):
    node(site)
    placed(site, "a")
    placed(site, "a", "policy", pod=starting())
    site.service("policy")
    webhook(site, "policy", **settings)


@failing(WEBHOOK_STOPS_PODS)
def fails_closed(site):
    webhook_without_pods(site)


@harmless(WEBHOOK_STOPS_PODS)
def fails_open(site):
    webhook_without_pods(site, failurePolicy="Ignore")


def ceph(site, check):
    status = {
        "phase": "Ready",
        "ceph": {"health": "HEALTH_WARN", "details": {check: {"message": "1 of them"}}},
    }
    site.add("CephCluster", "ceph", status, apiVersion="ceph.rook.io/v1", spec={})


@failing(STORAGE_DEGRADED)
def placement_groups_degraded(site):
    ceph(site, "PG_DEGRADED")


@harmless(STORAGE_DEGRADED)
def daemon_crashed_last_week(site):
    ceph(site, "RECENT_CRASH")


@harmless(BACKUP_RUNNING)
def in_an_ordinary_night(site):
    objects.velero(site)
    objects.velero_run(site, objects.DAY)
    objects.velero_run(site, 600, "InProgress")


@failing(BACKUP_RUNNING)
def before_a_drain(site):
    in_an_ordinary_night(site)
    return before_drain(site)


def versions(site, control_planes, workers):
    for number, minor in enumerate((*control_planes, *workers)):
        item = node(site, f"n{number}")
        item["status"]["nodeInfo"] = {"kubeletVersion": f"v1.{minor}.2+k3s1"}
        if number < len(control_planes):
            item["metadata"]["labels"]["node-role.kubernetes.io/control-plane"] = ""


@failing(VERSION_SKEW)
def worker_first(site):
    versions(site, [33], [33, 34])


@harmless(VERSION_SKEW)
def control_plane_first(site):
    versions(site, [34, 33, 33], [33])
