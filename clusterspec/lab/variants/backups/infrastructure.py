"""The node and the object store of the variant `postgres`, with volumes that Velero can read."""

from dataclasses import replace

from clusterspec.lab.variants.postgres import infrastructure, store
from clusterspec.lab.variants.postgres.layout import topology
lazy from clusterspec.lab.lab import Lab
lazy from clusterspec.target.graph import Unit

__all__ = ["UNITS", "topology"]


def provide_volumes(lab: Lab) -> None:
    """Make the default StorageClass provision `local` volumes, and add a StorageClass for `hostPath` volumes."""
    infrastructure.provide_volumes(lab)
    lab.kubectl("annotate", "--overwrite", "storageclass", lab.storage.class_name, "defaultVolumeType=local")
    lab.apply(lab.render("storage_classes.yaml"))


UNITS: tuple[Unit[Lab], ...] = (
    *(
        replace(unit, start=provide_volumes) if unit.name == "volumes" else unit
        for unit in infrastructure.UNITS
    ),
    store.UNIT,
)
