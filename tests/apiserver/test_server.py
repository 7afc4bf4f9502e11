"""The probes get from a real API server what the lab's pins and the tests' own settings promise."""

import pytest

from clusterspec.lab.artifacts import pins
from clusterspec.probes import kubernetes
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from tests.apiserver.objects import READY, Namespace, define, k3s_node, let_read


def test_api_server_has_the_same_kubernetes_version_as_the_lab(empty_apiserver):
    assert empty_apiserver.request("GET", "/version")["gitVersion"] == pins.load().conda("kubernetes").version


def test_the_identity_of_a_cluster_is_read_with_one_request(empty_apiserver):
    with empty_apiserver.audited() as events:
        found = kubernetes.identity(kubernetes.Api(empty_apiserver.kubeconfig, LocalVantage("workstation")))
    asked = [(event["verb"], event["requestURI"]) for event in events]
    assert asked == [("get", "/api/v1/namespaces/kube-system")]
    assert found == empty_apiserver.request("GET", "/api/v1/namespaces/kube-system")["metadata"]["uid"]


def test_emptied_server_keeps_no_objects_or_permissions(empty_apiserver):
    server = empty_apiserver
    alice = kubernetes.Api(server.kubeconfig_of("alice"), LocalVantage("here"))
    for _ in range(2):
        # A name that is taken would be refused, and so would an object in a namespace that is being removed.
        let_read(server, "alice", ["nodes"])
        k3s_node(server)
        define(server, "example.org", "v1", "Widget")
        shop = Namespace(server, "shop")
        shop.workload("web", READY)
        widget = {"apiVersion": "example.org/v1", "kind": "Widget", "metadata": {"name": "one"}}
        shop.create("widgets", widget, group="/apis/example.org/v1")
        server.request("DELETE", "/api/v1/namespaces/shop")
        assert len(alice.list("the nodes", "/api/v1/nodes")) == 1
        server.empty()
        assert server.request("GET", "/api/v1/pods")["items"] == []
        with pytest.raises(CannotObserve, match="forbidden"):
            alice.list("the nodes", "/api/v1/nodes")
