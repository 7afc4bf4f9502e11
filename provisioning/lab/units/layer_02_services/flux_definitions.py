"""The resource definitions of Flux. They come first, so that its controllers and objects can be applied at once."""

from __future__ import annotations

from typing import TYPE_CHECKING

from clusterspec.provisioning.gates import Gate
from clusterspec.provisioning.graph import Layer, Unit
from clusterspec.provisioning.lab.artifacts.build import MANIFESTS

if TYPE_CHECKING:
    from clusterspec.provisioning.lab.lab import Lab

CONTROLLERS = ("source-controller", "kustomize-controller", "notification-controller")
STAND_IN = "helm-controller"
"""Its Deployment and its definition are the lab's own."""
SERVED = ("kustomize.toolkit.fluxcd.io/v1/kustomizations", "source.toolkit.fluxcd.io/v1/gitrepositories")
"""What the bootstrap itself creates."""


def start(lab: Lab) -> None:
    """Apply the definitions of each controller."""
    files = (
        file
        for controller in CONTROLLERS
        for file in sorted((lab.artifacts.manifests / controller).glob("*.toolkit.fluxcd.io_*.yaml"))
    )
    texts = (lab.render("helm_release_definition.yaml"), *(file.read_text() for file in files))
    lab.apply("\n---\n".join(texts))


def served(lab: Lab) -> bool:
    """Return True; raises CannotObserve while the API does not serve them."""
    return all(lab.api().get(kind, f"/apis/{kind}") for kind in SERVED)


UNIT: Unit[Lab] = Unit(
    name="flux_definitions",
    layer=Layer.SERVICES,
    needs=("operator_access",),
    artifacts=(MANIFESTS,),
    start=start,
    gate=Gate(observe=served, until=bool, expected="the API serves Flux' objects", timeouts="apiserver"),
)
