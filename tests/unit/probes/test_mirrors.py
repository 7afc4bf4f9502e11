"""The registry mirrors of nodes, and the images of a registry cache."""

import pytest

from clusterspec.probes.nodes import mirrors
from clusterspec.probes.nodes.mirrors import Mirror
from clusterspec.probes.outcomes import Malformed, Refused
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.workloads import registry
from tests.recorded import answers
from tests.unit.probes.servers import WebServer

HERE = LocalVantage("here")
TALOS = """
[host."https://registry.example/v2/quay-proxy"]
capabilities = ["pull", "resolve"]
override_path = true
[host."https://quay.io"]
capabilities = ["pull", "resolve"]
"""
DEBIAN = """
server = "https://images.example"
ca = "/etc/upstream.pem"
[host."https://registry.example/docker-hub-proxy"]
capabilities = ["pull", "resolve"]
"""


def test_mirror_endpoints_are_listed_in_the_order_that_containerd_tries_them() -> None:
    assert mirrors.parse("quay.io", TALOS) == Mirror(
        "quay.io", ("https://registry.example/v2/quay-proxy", "https://quay.io", "https://quay.io")
    )
    assert mirrors.parse("docker.io", DEBIAN).hosts == ("registry.example", "images.example")


def test_invalid_toml_is_an_error() -> None:
    with pytest.raises(ValueError, match="line"):
        mirrors.parse("quay.io", "server = \n")


def test_repositories_are_listed_from_the_catalogue_of_a_distribution_registry(web: WebServer) -> None:
    web.replies["/docker-hub-proxy/v2/_catalog?n=1000"] = (200, {"repositories": ["library/one", "two"]})
    assert registry.list_repositories(HERE, f"{web.url}/docker-hub-proxy") == frozenset(
        {"library/one", "two"}
    )


@pytest.mark.parametrize("endpoint", ["/v2/quay-proxy", "/quay-proxy"])
def test_all_pages_of_repositories_in_a_harbor_project_are_listed(web: WebServer, endpoint: str) -> None:
    recorded = answers("harbor")
    web.replies = {path: (each.status, each.json) for path, each in recorded.items()}
    first = [{"name": f"quay-proxy/image-{number}"} for number in range(100)]
    web.replies["/api/v2.0/projects/quay-proxy/repositories?page=1&page_size=100"] = (200, first)
    found = registry.list_repositories(HERE, f"{web.url}{endpoint}")
    assert isinstance(found, frozenset)
    assert (len(found), "prometheus/busybox" in found) == (101, True)


@pytest.mark.parametrize("reply", [{"repositories": 3}, {}, [], "no JSON"])
def test_a_malformed_catalogue_is_returned_as_malformed(web: WebServer, reply: object) -> None:
    web.replies["/v2/_catalog?n=1000"] = (200, reply)
    assert isinstance(registry.list_repositories(HERE, web.url), Malformed)


def test_an_unavailable_registry_is_distinguished_from_an_empty_one(web: WebServer) -> None:
    web.replies["/v2/_catalog?n=1000"] = (503, "no available server")
    assert isinstance(registry.list_repositories(HERE, web.url), Malformed)
    web.replies["/v2/_catalog?n=1000"] = (200, {"repositories": []})
    assert registry.list_repositories(HERE, web.url) == frozenset()
    assert registry.list_repositories(HERE, "http://127.0.0.1:9") == Refused()
