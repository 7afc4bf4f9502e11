"""Generates a draft of the inventory's `[rebuild]` section from a checkout and its Terraform plans.

Each folder with a Terraform state becomes a layer.
"""

import json
import os
import re
import shutil
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from clusterspec.bootstrap.rebuild import gate, shell, states
from clusterspec.bootstrap.rebuild.states import Layer
from clusterspec.bootstrap.rebuild.tool import TerraformCli, seal_plan
from clusterspec.core.text import make_slug
from clusterspec.target import rebuild_journal
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.rebuild import Rebuild, RebuildLayer

_MACHINE_ID_ATTRIBUTES = {
    "proxmox_virtual_environment_vm": "vm_id",
    "proxmox_vm_qemu": "vmid",
    "libvirt_domain": "name",
    "hcloud_server": "name",
    "vsphere_virtual_machine": "name",
    "lab_machine": "name",
}
"""Types of resources that are machines, with the attribute that a rebuild does not change."""
_BOOTSTRAP_SCRIPTS = ("bootstrap.sh", "scripts/bootstrap.sh", "bootstrap")
_INDEX = re.compile(r'\[(?:\d+|"(?:[^"\\]|\\.)*")\]')
_PRE_COMMIT_COMMAND = ("pre-commit", "run", "--all-files")
_MAX_LINE_LENGTH = 110
Change = Mapping[str, Any]


def draft_rebuild_section(root: Path, ephemeral: Sequence[str], known: Rebuild | None = None) -> str:
    """Return the `[rebuild]` section as TOML, without applying anything or changing any state.

    Args:
        root: The checkout's folder.
        ephemeral: The folders of the layers to destroy; trailing path components are enough. Only these layers are
            planned, because a plan runs external programs that may replace a persistent layer's credentials.
        known: The existing `[rebuild]` section, if any. Its commands are kept.

    Raises:
        UserError: the layers are not named, or a plan fails.

    """
    root = root.resolve()
    rebuild = replace(known or _guess_settings(root), root=root, layers=_discover_layers(root, ephemeral))
    tool = TerraformCli.find(rebuild.binary, shell.load_environment(rebuild))
    lines = [*_format_header(rebuild)]
    deleted: list[Change] = []
    with (
        rebuild_journal.lock_directory(root),
        TemporaryDirectory(prefix="draft-", dir=rebuild_journal.create_journals_dir("drafts")) as folder,
    ):
        for layer in states.resolve(rebuild):
            spec = layer.spec
            lines += [
                "",
                "[[rebuild.layers]]",
                *_format_keys(name=spec.name, folder=spec.folder, lifecycle=spec.lifecycle),
            ]
            if spec.lifecycle == "ephemeral":
                lines += _plan_layer(tool, layer, Path(folder, "plan"), deleted)
    return "\n".join([*lines, *draft_machines_section(deleted), ""])


def _discover_layers(root: Path, ephemeral: Sequence[str]) -> tuple[RebuildLayer, ...]:
    folders = sorted(_find_state_folders(root))
    if not folders:
        raise UserError(
            f"no folder below {root} has a Terraform state",
            "pass the Git checkout from which you built the cluster",
        )
    folder_list = "".join(f"\n  {folder}" for folder in folders)
    matches_by_name = {
        name: [folder for folder in folders if f"/{folder}".endswith(f"/{name.strip('/')}")]
        for name in ephemeral
    }
    if invalid_names := [name for name, matches in matches_by_name.items() if len(matches) != 1]:
        raise UserError(f"{invalid_names[0]} is not one of these layers:{folder_list}", "correct --ephemeral")
    ephemeral_folders = {folder for (folder,) in matches_by_name.values()}
    if not ephemeral_folders or ephemeral_folders == set(folders):
        raise UserError(
            f"these layers have a Terraform state:{folder_list}",
            "pass --ephemeral=FOLDER for each layer that a rebuild destroys; at least one must survive",
        )
    names = [make_slug(Path(folder).name) for folder in folders]
    return tuple(
        RebuildLayer(
            name if names.count(name) == 1 else make_slug(folder),
            folder,
            "ephemeral" if folder in ephemeral_folders else "persistent",
        )
        for name, folder in zip(names, folders, strict=True)
    )


def _find_state_folders(root: Path) -> Iterator[str]:
    """The folders with a state, or with a backend that names one."""
    for directory, subfolders, files in os.walk(root):
        subfolders[:] = [name for name in subfolders if not name.startswith(".")]
        has_state = "terraform.tfstate" in files or Path(directory, ".terraform/terraform.tfstate").is_file()
        if has_state and Path(directory) != root:
            yield Path(directory).relative_to(root).as_posix()


def _guess_settings(root: Path) -> Rebuild:
    script = next((name for name in _BOOTSTRAP_SCRIPTS if (root / name).is_file()), "")
    text = (root / script).read_text(errors="replace") if script else ""
    apply_match = re.search(r"\b(tofu|terraform) +(?:-chdir\S+ +)?apply\b", text)
    installed_binary = "tofu" if shutil.which("tofu") else "terraform"
    wrappers = (words for name, words in shell.ENVIRONMENT_WRAPPERS.items() if (root / name).is_file())
    return Rebuild(
        root=root,
        procedure=(f"./{script}",) if script else (),
        layers=(),
        binary=apply_match[1] if apply_match else installed_binary,
        environment=next(wrappers, ()),
        check=_PRE_COMMIT_COMMAND if " ".join(_PRE_COMMIT_COMMAND) in text else (),
    )


def _format_header(rebuild: Rebuild) -> Iterator[str]:
    yield "# A draft. Review it: a rebuild may delete everything that it lists."
    yield "[rebuild]"
    yield from _format_keys(root=str(rebuild.root), binary=rebuild.binary)
    if not rebuild.procedure:
        yield "# To do: the command that builds the cluster."
    yield from _format_keys(procedure=rebuild.procedure)
    if rebuild.environment:
        yield from _format_keys(environment=rebuild.environment)
    if not rebuild.check:
        yield "# To do: a read-only command that fails if a prerequisite of the procedure is missing."
    yield from _format_keys(check=rebuild.check)
    yield "# The layers must be in the order in which the procedure applies them."


def _plan_layer(tool: TerraformCli, layer: Layer, file: Path, deleted: list[Change]) -> list[str]:
    """Return the TOML lines for an ephemeral layer, and append its planned deletions to `deleted`."""
    if layer.state().empty:
        raise UserError(
            f"the layer {layer.name} has no resources", "create the draft while the cluster is running"
        )
    tool.plan_destroy(layer, file)
    with seal_plan(file) as plan:
        plan_json = tool.show(layer, plan)
    changes = [
        change
        for change in plan_json.get("resource_changes", [])
        if change["change"]["actions"] == ["delete"]
    ]
    managed_changes = [change for change in changes if change["mode"] == "managed"]
    deleted += managed_changes
    lines = [*(f"# {remark}" for remark in gate.list_unchecked_commands(plan_json))]
    lines += _format_keys(
        deletes=addresses_to_globs(change["address"] for change in managed_changes), most=len(managed_changes)
    )
    if volatile := addresses_to_globs(tool.changes(layer, file)):
        lines += [
            "# These resources have pending changes. Keep only the ones that change in every plan.",
            *_format_keys(volatile=volatile),
        ]
    return lines


def draft_machines_section(deleted: Sequence[Change]) -> list[str]:
    """Return the lines of `[rebuild.machines]`; none unless these deletions have one known type of machine."""
    kinds = {change["type"] for change in deleted} & _MACHINE_ID_ATTRIBUTES.keys()
    if len(kinds) != 1:
        return []
    (kind,) = kinds
    ids = sorted(
        str(change["change"]["before"].get(_MACHINE_ID_ATTRIBUTES[kind]))
        for change in deleted
        if change["type"] == kind
    )
    return [
        "",
        "[rebuild.machines]",
        *_format_keys(resources=f"*{kind}.*", attribute=_MACHINE_ID_ATTRIBUTES[kind], ids=ids),
    ]


def addresses_to_globs(addresses: Iterable[str]) -> list[str]:
    """Replace each resource or module index in Terraform addresses with `[*]`, and return the unique patterns."""
    return sorted({_INDEX.sub("[*]", address) for address in addresses})


def _format_keys(**values: str | int | Sequence[str]) -> Iterator[str]:
    for key, value in values.items():
        # JSON's strings, numbers and arrays are TOML's too.
        line = f"{key} = {json.dumps(value, ensure_ascii=False)}"
        if len(line) > _MAX_LINE_LENGTH:
            line = f"{key} = {json.dumps(value, ensure_ascii=False, indent=4)}"
        yield line
