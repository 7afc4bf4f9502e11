"""Steps that check that the pull-through cache stores images from every mirrored upstream registry."""

from functools import partial
from http import HTTPStatus

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.planned import IMAGE_NOT_CACHED, NOT_YET_BUILT
from clusterspec.journeys.rules.shared import IMAGE_NOT_PULLED, UNEXPECTED_ANSWER
from clusterspec.journeys.shared import node_addresses
from clusterspec.journeys.shared.certificates import PORT
from clusterspec.journeys.shared.fault_injection import ActiveFaults
from clusterspec.journeys.shared.images import Image, RegistryCache
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.subjects import CLUSTER
from clusterspec.journeys.wiring import GetNodeVantage, Scratch, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api, Pod
from clusterspec.probes.network import tcp
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import MAX_BULK_BYTES, fail_if_stalled
from clusterspec.probes.web.http import Response
from clusterspec.probes.workloads import workload_images
from clusterspec.target.inventory import Inventory

scenarios("planned/pull_through_cache.feature")

FAULT = "upstream_registries_down"
"""The name of the injectable fault that stops the upstream registries in the test lab."""
_MANIFESTS = (
    "application/vnd.oci.image.manifest.v1+json, application/vnd.docker.distribution.manifest.v2+json"
)
ImagesByPod = dict[str, Image]
"""The image of each pod, by the pod's name."""


@given(
    "one image from each of several upstream registries, which neither Harbor's cache nor a node has",
    target_fixture="images",
)
def unseen_images(inventory: Inventory, api: Api, cache: RegistryCache, record: Recorder) -> list[Image]:
    with blaming(NOT_YET_BUILT, CLUSTER):
        assert len(inventory.registry.mirrored) > 1, "registry.mirrored names only one registry"
    return record("the images", _pick_uncached_images(inventory, api, cache))


def _pick_uncached_images(inventory: Inventory, api: Api, cache: RegistryCache) -> list[Image]:
    """Pick an uncached image per registry from the end of the list, as a parallel scenario uses the first."""
    node_images = workload_images.list_node_images(api)
    candidates = [
        Image(reference) for reference in reversed(inventory.registry.unseen) if reference not in node_images
    ]
    return [
        cache.first_without([image for image in candidates if image.registry == upstream])
        for upstream in inventory.registry.mirrored
    ]


@given("these images were pulled once through Harbor's cache, with all their layers")
def pulled_once(cache: RegistryCache, images: list[Image]) -> None:
    # Pull directly, because a node would skip the layers that it already has from other images.
    for image in images:
        answer = _pull(cache, image)
        with blaming(IMAGE_NOT_PULLED, Ref("Image", "", image.reference)):
            assert _is_ok(answer), f"the pull through the cache failed: {answer}"


def _pull(cache: RegistryCache, image: Image) -> Response | NetworkFailure:
    """Request the manifest and every blob. Return the first failed response, or else the manifest."""
    endpoint = next(mirror.endpoints[0] for mirror in cache.mirrors if mirror.registry == image.registry)
    get = partial(http.get, cache.workstation, verify=cache.roots, headers={"Accept": _MANIFESTS})
    base_url = f"{endpoint}/v2/{image.name}"
    manifest = get(f"{base_url}/manifests/{image.reference.rpartition(':')[2]}")
    if not isinstance(manifest, Response) or not _is_ok(manifest):
        return manifest
    blobs = (
        fail_if_stalled(get(f"{base_url}/blobs/{descriptor['digest']}", max_bytes=MAX_BULK_BYTES))
        for descriptor in (manifest.json()["config"], *manifest.json()["layers"])
    )
    return next((answer for answer in blobs if not _is_ok(answer)), manifest)


def _is_ok(answer: Response | NetworkFailure) -> bool:
    return isinstance(answer, Response) and answer.status == HTTPStatus.OK


@when(parsers.re("pods on (?P<where>the .+) use these images"), target_fixture="pullers")
def pods_use_images(scratch: Scratch, inventory: Inventory, images: list[Image], where: str) -> ImagesByPod:
    pullers = {f"{where.split()[1]}-{number}": image for number, image in enumerate(images)}
    for name, image in pullers.items():
        scratch.apply(
            "puller.yaml",
            name=name,
            node=node_addresses.select_node(inventory, where).name,
            image=image.reference,
        )
    return pullers


@then("the pods run, and Harbor's cache has these images")
def pods_run(
    api: Api, scratch: Scratch, eventually: Wait, cache: RegistryCache, pullers: ImagesByPod
) -> None:
    for name, image in pullers.items():
        with blaming(IMAGE_NOT_PULLED, Ref("Image", "", image.reference)):
            eventually(
                lambda name=name: kubernetes.pods(api, scratch.namespace, f"app={name}"),
                _is_ready,
                expected=f"a pod runs {image}",
                timeouts="image_pulled",
            )
        with blaming(IMAGE_NOT_CACHED, Ref("Registry", "", image.registry)):
            eventually(
                lambda image=image: cache.images(image.registry),
                lambda cached, image=image: not isinstance(cached, NetworkFailure) and image.name in cached,
                expected=f"the cache has {image}",
                timeouts="service_answers",
            )


def _is_ready(pods: tuple[Pod, ...]) -> bool:
    return any(pod.ready for pod in pods)


@when("the upstream registries are down")
def upstreams_are_down(
    breaking: ActiveFaults, inventory: Inventory, at_node: GetNodeVantage, eventually: Wait
) -> None:
    breaking.inject(FAULT)
    node = at_node(inventory.workers[1].name)
    with blaming(UNEXPECTED_ANSWER, Ref("Registry", "", inventory.registry.mirrored[0])):
        eventually(
            lambda: {upstream: tcp.connect(node, upstream, PORT) for upstream in inventory.registry.mirrored},
            lambda connections: all(isinstance(outcome, NetworkFailure) for outcome in connections.values()),
            expected="no upstream registry accepts a connection",
            timeouts="service_answers",
            vantage=node.name,
        )
