"""A budget that an operator lifts for a drain counts where the operator could not."""

import pytest

from tests.apiserver.objects import READY, crashing
from tests.apiserver.site import Site
from tests.unit.check.health.backups import objects
from tests.unit.check.health.nodes.test_next_node import budget, unsafe
from tests.unit.check.health.objects import node

LONGHORN = objects.VERSIONS["longhorn"]
THEN = "2026-01-01T00:00:00Z"
HEALTHY, FAILED, UNUSED = {"healthyAt": THEN}, {"healthyAt": THEN, "failedAt": THEN}, {}


@pytest.fixture
def site():
    site = Site("shop")
    for name in "ab":
        node(site, name)
    return site


def blocking(site, **expectations):
    lines = unsafe(site, ("evictions",), **expectations)
    return [line.split("/")[1].split(":")[0] for line in lines if line.endswith("BlocksEviction")]


def longhorn(site, replicas, policy=None, state="attached"):
    for name in "ab":
        labels = {"longhorn.io/component": "instance-manager", "longhorn.io/node": name}
        budget(site, f"instance-manager-{name}", selector={"matchLabels": labels})
    spec = {"numberOfReplicas": len(replicas) or 1}
    site.add("Volume", "pv-data", {"state": state, "robustness": "healthy"}, apiVersion=LONGHORN, spec=spec)
    for name, times in replicas.items():
        spec = {"volumeName": "pv-data", "nodeID": name, "healthyAt": "", "failedAt": "", **times}
        site.add("Replica", f"data-{name}", apiVersion=LONGHORN, spec=spec)
    if policy:
        site.add("Setting", "node-drain-policy", apiVersion=LONGHORN, value=policy)


@pytest.mark.parametrize(
    ("replicas", "policy", "state", "nodes"),
    [
        ({"a": HEALTHY, "b": HEALTHY}, None, "attached", ""),
        ({"b": HEALTHY}, None, "attached", "b"),
        ({"b": HEALTHY}, None, "detached", "b"),
        ({"a": HEALTHY, "b": FAILED}, None, "detached", "a"),
        ({"a": UNUSED}, None, "detached", ""),
        ({}, None, "attached", "a"),
        ({"b": HEALTHY}, "always-allow", "attached", ""),
        ({"b": HEALTHY}, "allow-if-replica-is-stopped", "detached", ""),
        ({"b": HEALTHY}, "allow-if-replica-is-stopped", "attached", "b"),
        ({"b": HEALTHY}, "block-for-eviction-if-contains-last-replica", "attached", ""),
        ({"b": HEALTHY}, "block-for-eviction", "attached", ""),
        ({"a": HEALTHY, "b": HEALTHY}, "block-for-eviction", "attached", "ab"),
    ],
)
def test_longhorn_pdbs_block_a_drain_according_to_the_drain_policy(site, replicas, policy, state, nodes):
    longhorn(site, replicas, policy, state)
    assert blocking(site) == [f"instance-manager-{name}" for name in nodes]
    assert blocking(site, before_drain=False) == []


@pytest.mark.parametrize(("kind", "nodes"), [("DaemonSet", "a"), ("StatefulSet", "")])
def test_a_longhorn_volume_used_by_a_daemon_set_blocks_the_drain(site, kind, nodes):
    longhorn(site, {"a": HEALTHY, "b": HEALTHY})
    objects.claim(site)
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    above = {"ownerReferences": [{"apiVersion": "apps/v1", "kind": kind, "name": "agent"}]}
    site.add("Pod", "agent-1", READY, above, spec={"nodeName": "a", "containers": [], "volumes": volumes})
    assert blocking(site) == [f"instance-manager-{name}" for name in nodes]


@pytest.mark.parametrize(
    ("replica_on", "is_local", "ready", "operator", "count"),
    [
        ("b", True, 2, READY, 0),
        ("a", False, 2, READY, 0),
        ("a", True, 2, READY, 1),
        ("b", False, 1, READY, 1),
        ("b", False, 2, crashing(), 1),
    ],
)
def test_a_primary_pdb_blocks_the_drain_unless_a_switchover_is_possible(
    site, replica_on, is_local, ready, operator, count
):
    database(site, replica_on, ready, operator, is_local=is_local)
    assert blocking(site) == ["db-primary"] * count


@pytest.mark.parametrize(("value", "count"), [("disabled", 1), ("enabled", 0)])
def test_a_primary_pdb_blocks_the_drain_if_reconciliation_is_disabled(site, value, count):
    database(site)
    site.item("Cluster")["metadata"]["annotations"] = {"cnpg.io/reconciliationLoop": value}
    assert blocking(site) == ["db-primary"] * count


def test_a_primary_pdb_blocks_the_drain_if_the_operator_is_scaled_to_zero(site):
    database(site)
    operator = site.item("Pod")
    site.items.remove(operator)
    pod = {"metadata": {"labels": operator["metadata"]["labels"]}, "spec": operator["spec"]}
    site.add("Deployment", "operator", spec={"replicas": 0, "template": pod})
    assert blocking(site) == ["db-primary"]


def database(site, replica_on="b", ready=2, operator=READY, *, is_local=False):
    site.add(
        "Cluster", "db", {"readyInstances": ready}, apiVersion=objects.VERSIONS["cnpg"], spec={"instances": 2}
    )
    objects.claim(site, node="a" if is_local and replica_on == "a" else "")
    owned = {"ownerReferences": [{"apiVersion": objects.VERSIONS["cnpg"], "kind": "Cluster", "name": "db"}]}
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    for role, place in (("primary", "a"), ("replica", replica_on)):
        spec = {"nodeName": place, "containers": [{"name": "db"}], "volumes": volumes * (role == "replica")}
        site.add("Pod", role, READY, {**owned, "labels": {"cnpg.io/instanceRole": role}}, spec=spec)
    named = {"labels": {"app.kubernetes.io/name": "cloudnative-pg"}}
    site.add("Pod", "operator", operator, named, spec={"nodeName": "b", "containers": [{"name": "app"}]})
    budget(site, "db-primary", metadata=owned, selector={"matchLabels": {"cnpg.io/instanceRole": "primary"}})
