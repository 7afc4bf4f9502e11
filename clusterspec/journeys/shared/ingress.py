"""Look up the pods and the Service of the ingress controller."""

from collections.abc import Collection

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import NONE_EXISTS
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api, Pod, Service
from clusterspec.target.inventory import Inventory


def controller_pods(api: Api, inventory: Inventory) -> tuple[Pod, ...]:
    return kubernetes.pods(api, inventory.services["ingress"].namespace, inventory.ingress.pods)


def is_spread_as_planned(pods: Collection[Pod], inventory: Inventory) -> bool:
    """Return whether exactly the inventory's number of replicas is ready, each on a different node."""
    ready_pod_nodes = [pod.node for pod in pods if pod.ready and not pod.terminating]
    return 0 < len(ready_pod_nodes) == len(set(ready_pod_nodes)) == inventory.ingress.replicas


def ingress_service(api: Api, inventory: Inventory) -> Service:
    """Return the Service that has the ingress VIP."""
    vip = str(inventory.vips.ingress)
    vip_services = [service for service in kubernetes.services(api) if vip in service.external_addresses]
    advice = "Give the ingress controller's Service this address, or correct vips.ingress in the inventory."
    with blaming(NONE_EXISTS, Ref("Host", "", vip), advice):
        assert vip_services, f"no Service has {vip}"
    return vip_services[0]
