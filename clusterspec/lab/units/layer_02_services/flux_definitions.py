"""Install the Flux CRDs first, so that the controllers and their objects can then be applied in one step."""

from clusterspec.lab.artifacts.build import MANIFESTS
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

CONTROLLERS = ("source-controller", "kustomize-controller", "notification-controller")
SIMULATED_CONTROLLER = "helm-controller"
"""The controller that the lab simulates, with its own Deployment and CRD."""
RESOURCE_PATHS = (
    "kustomize.toolkit.fluxcd.io/v1/kustomizations",
    "source.toolkit.fluxcd.io/v1/gitrepositories",
)
"""The Flux resources that the bootstrap itself creates."""


def start(lab: Lab) -> None:
    """Apply the CRDs of each controller."""
    files = (
        file
        for controller in CONTROLLERS
        for file in sorted((lab.artifacts.manifests / controller).glob("*.toolkit.fluxcd.io_*.yaml"))
    )
    texts = (lab.render("helm_release_definition.yaml"), *(file.read_text() for file in files))
    lab.apply("\n---\n".join(texts))


def are_crds_served(lab: Lab) -> bool:
    """Return True once the API serves the Flux CRDs. Raises CannotObserve until then."""
    return all(lab.api().get(kind, f"/apis/{kind}") for kind in RESOURCE_PATHS)


UNIT: Unit[Lab] = Unit(
    name="flux_definitions",
    layer=Layer.SERVICES,
    needs=("operator_access",),
    artifacts=(MANIFESTS,),
    start=start,
    gate=Gate(
        observe=are_crds_served, until=bool, expected="the API serves the Flux CRDs", timeouts="apiserver"
    ),
)
