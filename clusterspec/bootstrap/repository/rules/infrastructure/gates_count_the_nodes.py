"""Repository rule: bootstrap gates expect the configured number of nodes.

A "gate" is a script line that waits until `kubectl get nodes` returns a certain count.
"""

import re
from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import layers
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import Expression, FileLocation, get
from clusterspec.core.jsonobjects import filter_mappings

COUNT = re.compile(r"get\s+nodes?\b.*?(?:-eq|-ge|==|=)\s*[\"']?(\d+)\b")
CONTROLLERS = re.compile(r"(control|master).*count|num_(control|master)")
WORKERS = re.compile(r"worker.*count|num_worker")


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report gates whose expected node count differs from the configured count."""
    configured_count = _count_configured_nodes(repo)
    for place, count in _find_count_gates(repo):
        if configured_count is None:
            yield Undetermined(
                place,
                "gate for the nodes",
                f"it waits for {count} nodes, but the configured node count is not a literal value",
            )
        elif count != configured_count:
            yield Violation(
                place,
                "gate for the nodes",
                f"it waits for {count} nodes, but {configured_count} are configured",
                f"a count of {configured_count}, preferably read from a Terraform output",
            )


def _find_count_gates(repo: Repository) -> Iterator[tuple[FileLocation, int]]:
    for script in repo.scripts:
        for number, line in enumerate(script.text.splitlines()):
            if not line.lstrip().startswith("#") and (match := COUNT.search(line)):
                yield FileLocation(script.place.file, script.place.line + number), int(match[1])


def _count_configured_nodes(repo: Repository) -> int | None:
    """Return the node count from the Terraform layers or from a Talos configuration, or None if it is unknown."""
    for layer in layers.list_layers(repo):
        counts = _count_by_role(layer)
        if counts:
            return sum(counts.values())
    for document in repo.documents:
        if get(document.body, "clusterName") and (nodes := filter_mappings(get(document.body, "nodes"))):
            return len(nodes)
    return None


def _count_by_role(layer: layers.TerraformLayer) -> dict[str, int]:
    """Return the node count per role, from a layer's module arguments or variable defaults."""
    counts: dict[str, int] = {}
    for block in layer.blocks:
        arguments = dict(block.body) if block.kind == "module" else {}
        if block.kind == "variable" and block.labels:
            arguments = {block.labels[0]: block.body.get("default")}
        for name, value in arguments.items():
            kind = "controllers" if CONTROLLERS.search(name) else "workers" if WORKERS.search(name) else ""
            if kind and isinstance(value, int) and not isinstance(value, Expression):
                counts.setdefault(kind, value)
    return counts if len(counts) == 2 else {}  # noqa: PLR2004 - controllers and workers


def _skip_reason(repo: Repository) -> str:
    return "" if any(True for _ in _find_count_gates(repo)) else "no script in this repository counts nodes"


DECISION = Decision(
    slug="gates-count-the-nodes",
    optional=True,
    signs=r"(?i)node",
    incident="node-count-mismatch",
    reads=("hcl", "shell"),
    applies=_skip_reason,
    check=check,
)
