"""The single node's pod network, VIPs and volumes, which controllers provide in the full lab."""

from dataclasses import replace
from functools import partial

from clusterspec.lab import network
from clusterspec.lab.units.layer_01_infrastructure import cni, etcd, pod_networks
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

_VOLUME_FOLDER = "var/lib/volumes"
_PVC_BY_NAMESPACE = {"dns-system": "data-mariadb-0", "gitea": "gitea", "identity": "keycloak"}


def configure_bridge(lab: Lab) -> None:
    """Configure the bridge CNI plugin. A single node needs masquerading, but no routes to other nodes."""
    for node, pod_cidr in pod_networks.pod_cidrs_by_node(lab).items():
        configuration = lab.render("cni.conflist", pods=pod_cidr, masquerade=True)
        lab.write(node, "/etc/cni/net.d/10-pods.conflist", configuration)


def announce_vips(lab: Lab) -> None:
    """Make the node answer ARP requests for the Services' VIPs. As with MetalLB, no interface has these addresses."""
    namespace = network.netns_name(lab.name, lab.nodes[0].name)
    for vip in (lab.inventory.vips.dns, lab.inventory.vips.ingress):
        network.run_in_namespace(namespace, ["ip", "route", "replace", "local", str(vip), "dev", "lo"])


def create_volumes(lab: Lab) -> None:
    """Create the default StorageClass, and a PersistentVolume on the node's disk for each PVC."""
    for pvc in _PVC_BY_NAMESPACE.values():
        folder = lab.root(lab.nodes[0].name) / _VOLUME_FOLDER / pvc
        folder.mkdir(parents=True, exist_ok=True)
        folder.chmod(0o777)  # each pod runs as a different user
    lab.apply(lab.render("volumes.yaml", pvcs=_PVC_BY_NAMESPACE, folder=_VOLUME_FOLDER))


UNITS: tuple[Unit[Lab], ...] = (
    replace(etcd.UNIT, start=partial(etcd.start, newer_flags=())),
    replace(cni.UNIT, start=configure_bridge, gate=None, artifacts=()),
    Unit(name="service_vips", layer=Layer.INFRASTRUCTURE, needs=("machines",), start=announce_vips),
    Unit(name="storage", layer=Layer.INFRASTRUCTURE, needs=("operator_access",), start=create_volumes),
)
