"""Repository rule: Terraform waits for the first control-plane node, not the VIP, before it installs the CNI.

The API server VIP may itself need the CNI, so waiting for the VIP can deadlock. A "gate" is a Terraform resource whose
provisioner does the waiting.
"""

import re
from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import known_charts, layers, words
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.reading.hcl import Block
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.rules.infrastructure.cni_not_by_flux import CNI_CHARTS
from clusterspec.bootstrap.repository.rules.infrastructure.gates_wait_for_what_exists import find_api_vips
from clusterspec.bootstrap.repository.values import FileLocation

VIP = re.compile(r"\b(?:cluster_vip|cluster_endpoint|api_vip|vip_endpoint|cluster_vip_endpoint)\b")
"""Common Terraform variable names for the API server VIP."""
WAITS = re.compile(r"\b(?:until|while|sleep|kubectl|curl|wait)\b")


def check(repo: Repository) -> Iterator[Violation]:
    """Report CNI releases that do not wait for the API server, or that wait for it on the VIP."""
    for layer in layers.list_layers(repo):
        resources = {
            f"{block.labels[0]}.{block.labels[1]}": block for block in layer.blocks if len(block.labels) > 1
        }
        for release in _find_cni_releases(layer):
            yield from _check_release(repo, release, resources)


def _find_cni_releases(layer: layers.TerraformLayer) -> Iterator[Block]:
    return (
        release
        for release, chart in known_charts.list_terraform_releases(layer.blocks)
        if chart in CNI_CHARTS
    )


def _check_release(repo: Repository, release: Block, resources: dict[str, Block]) -> Iterator[Violation]:
    if not any(release.body.get(option) is True for option in ("wait", "atomic")) and "wait" in release.body:
        yield Violation(release.at("wait"), str(release), "it does not wait for its own pods", "wait = true")
    gates = [
        dependency
        for dependency in _walk_dependencies(release, resources)
        if WAITS.search(_provisioner_text(repo, dependency))
    ]
    if not gates:
        yield Violation(
            release.at("depends_on"),
            str(release),
            "none of its dependencies waits for the API server",
            "depends_on with a resource that waits for the API server on the first control-plane node",
        )
    for gate in gates:
        gate_text = layers.join_block_strings(gate)
        if VIP.search(gate_text) or find_api_vips(repo) & set(words.find_ipv4_addresses(gate_text)):
            yield Violation(
                gate.at(),
                str(gate),
                f"it waits for the VIP before {release}, which the VIP may need",
                "the address of the first control-plane node",
            )


def _walk_dependencies(block: Block, resources: dict[str, Block]) -> Iterator[Block]:
    seen: set[str] = set()
    waiting = list(layers.depends_on(block))
    while waiting:
        address = waiting.pop()
        if address in resources and address not in seen:
            seen.add(address)
            yield resources[address]
            waiting += layers.depends_on(resources[address])


def _provisioner_text(repo: Repository, block: Block) -> str:
    """Return the text of a block that has a provisioner, including the scripts that it runs."""
    block_text = layers.join_block_strings(block)
    called = [
        script.text
        for script in repo.scripts
        if _script_name(script.place) and _script_name(script.place) in block_text
    ]
    return "\n".join((block_text, *called)) if "provisioner" in {child.kind for child in block.blocks} else ""


def _script_name(place: FileLocation) -> str:
    name = place.file.rpartition("/")[2]
    return name if name.endswith(".sh") else ""


def _skip_reason(repo: Repository) -> str:
    installs = any(release for layer in layers.list_layers(repo) for release in _find_cni_releases(layer))
    return layers.why_not_applicable(repo) or ("" if installs else "Terraform does not install a CNI here")


DECISION = Decision(
    slug="cni-after-first-controller",
    optional=True,
    signs=r"(?i)cni|cilium",
    incident="vip-waits-for-cni",
    reads=("hcl", "shell"),
    applies=_skip_reason,
    check=check,
)
