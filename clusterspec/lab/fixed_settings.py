"""Check a lab's inventory against the values that are hard-coded in the platform repository and pins.toml.

The lab is built from the manifests in provisioning/k8s, so its inventory cannot freely choose values such as namespaces
and address pools. pins.toml lists the available Kubernetes versions.
"""

from clusterspec.lab.artifacts import pins
from clusterspec.lab.lab import REPOSITORY
from clusterspec.lab.variants import composition
from clusterspec.target.inventory import ParsedInventory, load
from clusterspec.target.inventory.problem import UserError

REFERENCE_INVENTORY = REPOSITORY.parent / "inventories/lab.toml"
"""The reference inventory, whose values match the manifests."""


def check(inventory: ParsedInventory) -> None:
    """Raise a UserError that names the keys in which an inventory contradicts the repository or the pins."""
    actual = _fixed_values(inventory)
    versions = [
        pin.version
        for pin in pins.load(variants=inventory.cluster.variants).condas
        if pin.name == "kubernetes"
    ]
    if inventory.cluster.kubernetes_version not in versions:
        raise UserError(
            f"the lab does not support Kubernetes {inventory.cluster.kubernetes_version}",
            f"set cluster.kubernetes_version to one of {', '.join(versions)}",
        )
    expected = _fixed_values(
        load(composition.compose_inventory(inventory.cluster.variants, REFERENCE_INVENTORY))
    )
    if mismatches := [
        f"{key} must be {value}" for key, value in expected.items() if actual.get(key) != value
    ]:
        raise UserError(
            f"the lab's manifests in provisioning/k8s have fixed values, so {'; '.join(mismatches)}",
            "correct the inventory, or change provisioning/k8s together with inventories/lab.toml",
        )


def _fixed_values(inventory: ParsedInventory) -> dict[str, object]:
    return {
        **{f"services.{name}.namespace": service.namespace for name, service in inventory.services.items()},
        **{f"auto_assign of the pool {pool.name}": str(pool.auto_assign).lower() for pool in inventory.pools},
        **{f"the pool {pool.name}": ", ".join(map(str, pool.addresses)) for pool in inventory.pools},
        "acme.issuer": inventory.acme and inventory.acme.issuer,
        "the pools": ", ".join(sorted(pool.name for pool in inventory.pools)),
        "the relying parties": ", ".join(sorted(inventory.relying_parties)),
        "probe.daemonset": inventory.probe and inventory.probe.daemonset,
        "probe.namespace": inventory.probe and inventory.probe.namespace,
    }
