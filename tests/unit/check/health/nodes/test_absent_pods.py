"""What belongs to a node that is away is no finding; what that node holds up elsewhere is one."""

from datetime import date
from types import SimpleNamespace

import pytest

from clusterspec.check import health
from tests.apiserver import failures
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago, ended
from tests.unit.check.health.examples.scheduling.pending_pods import pending
from tests.unit.check.health.examples.workloads.availability import (
    LOST,
    agents_and_a_laptop,
    daemon_set,
    with_laptops,
)
from tests.unit.check.health.verdicts import names, only_cause, taken

ON_THE_LAPTOP = {"kubernetes.io/hostname": "laptop"}
NO_NODE = pending("1 node(s) had untolerated taint {node.kubernetes.io/unreachable: }.")


@pytest.fixture
def site():
    site = Site("shop")
    failures.node(site, "east")
    failures.node(
        site, "laptop", "Unknown", taints=[{"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}]
    )
    return site


def delete(pod, node="laptop"):
    pod["metadata"]["deletionTimestamp"] = ago(3000)
    pod["spec"] = {**pod["spec"], "nodeName": node}


def as_stateful_set(site, *revisions):
    site.item("Deployment").update(kind="StatefulSet")
    site.item("StatefulSet")["status"]["updateRevision"] = "2"
    pods = [item for item in site.items if item["kind"] == "Pod"]
    for pod, revision in zip(pods, revisions, strict=True):
        pod["metadata"] |= site.owned("StatefulSet", "web")
        pod["metadata"]["labels"] = {**pod["metadata"]["labels"], "controller-revision-hash": revision}
    return pods


@pytest.mark.parametrize("pin", ["selector", "volume"])
def test_a_workload_pinned_to_an_offline_optional_node_is_not_reported(site, pin):
    failures.volume(site, "laptop")
    spec = {"nodeSelector": ON_THE_LAPTOP} if pin == "selector" else failures.mounts()
    site.workload("web", NO_NODE, LOST, replicas=1, **spec)
    delete(site.item("Pod"))
    site.service()["spec"]["type"] = "NodePort"
    assert names(with_laptops(site)) == []
    assert names(site) == ["Node laptop: NotReady"]


def test_a_pinned_workload_is_checked_while_its_optional_node_is_ready():
    site = Site("shop")
    failures.node(site, "laptop")
    site.workload("web", ended(), nodeSelector=ON_THE_LAPTOP, nodeName="laptop")
    assert names(with_laptops(site)) == ["Deployment shop/web: CrashLoopBackOff"]


def test_an_unpinned_workload_stuck_on_an_offline_optional_node_is_reported(site):
    site.workload("web", LOST)
    as_stateful_set(site, "2")
    delete(site.item("Pod"))
    assert only_cause(with_laptops(site)).message == (
        "0 of 1 ready; it waits for pod web-0 to terminate on Node laptop, which is offline"
    )


def test_a_daemon_set_is_still_checked_on_the_other_nodes(site):
    daemon_set(site, {"east": ended(), "laptop": LOST})
    assert names(with_laptops(site)) == ["DaemonSet shop/agent: CrashLoopBackOff"]


def test_an_offline_optional_node_does_not_hide_a_missing_pod_on_another_node(site):
    daemon_set(site, {"laptop": LOST}, status={"numberMisscheduled": 1})
    assert names(with_laptops(site)) == ["DaemonSet shop/agent: Unavailable"]


def test_a_pod_terminating_on_an_offline_node_is_reported_as_blocking_the_rollout(site):
    status = {"desiredNumberScheduled": 1, "updatedNumberScheduled": 0, "numberMisscheduled": 1}
    daemon_set(site, {"east": READY, "laptop": LOST}, status=status)
    delete(site.item("Pod"))
    assert only_cause(with_laptops(site)).message == (
        "1 of 1 ready; its rollout is blocked, with 1 pod still outdated: "
        "the pods for laptop (not Ready) use up its maxUnavailable of 1"
    )


@pytest.mark.parametrize(("revision", "blocked"), [("1", True), ("2", False)])
def test_a_stateful_set_rollout_blocked_by_an_offline_node_is_reported(site, revision, blocked):
    failures.volume(site, "laptop")
    site.workload("web", READY, NO_NODE)
    _, last = as_stateful_set(site, revision, "2")
    last["spec"] = {**last["spec"], **failures.mounts()}
    assert names(with_laptops(site)) == ["StatefulSet shop/web: RolloutBlocked"] * blocked


def test_accepting_a_not_ready_node_does_not_accept_the_rollout_that_it_blocks():
    site = Site("shop")
    agents_and_a_laptop(site, 0)
    accepted = SimpleNamespace(
        object="Node laptop", finding="NotReady", reason="it travels", expires=date.max
    )
    judged = health.evaluate_scenario(taken(site), "workloads", [accepted], date.min)
    assert [finding.reason for finding in judged.open] == ["RolloutBlocked"]


def test_a_pvc_and_namespace_that_wait_for_a_pod_on_an_offline_node_are_not_reported(site):
    failures.claim(site, "Bound")
    site.add("Pod", "web", LOST, spec={"containers": [{"name": "app"}], **failures.mounts()})
    delete(site.item("Pod"))
    for kind in ("PersistentVolumeClaim", "Namespace"):
        site.item(kind)["metadata"]["deletionTimestamp"] = ago(3000)
    assert names(with_laptops(site)) == []
