"""The scenarios of the profile next-node report what a drain would break, and nothing else."""

from datetime import UTC, datetime

import pytest

from clusterspec import health
from clusterspec.health.nodes.next_node import ANALYZERS
from clusterspec.nightly.profiles import list_covered_profiles
from tests.apiserver.objects import READY, crashing
from tests.apiserver.site import Site, said
from tests.unit.health.backups import objects
from tests.unit.health.examples.nodes import next_node as examples
from tests.unit.health.objects import asks, expecting, node, placed


@pytest.fixture
def site():
    site = Site("shop")
    node(site, "a")
    node(site, "b")
    site.add("ConfigMap", "other", data={})
    return site


def unsafe(site, checks=ANALYZERS, **expectations):
    snapshot = expecting(site, **{"before_drain": True, **expectations})
    today = datetime.now(UTC).date()
    found = (
        finding for check in checks for finding in health.evaluate_scenario(snapshot, check, (), today).open
    )
    return [f"{finding.object}: {finding.reason}" for finding in found]


def budget(site, name="web", healthy=1, wanted=1, pods=1, metadata=None, **spec):
    status = {
        "expectedPods": pods,
        "desiredHealthy": wanted,
        "currentHealthy": healthy,
        "disruptionsAllowed": 0,
    }
    spec = {"selector": {"matchLabels": {"app": "web"}}, **spec}
    site.add("PodDisruptionBudget", name, status, metadata, apiVersion="policy/v1", spec=spec)


def test_a_cluster_that_is_red_for_something_else_is_safe(site):
    lacks_settings = {"envFrom": [{"configMapRef": {"name": "absent"}}]}
    placed(site, "a", "broken", pod=crashing(), app=lacks_settings)
    placed(site, "bb", "huddled")
    site.add("Widget", "other", said("Ready", "False", "Broken"), spec={})
    objects.claim(site)
    stuck = {"lastSyncStartTime": objects.ago(40 * objects.DAY)}
    objects.volsync(site, last=41 * objects.DAY, status=stuck)
    assert len(health.list_confirmed_findings(expecting(site))) >= 4
    assert unsafe(site) == []


def test_the_node_before_must_be_back(site):
    site.item("Node")["spec"]["unschedulable"] = True
    node(site, "c", ready="Unknown")
    assert unsafe(site) == ["Node b: Cordoned", "Node c: NotReady"]
    assert unsafe(site, optional_nodes=("c",)) == ["Node b: Cordoned"]


def test_a_running_pod_whose_settings_are_gone(site):
    placed(site, "a", app={"envFrom": [{"configMapRef": {"name": "absent"}}]})
    assert unsafe(site) == ["ConfigMap shop/absent: NotFound"]


def test_no_room_on_the_other_node(site):
    placed(site, "a", app=asks("3Gi"))
    placed(site, "b", "wiki", app=asks("3Gi"))
    assert unsafe(site) == ["Node a: NoSpareCapacity", "Node b: NoSpareCapacity"]


def test_an_exhausted_budget_counts_only_before_a_drain(site):
    placed(site, "abb")
    site.item("Pod")["status"] = examples.starting()
    budget(site, healthy=2, wanted=2, pods=3)
    assert len(unsafe(site)) == 1
    assert unsafe(site, before_drain=False) == []


@pytest.mark.parametrize(("policy", "count"), [("IfHealthyBudget", 1), ("AlwaysAllow", 0)])
def test_a_crashing_pod_stops_a_drain_by_its_budget(site, policy, count):
    placed(site, "a", pod=crashing())
    budget(site, healthy=0, unhealthyPodEvictionPolicy=policy)
    assert unsafe(site) == ["PodDisruptionBudget shop/web: BlocksEviction"] * count


@pytest.mark.parametrize(("instances", "count"), [(1, 2), (2, 0)])
def test_the_budget_of_a_primary_is_no_obstacle_if_it_can_switch_over(site, instances, count):
    objects.of_tool(site, "cnpg", "Cluster", "db", {"instances": instances})
    owner = {"apiVersion": objects.VERSIONS["cnpg"], "kind": "Cluster", "name": "db"}
    primary = {"cnpg.io/instanceRole": "primary"}
    site.add(
        "Pod", "db-1", READY, {"labels": primary}, spec={"nodeName": "a", "containers": [{"name": "db"}]}
    )
    budget(site, "db-primary", metadata={"ownerReferences": [owner]}, selector={"matchLabels": primary})
    assert (
        unsafe(site, ("evictions", "budgets"))
        == ["PodDisruptionBudget shop/db-primary: BlocksEviction"] * count
    )


@pytest.mark.parametrize(("nodes", "count"), [("aa", 1), ("ab", 0)])
def test_a_webhook_in_its_own_way_is_safe_on_two_nodes(site, nodes, count):
    placed(site, nodes, "policy")
    site.service("policy")
    examples.webhook(site, "policy")
    assert unsafe(site) == ["ValidatingWebhookConfiguration policy: WebhookBlocksItself"] * count


@pytest.mark.parametrize(
    ("control_planes", "workers", "expected"),
    [
        ([34], [31], []),
        ([34], [30], ["n1"]),
        ([34, 32], [32], ["n1"]),
        ([34, 33], [34], ["n2"]),
        ([], [34, 33], []),
        ([], [34, 30], ["n1"]),
    ],
)
def test_version_skew(control_planes, workers, expected):
    site = Site("shop")
    examples.versions(site, control_planes, workers)
    assert unsafe(site) == [f"Node {name}: VersionSkew" for name in expected]


def test_the_pods_of_the_api_servers_go_before_the_kubelets_of_their_nodes():
    site = Site("kube-system")
    examples.versions(site, [33], [34])
    container = {"name": "kube-apiserver", "image": "registry.example.org/kube-apiserver:v1.34.1"}
    site.add("Pod", "kube-apiserver-n0", READY, spec={"containers": [container]})
    assert unsafe(site) == []


def test_a_night_of_this_profile_says_nothing_of_the_others():
    assert list_covered_profiles("next-node") == ("next-node",)
    assert list_covered_profiles("all") == ("smoke", "readonly", "conformance", "all")
