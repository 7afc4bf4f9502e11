"""Tests that start programs; the related unit tests are in tests/unit/probes/network/test_cilium.py."""

from types import SimpleNamespace

from clusterspec.probes.network import cilium_mesh
from clusterspec.probes.network.cilium_mesh import Responder
from tests.unit.probes.listings import named


def test_a_responder_that_refuses_connections_is_unreachable(here, web):
    web.replies["/hello"] = (200, b"")
    listening, closed = Responder("a", "127.0.0.1", of_pods=False), Responder("b", "127.0.0.2", of_pods=False)
    busybox = SimpleNamespace(name="here", run=lambda argv, **more: here.run(["busybox", *argv], **more))
    found = cilium_mesh.find_unreachable_responders(busybox, [listening, closed], web.port)
    assert list(found) == [closed]
    assert "refused" in found[closed]


def test_a_node_without_a_health_endpoint_is_reported(here):
    assert named(cilium_mesh.check_node_mesh([], ["a"], lambda _: here)) == ["Node a: NoHealthEndpoint"]
