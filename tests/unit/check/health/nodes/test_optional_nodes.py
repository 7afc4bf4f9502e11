"""Which nodes may be away, and which are."""

from datetime import UTC, datetime

import pytest

from clusterspec.check.health import Ref, Snapshot
from clusterspec.check.health.nodes.optional_nodes import is_offline_optional_node, is_optional_node
from clusterspec.check.health.operators import conditions
from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.core.kube.node_selectors import validate


def cluster(selector, ready="Unknown", complete=("Node",)):
    node = {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": "laptop-1", "labels": {"example.org/roaming": "true"}},
        "spec": {"taints": [{"key": "mobile", "effect": "NoSchedule"}]},
        "status": {"conditions": [{"type": "Ready", "status": ready}]},
    }
    snapshot = Snapshot([node], datetime.now(UTC), dict.fromkeys(complete, "*"))
    return snapshot.with_expectations(Expectations(optional_nodes=(validate(selector),)))


@pytest.mark.parametrize(
    ("selector", "optional"),
    [
        ("laptop-*", True),
        ("laptop", False),
        ("label:example.org/roaming", True),
        ("label:example.org/roaming=true", True),
        ("label:example.org/roaming=false", False),
        ("label:mobile", False),
        ("taint:mobile", True),
        ("taint:mobile=", True),
        ("taint:mobile=yes", False),
    ],
)
def test_a_node_is_optional_by_name_label_or_taint(selector, optional):
    assert is_optional_node(cluster(selector), "laptop-1") is optional
    assert is_offline_optional_node(cluster(selector), Ref("Node", "", "laptop-1")) is optional


def test_an_optional_node_that_is_ready_is_not_offline():
    assert not is_offline_optional_node(cluster("laptop-*", "True"), "laptop-1")


def test_a_missing_optional_node_is_offline_only_if_the_node_list_is_complete():
    assert is_offline_optional_node(cluster("laptop-*"), "laptop-2")
    assert not is_offline_optional_node(cluster("laptop-*", complete=()), "laptop-2")


def test_an_empty_node_name_is_not_an_optional_node():
    assert not is_optional_node(cluster("*"), "")


@pytest.mark.parametrize("selector", ["", "labels:a", "label:", "taint:a=b:NoSchedule", "a=b", "Laptop 1"])
def test_a_selector_that_can_match_nothing_is_refused(selector):
    with pytest.raises(ValueError, match="is not a name such as"):
        validate(selector)


@pytest.mark.parametrize(
    ("ready", "role", "mentioned"),
    [("Unknown", "worker", True), ("False", "worker", False), ("Unknown", "control-plane", False)],
)
def test_only_the_advice_for_an_unreachable_worker_mentions_optional_nodes(ready, role, mentioned):
    node = {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": "laptop", "labels": {f"node-role.kubernetes.io/{role}": ""}},
        "status": {"conditions": [{"type": "Ready", "status": ready}]},
    }
    (finding,) = conditions.analyze(Snapshot([node], datetime.now(UTC), {}))
    assert ("optional_nodes" in finding.remediation) is mentioned
