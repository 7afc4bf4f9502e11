"""Gates before the CNI use the first control-plane node, not the VIP."""

from __future__ import annotations

import re
from collections.abc import Iterator

from clusterspec.repository.decision import Decision, Violation
from clusterspec.repository.reading.hcl import Block
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _charts, _layers, _words
from clusterspec.repository.rules.cni_not_by_flux import CHARTS
from clusterspec.repository.rules.gates_wait_for_what_exists import vips
from clusterspec.repository.values import Place

VIP = re.compile(r"\b(?:cluster_vip|cluster_endpoint|api_vip|vip_endpoint|cluster_vip_endpoint)\b")
"""Common Terraform variable names for the API server VIP."""
WAITS = re.compile(r"\b(?:until|while|sleep|kubectl|curl|wait)\b")


def check(repo: Repository) -> Iterator[Violation]:
    """Report CNI releases that do not wait for the API server, or that wait for it on the VIP."""
    for layer in _layers.layers(repo):
        known = {f"{each.labels[0]}.{each.labels[1]}": each for each in layer.blocks if len(each.labels) > 1}
        for release in _releases(layer):
            yield from _of_release(repo, release, known)


def _releases(layer: _layers.Layer) -> Iterator[Block]:
    return (release for release, chart in _charts.by_terraform(layer.blocks) if chart in CHARTS)


def _of_release(repo: Repository, release: Block, known: dict[str, Block]) -> Iterator[Violation]:
    if not any(release.body.get(each) is True for each in ("wait", "atomic")) and "wait" in release.body:
        yield Violation(release.at("wait"), str(release), "it does not wait for its own pods", "wait = true")
    gates = [each for each in _needed(release, known) if WAITS.search(_text(repo, each))]
    if not gates:
        yield Violation(
            release.at("depends_on"),
            str(release),
            "it depends on nothing that waits for the API",
            "depends_on with a resource that waits for the API server on the first control-plane node",
        )
    for gate in gates:
        said = _layers.text_of(gate)
        if VIP.search(said) or vips(repo) & set(_words.addresses(said)):
            yield Violation(
                gate.at(),
                str(gate),
                f"it waits for the VIP before {release}, which the VIP may need",
                "the address of the first control-plane node",
            )


def _needed(block: Block, known: dict[str, Block]) -> Iterator[Block]:
    seen: set[str] = set()
    waiting = list(_layers.depends_on(block))
    while waiting:
        address = waiting.pop()
        if address in known and address not in seen:
            seen.add(address)
            yield known[address]
            waiting += _layers.depends_on(known[address])


def _text(repo: Repository, block: Block) -> str:
    """Return the text of a block that has a provisioner, including the scripts that it runs."""
    own = _layers.text_of(block)
    called = [each.text for each in repo.scripts if _name(each.place) and _name(each.place) in own]
    return "\n".join((own, *called)) if "provisioner" in {each.kind for each in block.blocks} else ""


def _name(place: Place) -> str:
    name = place.file.rpartition("/")[2]
    return name if name.endswith(".sh") else ""


def _applies(repo: Repository) -> str:
    installs = any(release for layer in _layers.layers(repo) for release in _releases(layer))
    return _layers.no_layers(repo) or ("" if installs else "Terraform does not install a CNI here")


DECISION = Decision(
    slug="cni-after-first-controller",
    optional=True,
    signs=r"(?i)cni|cilium",
    incident="vip-waits-for-cni",
    reads=("hcl", "shell"),
    applies=_applies,
    check=check,
)
