"""Shared steps for testing the registry pull-through cache with images that have never been pulled.

The inventory lists candidate images in `registry.unseen`. The test pod named "puller" makes a node pull one of
them.
"""

from dataclasses import dataclass
from pathlib import Path

import pytest
from pytest_bdd import given, parsers, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import IMAGE_NOT_PULLED
from clusterspec.journeys.shared import node_addresses
from clusterspec.journeys.wiring import GetNodeVantage, Scratch, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api, Event, Pod
from clusterspec.probes.nodes import mirrors
from clusterspec.probes.nodes.mirrors import Mirror
from clusterspec.probes.oidc.walk import host_of
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.workloads import registry, workload_images
from clusterspec.target.inventory import Acme, Inventory

PULL_POD_NAME = "puller"
PULLED, ALREADY_PRESENT = "Pulled", "already present on machine"
"""The reason of the kubelet's image Event, and the text in its message if the node already had the image."""


@dataclass(frozen=True, slots=True)
class Image:
    """A container image, identified by its full reference "REGISTRY/NAME:TAG"."""

    reference: str

    @property
    def registry(self) -> str:
        return self.reference.partition("/")[0]

    @property
    def name(self) -> str:
        """The name in that registry, without the tag."""
        return self.reference.partition("/")[2].partition(":")[0]

    def __str__(self) -> str:
        return self.reference


@dataclass(frozen=True, slots=True)
class RegistryCache:
    """A client for the registry cache, which is the first endpoint of each of a node's registry `mirrors`."""

    workstation: Vantage
    mirrors: tuple[Mirror, ...]
    roots: Path | None

    def images(self, upstream: str) -> frozenset[str] | NetworkFailure:
        """Return the names of the cached images of an upstream registry."""
        endpoints = [mirror.endpoints[0] for mirror in self.mirrors if mirror.registry == upstream]
        if not endpoints:
            raise CannotObserve("the cache", self.workstation.name, f"no node has a mirror for {upstream}")
        return registry.list_repositories(self.workstation, endpoints[0], self.roots)

    def ref(self, upstream: str) -> Ref:
        """Return a reference to the cache's host for an upstream registry."""
        endpoints = (
            url for mirror in self.mirrors if mirror.registry == upstream for url in mirror.endpoints
        )
        return Ref("Host", "", host_of(next(endpoints, "")) or upstream)

    def first_without(self, images: list[Image]) -> Image:
        """Return the first uncached image. Raise CannotObserve if all are cached or the cache does not respond."""
        for image in images:
            cached = self.images(image.registry)
            if isinstance(cached, NetworkFailure):
                raise CannotObserve("the cache", self.workstation.name, str(cached))
            if image.name not in cached:
                return image
        raise CannotObserve(
            "a pull", self.workstation.name, "every image in registry.unseen has already been pulled"
        )


@pytest.fixture
def cache(workstation: Vantage, inventory: Inventory, at_node: GetNodeVantage, acme: Acme) -> RegistryCache:
    """The registry cache that the first worker is configured with."""
    node_mirrors = mirrors.read_registry_mirrors(at_node(inventory.workers[0].name))
    return RegistryCache(workstation, node_mirrors, acme.chosen.roots)


@given("an image that neither Harbor's cache nor a node has", target_fixture="image")
def unseen_image(cache: RegistryCache, inventory: Inventory, api: Api, eventually: Wait) -> Image:
    """Return the first image in `registry.unseen` that is neither cached nor present on a node."""
    node_images = workload_images.list_node_images(api)
    unseen = [image for image in map(Image, inventory.registry.unseen) if image.reference not in node_images]
    # The cache is behind the ingress VIP, which may still be moving when all pods are ready.
    return eventually(
        lambda: cache.first_without(unseen),
        lambda _: True,
        expected="a test image is available that is neither in the registry cache nor on a node",
        timeouts="service_answers",
    )


@when(parsers.re("a pod on (?P<where>the .+) uses this image"))
def pod_uses_image(scratch: Scratch, inventory: Inventory, image: Image, where: str) -> None:
    node = node_addresses.select_node(inventory, where).name
    scratch.apply("puller.yaml", name=PULL_POD_NAME, node=node, image=image.reference)


@then("the pod runs, and its node has pulled the image")
def image_is_pulled(eventually: Wait, api: Api, scratch: Scratch, image: Image) -> None:
    with blaming(IMAGE_NOT_PULLED, Ref("Image", "", image.reference)):
        eventually(
            lambda: kubernetes.pods(api, scratch.namespace, f"app={PULL_POD_NAME}"),
            lambda pods: any(pod.ready for pod in pods),
            expected=f"a pod runs {image}",
            timeouts="image_pulled",
            abort_if=_find_invalid_image,
        )
        # The kubelet may send the event after the pod is ready.
        eventually(
            lambda: _list_pull_messages(kubernetes.events(api, scratch.namespace)),
            lambda messages: any(ALREADY_PRESENT not in message for message in messages),
            expected=f"the kubelet reports that it has pulled {image}",
            timeouts="service_answers",
        )


def _find_invalid_image(pods: tuple[Pod, ...]) -> str | None:
    return next((str(pod) for pod in pods if "InvalidImageName" in pod.reason), None)


def _list_pull_messages(events: tuple[Event, ...]) -> tuple[str, ...]:
    return tuple(event.message for event in events if event.reason == PULLED)
