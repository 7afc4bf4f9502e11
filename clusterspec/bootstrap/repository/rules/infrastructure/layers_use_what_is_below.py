"""Repository rule: a Terraform layer depends only on lower-numbered layers.

Layers are applied in numeric order.
"""

import re
from collections.abc import Iterator
from pathlib import PurePosixPath

from clusterspec.bootstrap.repository.analysis.layers import TerraformLayer, list_layers, why_not_applicable
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.reading.hcl import Block, all_blocks
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.core.jsonobjects import walk_strings

SERVICE_PROVIDERS = {
    "authentik",
    "gitea",
    "grafana",
    "harbor",
    "keycloak",
    "matrix",
    "minio",
    "powerdns",
    "vault",
}
"""Terraform providers for services that GitOps deploys to the cluster."""
CLUSTER_PROVIDERS = {"flux", "helm", "kubectl", "kubernetes"}
"""Terraform providers that use the Kubernetes API."""
MAKES_CLUSTER = {"k0s", "k3d_cluster", "kind_cluster", "rke_cluster", "talos_machine_bootstrap"}
MAKES_GITOPS = re.compile(r"^(flux_bootstrap_git|argocd_.*)$")
_LAYER = re.compile(r"\.\./(\d\d)-[a-z0-9-]+")


def check(repo: Repository) -> Iterator[Violation]:
    """Report providers that need a later layer, and paths that point into a later layer."""
    all_layers = list_layers(repo)
    gitops_layer = min((layer.number for layer in all_layers if _installs_gitops(layer)), default=None)
    cluster_layer = min((layer.number for layer in all_layers if _creates_cluster(layer)), default=None)
    for layer in all_layers:
        for block in layer.blocks:
            yield from _check_providers(layer, block, gitops_layer, cluster_layer)
            yield from _check_paths(layer, block)


def _list_resources(layer: TerraformLayer) -> list[Block]:
    return [block for block in layer.blocks if block.kind == "resource" and block.labels]


def _installs_gitops(layer: TerraformLayer) -> bool:
    for block in _list_resources(layer):
        chart = str(block.body.get("chart", "")) if block.labels[0] == "helm_release" else ""
        if MAKES_GITOPS.match(block.labels[0]) or chart in {"argo-cd", "flux-instance", "flux2"}:
            return True
    return False


def _creates_cluster(layer: TerraformLayer) -> bool:
    return any(block.labels[0] in MAKES_CLUSTER for block in _list_resources(layer))


def _check_providers(
    layer: TerraformLayer, block: Block, gitops_layer: int | None, cluster_layer: int | None
) -> Iterator[Violation]:
    if block.kind != "terraform":
        return
    for required in block.inner("required_providers"):
        for name in required.body:
            if name in SERVICE_PROVIDERS and gitops_layer is not None and layer.number <= gitops_layer:
                providing_layer, description = gitops_layer, "a service deployed by GitOps"
            elif name in CLUSTER_PROVIDERS and cluster_layer is not None and layer.number < cluster_layer:
                providing_layer, description = cluster_layer, "the cluster's own API"
            else:
                continue
            yield Violation(
                required.at(name),
                f"layer {layer.name}",
                f"it requires the provider {name} ({description}), which is not available until layer "
                f"{providing_layer:02}",
                f"provider {name} and its resources moved to a layer after {providing_layer:02}",
            )


def _check_paths(layer: TerraformLayer, block: Block) -> Iterator[Violation]:
    if not PurePosixPath(block.file).is_relative_to(layer.folder):
        return
    for nested in all_blocks((block,)):
        for path, text in walk_strings(nested.body):
            for number in _LAYER.findall(text):
                if int(number) > layer.number:
                    message = f"it reads {text.strip()[:80]} from a later layer"
                    yield Violation(
                        nested.at(*path), f"layer {layer.name}", message, "only paths into layers below"
                    )


DECISION = Decision(
    slug="layers-use-what-is-below",
    optional=True,
    incident="layer2-needs-vault",
    reads=("hcl",),
    applies=why_not_applicable,
    check=check,
)
