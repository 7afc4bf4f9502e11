"""Tests that start programs; the related unit tests are in tests/unit/probes/test_small_looks.py."""

from clusterspec.probes.network import routes
from clusterspec.probes.network.routes import Hop
from clusterspec.probes.vantage import LocalVantage


def test_first_hops_are_read_from_the_local_routing_table() -> None:
    found = routes.get_first_hops(LocalVantage("here"), ["127.0.0.1", "127.0.0.2"])
    assert found == {"127.0.0.1": Hop("lo", None), "127.0.0.2": Hop("lo", None)}
