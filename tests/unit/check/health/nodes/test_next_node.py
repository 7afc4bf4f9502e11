"""The scenarios of the profile next-node report what a drain would break, and nothing else."""

from datetime import UTC, datetime

import pytest

from clusterspec.check import health
from clusterspec.check.health.nodes.next_node import ANALYZERS
from clusterspec.nightly.profiles import list_covered_profiles
from tests.apiserver.objects import READY, crashing
from tests.apiserver.site import Site, said
from tests.unit.check.health.backups import objects
from tests.unit.check.health.examples.nodes import next_node as examples
from tests.unit.check.health.objects import asks, expecting, node, placed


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


def test_unrelated_problems_do_not_make_a_drain_unsafe(site):
    lacks_settings = {"envFrom": [{"configMapRef": {"name": "absent"}}]}
    placed(site, "a", "broken", pod=crashing(), app=lacks_settings)
    placed(site, "bb", "huddled")
    site.add("Widget", "other", said("Ready", "False", "Broken"), spec={})
    objects.claim(site)
    stuck = {"lastSyncStartTime": objects.ago(40 * objects.DAY)}
    objects.volsync(site, last=41 * objects.DAY, status=stuck)
    assert len(health.list_confirmed_findings(expecting(site))) >= 4
    assert unsafe(site) == []


def test_a_cordoned_or_not_ready_node_makes_a_drain_unsafe(site):
    site.item("Node")["spec"]["unschedulable"] = True
    node(site, "c", ready="Unknown")
    assert unsafe(site) == ["Node b: Cordoned", "Node c: NotReady"]
    assert unsafe(site, optional_nodes=("c",)) == ["Node b: Cordoned"]


def test_a_running_pod_whose_config_map_is_missing_makes_a_drain_unsafe(site):
    placed(site, "a", app={"envFrom": [{"configMapRef": {"name": "absent"}}]})
    assert unsafe(site) == ["ConfigMap shop/absent: NotFound"]


def test_lack_of_spare_capacity_makes_a_drain_unsafe(site):
    placed(site, "a", app=asks("3Gi"))
    placed(site, "b", "wiki", app=asks("3Gi"))
    assert unsafe(site) == ["Node a: NoSpareCapacity", "Node b: NoSpareCapacity"]


def test_an_exhausted_pdb_is_reported_only_before_a_drain(site):
    placed(site, "abb")
    site.item("Pod")["status"] = examples.starting()
    budget(site, healthy=2, wanted=2, pods=3)
    assert len(unsafe(site)) == 1
    assert unsafe(site, before_drain=False) == []


@pytest.mark.parametrize(("policy", "count"), [("IfHealthyBudget", 1), ("AlwaysAllow", 0)])
def test_a_pdb_with_a_crashing_pod_blocks_a_drain_unless_eviction_is_always_allowed(site, policy, count):
    placed(site, "a", pod=crashing())
    budget(site, healthy=0, unhealthyPodEvictionPolicy=policy)
    assert unsafe(site) == ["PodDisruptionBudget shop/web: BlocksEviction"] * count


@pytest.mark.parametrize(("instances", "count"), [(1, 2), (2, 0)])
def test_a_primary_pdb_does_not_block_if_a_second_instance_exists(site, instances, count):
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
def test_a_self_blocking_webhook_is_safe_if_it_runs_on_two_nodes(site, nodes, count):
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
def test_unsupported_version_skew_makes_a_drain_unsafe(control_planes, workers, expected):
    site = Site("shop")
    examples.versions(site, control_planes, workers)
    assert unsafe(site) == [f"Node {name}: VersionSkew" for name in expected]


def test_the_api_server_version_is_taken_from_its_pod_before_the_kubelet():
    site = Site("kube-system")
    examples.versions(site, [33], [34])
    container = {"name": "kube-apiserver", "image": "registry.example.org/kube-apiserver:v1.34.1"}
    site.add("Pod", "kube-apiserver-n0", READY, spec={"containers": [container]})
    assert unsafe(site) == []


def test_the_next_node_profile_covers_no_other_profile():
    assert list_covered_profiles("next-node") == ("next-node",)
    assert list_covered_profiles("all") == ("smoke", "readonly", "conformance", "all")
