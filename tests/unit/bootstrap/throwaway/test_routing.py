"""Which of several ingress controllers receives the requests for a host."""

from pathlib import Path

import pytest

from clusterspec.bootstrap.throwaway.cluster import routing
from tests.unit.bootstrap.throwaway.scripted import Cluster, build


@pytest.mark.parametrize(
    ("key", "addresses"), [("ip", ["192.0.2.1", "192.0.2.2"]), ("hostname", ["a.example", "b.example"])]
)
@pytest.mark.parametrize("serving", [0, 1])
def test_host_goes_to_the_service_whose_address_its_ingress_reports(key, addresses, serving):
    balancers = [{"ingress": [{key: address}]} for address in addresses]
    spec = {"selector": {"app": "traefik"}, "ports": [{"port": 80}, {"port": 443}]}
    services = [
        build("Service", f"traefik/traefik-{number}", spec=spec, loadBalancer=balancer)
        for number, balancer in enumerate(balancers)
    ]
    rules = {"rules": [{"host": "wiki.example"}]}
    ingress = build("Ingress", "shop/wiki", spec=rules, loadBalancer=balancers[serving])
    cluster = Cluster(lambda _: {"services": services, "ingresses": [ingress]})
    vantage = routing.IngressVantage("here", Path(), None, frozenset())
    assert vantage._choose_service(cluster, "wiki.example") is services[serving]
