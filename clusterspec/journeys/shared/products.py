"""Find the pods and hostname of a known application, such as Syncthing, that the inventory need not list.

Pods are recognized by their container image.
"""

import re

from pytest_bdd import given, parsers, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import NONE_EXISTS
from clusterspec.journeys.shared.record import Recorder
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.workloads import products
from clusterspec.probes.workloads.products import Running
from clusterspec.target.inventory import Inventory

_PRODUCT = rf"(?P<product>{'|'.join(products.IMAGES)})"


@given(parsers.re(rf"the ready pods of {_PRODUCT}"), target_fixture="running")
@then(parsers.re(rf"{_PRODUCT} has a ready pod"))
def ready_pods(api: Api, record: Recorder, product: str) -> tuple[Running, ...]:
    pods = record(f"the ready pods of {product}", products.ready_pods(api, product))
    with blaming(
        NONE_EXISTS,
        Ref("Application", "", product),
        "Install the application, or find out why its pods are not ready.",
    ):
        assert pods, f"there is no ready pod of {product}"
    return pods


def host_of(inventory: Inventory, service: str) -> str:
    """Return a service's hostname from the inventory, or "<service>.<cluster domain>" if none is configured."""
    name = re.sub(r"[^a-z]+", "-", service.lower())
    settings = inventory.services.get(name)
    return (settings.host if settings else None) or f"{name}.{inventory.cluster.domain}"
