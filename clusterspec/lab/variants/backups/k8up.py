"""K8up's operator, with a Schedule for one namespace and a first Backup."""

from clusterspec.core.jsonobjects import get_list
from clusterspec.lab.units import credentials, rollout
from clusterspec.lab.variants.backups.applications import DOCUMENTS
from clusterspec.lab.variants.postgres import store
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

NAMESPACE, FIRST_BACKUP = "k8up-system", "first"
SECRET = "restic"  # noqa: S105 - a name
"""The Secret with the restic `password`, in the namespaces of the operator and the application."""


def install(lab: Lab) -> None:
    """Apply the operator, with the keys of the object store and of the repositories."""
    store.share_key(lab, NAMESPACE, DOCUMENTS)
    credentials.ensure_secret(lab, SECRET, "password", NAMESPACE, DOCUMENTS)
    lab.apply(lab.kustomize("k8up", "k8up", namespace=NAMESPACE, secret=SECRET, store=store))


def schedule_backups(lab: Lab) -> None:
    """Apply the Schedule and the first Backup."""
    lab.apply(
        lab.render("k8up_schedule.yaml", namespace=DOCUMENTS, first=FIRST_BACKUP, secret=SECRET, store=store)
    )


def read_backup_outcome(lab: Lab) -> str:
    """Return the reason of the first Backup's condition `Completed`; empty before it has one."""
    path = f"/apis/k8up.io/v1/namespaces/{DOCUMENTS}/backups/{FIRST_BACKUP}"
    conditions = get_list(lab.api().get(f"Backup {FIRST_BACKUP}", path) or {}, "status", "conditions")
    return next((condition["reason"] for condition in conditions if condition["type"] == "Completed"), "")


UNITS: tuple[Unit[Lab], ...] = (
    Unit(
        name="k8up",
        layer=Layer.SERVICES,
        needs=("nodes", "coredns", "object_store"),
        start=install,
        gate=rollout.completion_gate(NAMESPACE, "deployment/k8up"),
    ),
    Unit(
        name="k8up_backup",
        layer=Layer.SERVICES,
        needs=("k8up", DOCUMENTS),
        start=schedule_backups,
        gate=Gate(
            observe=read_backup_outcome,
            until=lambda reason: reason == "Succeeded",
            expected="K8up's first Backup has succeeded",
            timeouts="backup",
            abort_if=lambda reason: "the Backup has failed" if reason == "Failed" else None,
        ),
    ),
)
