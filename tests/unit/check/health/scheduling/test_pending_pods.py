"""A pod without a node is put down to what rules out the nodes that are open."""

import pytest

from tests.apiserver import failures
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago, ended, said
from tests.unit.check.health.examples.scheduling.pending_pods import no_pod_is_looked_at, pending
from tests.unit.check.health.verdicts import names, only_cause

MONTH = 30 * 86400
GPU = {"key": "dedicated", "value": "gpu", "effect": "NoSchedule"}


def node(site, name, *taints, cordoned=None):
    """cordoned: seconds ago."""
    if cordoned:
        cordon = {
            "key": "node.kubernetes.io/unschedulable",
            "effect": "NoSchedule",
            "timeAdded": ago(cordoned),
        }
        taints = (*taints, cordon)
    failures.node(site, name, unschedulable=bool(cordoned), taints=list(taints))
    site.item("Node")["status"]["allocatable"] = {"memory": "8Gi"}
    if name == "control":
        site.item("Node")["metadata"]["labels"]["node-role.kubernetes.io/control-plane"] = ""


def waits(site, reason, **more):
    message = (
        f"0/2 nodes are available: 1 node(s) were unschedulable{reason and ', '}{reason}. "
        "no new claims to deallocate, preemption: 0/2 nodes are available: 1 No preemption victims found."
    )
    site.workload("web", pending(message), **more)
    return site


@pytest.mark.parametrize(
    ("reason", "taints", "advice"),
    [
        ("1 Insufficient memory", (), "Lower its requests"),
        ("1 node(s) didn't match pod anti-affinity rules", (), "Lower its replicas"),
        ("1 node(s) didn't have free ports for the requested pod ports", (), "host port"),
        ("1 node(s) exceed max volume count", (), "describe pod/web-0"),
    ],
)
def test_a_permanently_cordoned_control_plane_node_is_not_blamed(reason, taints, advice):
    site = Site("shop")
    node(site, "control", cordoned=MONTH)
    node(site, "worker", *taints)
    cause = only_cause(waits(site, reason))
    assert (
        str(cause) == f"Deployment shop/web: Unschedulable: 0 of 1 ready; no node can run pod web-0: {reason}"
    )
    assert advice in cause.remediation


@pytest.mark.parametrize(
    ("cordoned", "taints", "blamed"),
    [(MONTH, (), False), (630, (), True), (60, (), False), (MONTH, (GPU,), True)],
)
def test_a_cordon_is_blamed_only_if_it_just_preceded_the_pod_or_no_other_node_fits(cordoned, taints, blamed):
    site = Site("shop")
    node(site, "east", cordoned=cordoned)
    node(site, "west", *taints)
    cause = only_cause(waits(site, "1 Insufficient memory"))
    assert str(cause.object) == ("Node east" if blamed else "Deployment shop/web")
    assert ("`kubectl uncordon east`" in cause.remediation) == blamed


def test_a_sole_cordoned_control_plane_node_is_blamed_without_advice_to_uncordon():
    site = Site("shop")
    node(site, "control", cordoned=MONTH)
    cause = only_cause(waits(site, ""))
    assert (str(cause.object), cause.reason) == ("Node control", "Cordoned")
    assert "uncordon" not in cause.remediation


def test_tolerating_the_control_plane_taint_is_not_advised():
    site = Site("shop")
    site.workload(
        "web", pending("1 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }.")
    )
    assert only_cause(site).remediation == "`kubectl -n shop describe pod/web-0`"


def labelled(site, name, labels, *taints, **spec):
    failures.node(site, name, taints=list(taints), **spec)
    site.item("Node")["metadata"]["labels"].update(labels)
    site.item("Node")["status"]["allocatable"] = {"memory": "8Gi"}


def taint(key, value=""):
    return {"key": key, "value": value, "effect": "NoSchedule"}


def affinity(operator, *names):
    term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": operator, "values": [*names]}]}
    return {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}}


WORDINGS = [
    "1 node(s) had untolerated taint(s), 1 node(s) didn't match Pod's node affinity/selector",
    "1 node(s) had untolerated taint {dedicated: gpu}",
    "1 node(s) had taints that the pod didn't tolerate, 2 Insufficient cpu",
    "queue default: no feasible host",
]
ROLES = [
    {"node-role.kubernetes.io/control-plane": ""},
    {"node-role.kubernetes.io/master": "true"},
    {"node-role.kubernetes.io/controlplane": "true"},
    {"node-role.kubernetes.io/etcd": "true"},
    {"kubernetes.io/role": "master"},
    {"node.k0sproject.io/role": "control-plane"},
    {"node.kubernetes.io/microk8s-controlplane": "microk8s-controlplane"},
    {"role": "master"},
]


@pytest.mark.parametrize("wording", WORDINGS)
@pytest.mark.parametrize(
    ("labels", "words", "advice"),
    [
        ({}, "its nodeSelector is disk=nvme; no node has the label disk=nvme", "Correct its nodeSelector"),
        ({"disk": "nvme"}, "east has the untolerated taint dedicated=gpu:NoSchedule", "tolerate"),
    ],
)
def test_a_taint_is_blamed_only_on_a_node_that_matches_the_node_selector(wording, labels, words, advice):
    site = Site("shop")
    labelled(site, "east", labels, GPU)
    labelled(site, "west", {})
    site.workload("web", pending(f"0/2 nodes are available: {wording}."), nodeSelector={"disk": "nvme"})
    cause = only_cause(site)
    assert f"web-0: {words}" in cause.message
    assert advice in cause.remediation


def test_a_taint_is_blamed_if_only_that_node_has_the_requested_resource():
    site = Site("shop")
    node(site, "west")
    node(site, "east", GPU)
    site.item("Node")["status"]["allocatable"]["example.org/gpu"] = "1"
    message = "1 Insufficient example.org/gpu, 1 node(s) had untolerated taint(s)."
    site.workload("web", pending(message), app={"resources": {"requests": {"example.org/gpu": "1"}}})
    assert "tolerate" in only_cause(site).remediation


def test_a_taint_is_not_blamed_on_a_node_that_is_too_small():
    site = Site("shop")
    node(site, "east", GPU)
    site.workload("web", pending(WORDINGS[1]), app={"resources": {"requests": {"memory": "64Gi"}}})
    cause = only_cause(site)
    assert "it requests more memory than there is on east" in cause.message
    assert cause.remediation.startswith("Lower its requests")


@pytest.mark.parametrize("role", ROLES, ids=str)
@pytest.mark.parametrize("closed_by", ["cordon", "taint"])
@pytest.mark.parametrize(
    ("taints", "pod", "words"),
    [
        ((GPU,), {}, "worker has the untolerated taint dedicated=gpu"),
        ((), {"affinity": affinity("NotIn", "worker")}, "its node affinity is kubernetes.io/hostname NotIn"),
        ((), {"affinity": affinity("In", "boss")}, "its node affinity is kubernetes.io/hostname In (boss)"),
    ],
)
def test_worker_obstacles_are_reported_instead_of_an_unschedulable_control_plane(
    role, closed_by, taints, pod, words
):
    site = Site("shop")
    labelled(
        site, "boss", role, *[taint("own")] * (closed_by == "taint"), unschedulable=closed_by == "cordon"
    )
    labelled(site, "worker", {}, *taints)
    cause = only_cause(waits(site, "1 node(s) had untolerated taint(s)", **pod))
    assert f"web-0: {words}" in cause.message
    assert ("tolerate" in cause.remediation) == bool(taints)
    assert "own:" not in cause.message


@pytest.mark.parametrize(
    "closing",
    [
        taint("node-role.kubernetes.io/master"),
        taint("dedicated", "master"),
        taint("CriticalAddonsOnly", "true"),
        taint("node.cloudprovider.kubernetes.io/uninitialized", "true"),
        taint("ebs.csi.aws.com/agent-not-ready"),
    ],
    ids=lambda closing: closing["key"],
)
@pytest.mark.parametrize("has_nodes", [True, False])
def test_tolerating_a_role_or_node_state_taint_is_never_advised(closing, has_nodes):
    site = Site("shop")
    if has_nodes:
        labelled(site, "only", {}, closing)
    site.workload(
        "web", pending(f"1 node(s) had untolerated taint {{{closing['key']}: {closing['value']}}}.")
    )
    assert "tolerate" not in only_cause(site).remediation


def test_a_node_that_runs_an_api_server_is_treated_as_control_plane():
    site, system = Site("shop"), Site("kube-system")
    labelled(site, "only", {}, unschedulable=True)
    spec = {"nodeName": "only", "containers": [{"name": "app"}]}
    site.items.append(system.add("Pod", "api", READY, {"labels": {"component": "kube-apiserver"}}, spec=spec))
    assert "uncordon" not in only_cause(waits(site, "")).remediation


@pytest.mark.parametrize("closing", [{"unschedulable": True}, {"taints": [taint("own")]}])
def test_next_pod_advice_notes_that_a_control_plane_may_be_unschedulable_on_purpose(closing):
    site = Site("shop")
    failures.node(site, "boss", **closing)
    site.item("Node")["metadata"]["labels"]["kubernetes.io/role"] = "master"
    site.workload("web", READY)
    site.item("Pod")["spec"] = {**site.item("Pod")["spec"], "nodeName": "boss"}
    cause = only_cause(site)
    assert cause.reason == "NextPodUnschedulable"
    assert cause.remediation.startswith("A control-plane node may be unschedulable on purpose.")


@pytest.mark.parametrize(
    ("taints", "pod", "first"),
    [
        ((GPU,), {}, "west has the untolerated taint"),
        ((), {"affinity": affinity("NotIn", "west")}, "its node affinity"),
    ],
)
def test_a_cordon_of_unknown_age_is_mentioned_after_obstacles_on_schedulable_nodes(taints, pod, first):
    site = Site("shop")
    labelled(site, "east", {}, unschedulable=True)
    labelled(site, "west", {}, *taints)
    cause = only_cause(waits(site, "1 node(s) had untolerated taint(s)", **pod))
    assert f"web-0: {first}" in cause.message
    assert cause.message.endswith("; east is cordoned")


@pytest.mark.parametrize(
    ("labels", "taints", "pod"),
    [({}, (), {"affinity": affinity("In", "east")}), (ROLES[0], (taint(*ROLES[0]),), {})],
)
def test_a_cordon_of_unknown_age_is_the_cause_if_only_that_node_suits_the_pod(labels, taints, pod):
    site = Site("shop")
    labelled(site, "east", {}, unschedulable=True)
    labelled(site, "west", labels, *taints)
    assert names(waits(site, "1 node(s) had untolerated taint(s)", **pod)) == ["Node east: Cordoned"]


@pytest.mark.parametrize(
    ("wording", "pod", "advice"),
    [
        (WORDINGS[0], {"nodeSelector": {"disk": "nvme"}}, "Compare its nodeSelector"),
        (WORDINGS[1], {"nodeSelector": {"disk": "nvme"}}, "Compare its nodeSelector"),
        (WORDINGS[1], {}, "If the pod is meant for these nodes"),
        ("1 node(s) had untolerated taint(s)", {}, "`kubectl -n shop describe"),
    ],
)
def test_without_node_objects_a_taint_is_blamed_only_if_it_is_the_certain_obstacle(wording, pod, advice):
    site = Site("shop")
    site.workload("web", pending(wording), **pod)
    assert only_cause(site).remediation.startswith(advice)


def test_a_full_node_that_holds_the_volume_is_reported_as_a_capacity_problem():
    site = Site("shop")
    node(site, "east")
    node(site, "west")
    failures.volume(site, "east")
    message = "0/2 nodes are available: 1 Insufficient memory, 1 node(s) had volume node affinity conflict."
    site.workload(
        "web", pending(message), app={"resources": {"requests": {"memory": "6Gi"}}}, **failures.mounts()
    )
    cause = only_cause(site)
    assert (cause.reason, cause.remediation) == (
        "Unschedulable",
        "Lower its requests, or add node capacity.",
    )
    assert cause.message.endswith("is on east; container app requests memory 6Gi")


def test_a_scheduler_that_is_down_is_the_only_root_cause_of_pending_pods():
    site = Site("shop")
    no_pod_is_looked_at(site)
    assert names(site) == ["Lease kube-system/kube-scheduler: SchedulerDown"]


def test_a_crashing_scheduler_pod_is_the_root_cause():
    site, system = Site("shop"), Site("kube-system")
    no_pod_is_looked_at(site)
    labels = {"labels": {"component": "kube-scheduler"}}
    site.items.append(
        system.add("Pod", "kube-scheduler-a", ended(), labels, spec={"containers": [{"name": "app"}]})
    )
    assert names(site) == ["Pod kube-system/kube-scheduler-a: CrashLoopBackOff"]


def test_a_scheduler_that_has_placed_a_later_pod_is_not_down():
    site = Site("shop")
    no_pod_is_looked_at(site)
    conditions = READY["conditions"] + said("PodScheduled", "True")["conditions"]
    site.workload("later", {**READY, "conditions": conditions}, status={"readyReplicas": 1})
    site.item("Pod")["metadata"]["creationTimestamp"] = ago(100)
    assert names(site) == ["Deployment shop/web: NotScheduled", "Deployment shop/wiki: NotScheduled"]


@pytest.mark.parametrize(("memory", "queues"), [("6Gi", True), ("64Gi", False)])
def test_a_one_off_pod_waiting_for_capacity_is_reported_only_if_it_can_never_fit(memory, queues):
    site = Site("shop")
    node(site, "east")
    spec = {
        "restartPolicy": "Never",
        "containers": [{"name": "app", "resources": {"requests": {"memory": memory}}}],
    }
    site.add("Pod", "build", pending("0/1 nodes are available: 1 Insufficient memory.", 5), spec=spec)
    assert names(site) == ["Pod shop/build: Unschedulable"] * (not queues)
