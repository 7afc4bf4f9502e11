"""Start echo pods ("greeters"): test pods that respond to HTTP requests with their own identity.

The response, a `Greeting`, holds the pod's namespace, name and node, so a step can tell which pod it reached.
"""

from collections.abc import Collection, Mapping
from dataclasses import dataclass

import pytest
from pytest_bdd import given, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import TEST_POD_NOT_READY
from clusterspec.journeys.wiring import Scratch, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api, Pod
from clusterspec.probes.network.greeting import Greeting
from clusterspec.probes.workloads.workload_images import image_of
from clusterspec.target.inventory import Inventory


@dataclass(frozen=True, slots=True)
class EchoPods:
    """Running test pods, keyed by node name, behind one Service."""

    namespace: str
    service: str
    pods: Mapping[str, Pod]

    def greetings(self) -> frozenset[Greeting]:
        """Return the expected responses of all pods."""
        return frozenset(self.greeting(node) for node in self.pods)

    def greeting(self, node: str) -> Greeting:
        """Return the expected response of the pod on a node."""
        return Greeting(self.namespace, self.pods[node].name, node)


@pytest.fixture
def pod_image(api: Api, inventory: Inventory) -> str:
    """The image for test pods. It is the probe DaemonSet's image, which has BusyBox and is already on every node."""
    return image_of(api, inventory.probe.namespace, inventory.probe.daemonset)


class StartEchoPods:
    """Starts test pods and waits until they are ready."""

    def __init__(self, scratch: Scratch, api: Api, image: str, eventually: Wait) -> None:
        self._scratch, self._api, self._image, self._eventually = scratch, api, image, eventually

    def __call__(self, nodes: Collection[str], name: str = "greeter") -> EchoPods:
        """Start a test pod on each of these nodes, and a Service of the same name in front of them."""
        self._scratch.apply("greeters.yaml", name=name, nodes=sorted(nodes), image=self._image, sysctls={})
        with blaming(TEST_POD_NOT_READY, Ref("Namespace", "", self._scratch.namespace)):
            ready_pods = self._eventually(
                lambda: kubernetes.pods(self._api, self._scratch.namespace, f"app={name}"),
                lambda pods: {pod.node for pod in pods if pod.ready} == set(nodes),
                expected=f"a test pod is ready on {', '.join(sorted(nodes))}",
                timeouts="pod_ready",
            )
        return EchoPods(self._scratch.namespace, name, {pod.node: pod for pod in ready_pods})


@pytest.fixture
def start_greeters(scratch: Scratch, api: Api, pod_image: str, eventually: Wait) -> StartEchoPods:
    """Start test pods in the scenario's namespace."""
    return StartEchoPods(scratch, api, pod_image, eventually)


@given("an echo pod runs on every node of the inventory", target_fixture="greeters")
@when("an echo pod is started on every node of the inventory", target_fixture="greeters")
def greeters_everywhere(start_greeters: StartEchoPods, inventory: Inventory) -> EchoPods:
    return start_greeters([node.name for node in inventory.nodes])
