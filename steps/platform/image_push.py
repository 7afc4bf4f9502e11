"""Steps that push a test image to the cluster's registry and check that a node can pull it."""

from collections.abc import Callable

from pytest_bdd import parsers, scenarios, then, when

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.journeys.rules.shared import IMAGE_NOT_PULLED
from clusterspec.journeys.shared.images import PULL_POD_NAME
from clusterspec.journeys.shared.record import Recorder, nothing_found
from clusterspec.journeys.wiring import Scratch, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api
from clusterspec.target.inventory import Inventory

scenarios("platform/image_push.feature")


@when(
    parsers.parse("an image with a layer of {megabytes:d} MB is pushed to Harbor"),
    target_fixture="reference",
)
def image_is_pushed(
    push_image: Callable[[int, str], str], api: Api, inventory: Inventory, record: Recorder, megabytes: int
) -> str:
    name = inventory.workers[0].name
    node = get_mapping(api.get(f"the node {name}", f"/api/v1/nodes/{name}") or {}, "status", "nodeInfo")
    return record("the pushed image", push_image(megabytes, str(node["architecture"])))


@then("a worker pulls that image by its digest")
def worker_pulls(scratch: Scratch, api: Api, inventory: Inventory, eventually: Wait, reference: str) -> None:
    node = inventory.workers[0].name
    scratch.apply("pull_only.yaml", name=PULL_POD_NAME, node=node, image=reference)
    eventually(
        lambda: _check_image_pulled(api, scratch.namespace, node),
        nothing_found,
        expected=f"{node} has pulled {reference}",
        timeouts="image_pulled",
    )


def _check_image_pulled(api: Api, namespace: str, node: str) -> tuple[Finding, ...]:
    pod = api.get(f"the pod {PULL_POD_NAME}", f"/api/v1/namespaces/{namespace}/pods/{PULL_POD_NAME}") or {}
    if any(status.get("imageID") for status in get_list(pod, "status", "containerStatuses")):
        return ()
    events = kubernetes.events(api, namespace)
    failures = (event.message for event in events if event.message.startswith("Failed to pull"))
    return (
        Finding.of(
            IMAGE_NOT_PULLED, Ref("Node", "", node), next(failures, "the kubelet reported no image pull")
        ),
    )
