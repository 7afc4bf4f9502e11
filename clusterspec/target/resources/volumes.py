"""Cleans up the PersistentVolumes that test scenarios have provisioned.

A volume with the Retain reclaim policy outlives the scenario's temporary namespace. Changing the policy to Delete
makes the provisioner remove the volume and its disk.
"""

from collections.abc import Callable, Iterator, Mapping

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.target.resources import objects
from clusterspec.target.resources.patches import send_merge_patch
from clusterspec.target.resources.run import RunIdentity

_VOLUMES = "/api/v1/persistentvolumes"
_MANAGED_BY = "app.kubernetes.io/managed-by"


def delete_leftover_volumes(api: Api, run: RunIdentity) -> Iterator[str]:
    """Have the provisioner delete the volumes and disks that finished runs left behind; yield their names."""
    yield from mark_for_deletion(api, run.is_left)


def list_pending_deletions(api: Api, run: RunIdentity) -> Iterator[str]:
    """Yield this run's volumes whose PVCs are gone, but that the provisioner has not deleted yet."""
    for volume in api.list("the volumes of scenarios", _VOLUMES):
        belongs_to_this_run = run.has_named(get_mapping(volume, "spec", "claimRef").get("namespace", ""))
        is_released = get_mapping(volume, "status").get("phase") == "Released"
        if (
            belongs_to_this_run
            and is_released
            and volume["spec"].get("persistentVolumeReclaimPolicy") == "Delete"
        ):
            yield volume["metadata"]["name"]


def mark_for_deletion(
    api: Api, is_chosen: Callable[[str], bool], labels: Mapping[str, str] | None = None
) -> list[str]:
    """Mark the volumes of some namespaces for deletion, and return the names of the changed volumes.

    Only volumes named after their PVC's UID are changed, because those were provisioned for the scenario. Any other
    volume may contain existing data. Raises CannotObserve if a request fails.

    `is_chosen` selects volumes by the namespace of their PVC. `labels` are added to the changed volumes.
    """
    changed: list[str] = []
    extra_labels = dict(labels or {})
    patch = {
        # Without this label, a concurrent scenario would report it as a platform volume that is not retained.
        "metadata": {"labels": {**extra_labels, _MANAGED_BY: objects.MANAGER}},
        "spec": {"persistentVolumeReclaimPolicy": "Delete"},
    }
    for volume in api.list("the volumes of scenarios", _VOLUMES):
        name, claim_ref = volume["metadata"]["name"], get_mapping(volume, "spec", "claimRef")
        retained = volume["spec"].get("persistentVolumeReclaimPolicy") == "Retain"
        lacks_labels = not extra_labels.items() <= get_mapping(volume, "metadata", "labels").items()
        if (
            (retained or lacks_labels)
            and name == f"pvc-{claim_ref.get('uid')}"
            and is_chosen(claim_ref.get("namespace", ""))
        ):
            send_merge_patch(api, f"{_VOLUMES}/{name}", f"the removal of the volume {name}", patch)
            changed.append(name)
    return changed
