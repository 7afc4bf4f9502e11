"""The probes get from a real API server what the lab's pins and the tests' own settings promise."""

from clusterspec.probes import kubernetes
from clusterspec.probes.vantage import LocalVantage
from clusterspec.provisioning.lab.artifacts import pins


def test_the_server_is_the_labs_kubernetes(apiserver):
    assert apiserver.request("GET", "/version")["gitVersion"] == pins.load().conda("kubernetes").version


def test_the_identity_of_a_cluster_is_read_with_one_request(apiserver):
    before = len(apiserver.audited())
    found = kubernetes.identity(kubernetes.Api(apiserver.kubeconfig, LocalVantage("workstation")))
    asked = [(event["verb"], event["requestURI"]) for event in apiserver.audited()[before:]]
    assert asked == [("get", "/api/v1/namespaces/kube-system")]
    assert found == apiserver.request("GET", "/api/v1/namespaces/kube-system")["metadata"]["uid"]
