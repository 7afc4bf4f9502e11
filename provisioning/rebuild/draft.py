"""A draft of `[rebuild]`, from the checkout and from the plans of its layers."""

from __future__ import annotations

import json
import os
import re
import shutil
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from clusterspec.inventory.problem import Problem
from clusterspec.inventory.rebuild import Rebuild, RebuildLayer
from clusterspec.provisioning.rebuild import gate, journal, shell, states
from clusterspec.provisioning.rebuild.states import Layer
from clusterspec.provisioning.rebuild.tool import Tool, sealed
from clusterspec.text import slug

_MACHINES = {
    "proxmox_virtual_environment_vm": "vm_id",
    "proxmox_vm_qemu": "vmid",
    "libvirt_domain": "name",
    "hcloud_server": "name",
    "vsphere_virtual_machine": "name",
    "lab_machine": "name",
}
"""Types of resources that are machines, with the attribute that a rebuild does not change."""
_PROCEDURES = ("bootstrap.sh", "scripts/bootstrap.sh", "bootstrap")
_INDEX = re.compile(r'\[(?:\d+|"(?:[^"\\]|\\.)*")\]')
_HOOKS = ("pre-commit", "run", "--all-files")
_WIDTH = 110
Change = Mapping[str, Any]


def draft(root: Path, ephemeral: Sequence[str], known: Rebuild | None = None) -> str:
    """Return the section as TOML. Nothing is applied, and no state changes.

    ephemeral: the folders of the layers that a rebuild destroys, or their last parts. Only these are planned: a plan
    runs external programs, which may replace the credentials of a persistent layer. known: the present section, whose
    commands are kept.

    Raises:
        Problem: the layers are not named, or a plan fails.

    """
    root = root.resolve()
    rebuild = replace(known or _guessed(root), root=root, layers=_layers(root, ephemeral))
    tool = Tool.find(rebuild.binary, shell.variables(rebuild))
    lines = [*_head(rebuild)]
    deleted: list[Change] = []
    with (
        journal.alone(root),
        TemporaryDirectory(prefix="draft-", dir=journal.private_home("drafts")) as folder,
    ):
        for layer in states.resolve(rebuild):
            spec = layer.spec
            lines += [
                "",
                "[[rebuild.layers]]",
                *_keys(name=spec.name, folder=spec.folder, lifecycle=spec.lifecycle),
            ]
            if spec.lifecycle == "ephemeral":
                lines += _planned(tool, layer, Path(folder, "plan"), deleted)
    return "\n".join([*lines, *machines(deleted), ""])


def _layers(root: Path, ephemeral: Sequence[str]) -> tuple[RebuildLayer, ...]:
    folders = sorted(_applied(root))
    if not folders:
        raise Problem(
            f"no folder below {root} has a state", "name the checkout from which you built the cluster"
        )
    listed = "".join(f"\n  {each}" for each in folders)
    chosen = {
        name: [each for each in folders if f"/{each}".endswith(f"/{name.strip('/')}")] for name in ephemeral
    }
    if wrong := [name for name, found in chosen.items() if len(found) != 1]:
        raise Problem(f"{wrong[0]} is not one of these layers:{listed}", "correct --ephemeral")
    doomed = {found for (found,) in chosen.values()}
    if not doomed or doomed == set(folders):
        raise Problem(
            f"these layers have a state:{listed}",
            "pass --ephemeral=FOLDER for each layer that a rebuild destroys; at least one must survive",
        )
    names = [slug(Path(each).name) for each in folders]
    return tuple(
        RebuildLayer(
            name if names.count(name) == 1 else slug(each),
            each,
            "ephemeral" if each in doomed else "persistent",
        )
        for name, each in zip(names, folders, strict=True)
    )


def _applied(root: Path) -> Iterator[str]:
    """The folders with a state, or with a backend that names one."""
    for place, below, files in os.walk(root):
        below[:] = [name for name in below if not name.startswith(".")]
        has_state = "terraform.tfstate" in files or Path(place, ".terraform/terraform.tfstate").is_file()
        if has_state and Path(place) != root:
            yield Path(place).relative_to(root).as_posix()


def _guessed(root: Path) -> Rebuild:
    script = next((name for name in _PROCEDURES if (root / name).is_file()), "")
    text = (root / script).read_text(errors="replace") if script else ""
    called = re.search(r"\b(tofu|terraform) +(?:-chdir\S+ +)?apply\b", text)
    return Rebuild(
        root=root,
        procedure=(f"./{script}",) if script else (),
        layers=(),
        binary=called[1] if called else "tofu" if shutil.which("tofu") else "terraform",
        environment=next((words for name, words in shell.USUAL.items() if (root / name).is_file()), ()),
        check=_HOOKS if " ".join(_HOOKS) in text else (),
    )


def _head(rebuild: Rebuild) -> Iterator[str]:
    yield "# A draft. Review it: a rebuild may delete everything that it lists."
    yield "[rebuild]"
    yield from _keys(root=str(rebuild.root), binary=rebuild.binary)
    if not rebuild.procedure:
        yield "# To do: the command that builds the cluster."
    yield from _keys(procedure=rebuild.procedure)
    if rebuild.environment:
        yield from _keys(environment=rebuild.environment)
    if not rebuild.check:
        yield "# To do: a command that changes nothing, and fails if the procedure could not begin."
    yield from _keys(check=rebuild.check)
    yield "# The layers must be in the order in which the procedure applies them."


def _planned(tool: Tool, layer: Layer, file: Path, deleted: list[Change]) -> list[str]:
    """Return the keys of an ephemeral layer, and add what it deletes to the list."""
    if layer.state().empty:
        raise Problem(f"the layer {layer.name} has no resources", "draft while the cluster runs")
    tool.plan_destroy(layer, file)
    with sealed(file) as plan:
        found = tool.show(layer, plan)
    changes = [each for each in found.get("resource_changes", []) if each["change"]["actions"] == ["delete"]]
    own = [each for each in changes if each["mode"] == "managed"]
    deleted += own
    lines = [*(f"# {each}" for each in gate.uncovered(found))]
    lines += _keys(deletes=globs(each["address"] for each in own), most=len(own))
    if volatile := globs(tool.changes(layer, file)):
        lines += [
            "# A plan changes these now. Keep only those that every plan changes.",
            *_keys(volatile=volatile),
        ]
    return lines


def machines(deleted: Sequence[Change]) -> list[str]:
    """Return the lines of `[rebuild.machines]`; none unless these deletions have one known type of machine."""
    kinds = {each["type"] for each in deleted} & _MACHINES.keys()
    if len(kinds) != 1:
        return []
    (kind,) = kinds
    ids = sorted(
        str(each["change"]["before"].get(_MACHINES[kind])) for each in deleted if each["type"] == kind
    )
    return ["", "[rebuild.machines]", *_keys(resources=f"*{kind}.*", attribute=_MACHINES[kind], ids=ids)]


def globs(addresses: Iterable[str]) -> list[str]:
    """One pattern for all instances of a resource, and for those of its modules."""
    return sorted({_INDEX.sub("[*]", each) for each in addresses})


def _keys(**values: str | int | Sequence[str]) -> Iterator[str]:
    for key, value in values.items():
        # JSON's strings, numbers and arrays are TOML's too.
        line = f"{key} = {json.dumps(value, ensure_ascii=False)}"
        yield line if len(line) <= _WIDTH else f"{key} = {json.dumps(value, ensure_ascii=False, indent=4)}"
