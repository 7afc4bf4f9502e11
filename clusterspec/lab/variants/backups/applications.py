"""Example applications for Velero and K8up. Each is named after its namespace and has a marker file on its PVC."""

lazy from collections.abc import Mapping

from clusterspec.lab.units import rollout
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

PHOTOS, DOCUMENTS = "photos", "documents"


def _application_unit(name: str, annotations: Mapping[str, str]) -> Unit[Lab]:
    def start(lab: Lab) -> None:
        lab.apply(lab.render("application.yaml", name=name, annotations=annotations))

    return Unit(
        name=name,
        layer=Layer.SERVICES,
        needs=("volumes",),
        start=start,
        gate=rollout.completion_gate(name, f"deployment/{name}"),
    )


UNITS = (
    _application_unit(PHOTOS, {"backup.velero.io/backup-volumes": "data"}),
    _application_unit(DOCUMENTS, {}),
)
