"""Store the sealing key pair in a keyring that outlives a rebuild, and give the cluster the pair from there."""

import secrets
import shlex
from dataclasses import replace
from pathlib import Path

from clusterspec.lab.lab import Lab
from clusterspec.lab.units.layer_01_infrastructure import sealing_key
from clusterspec.lab.variants.backlog import programs
from clusterspec.target.graph import Unit
from clusterspec.target.inventory import StrictInventory
from clusterspec.target.inventory.services import Credential

_FOLDER = "keyring"
_PROGRAMS = ("dbus-daemon", "dbus-run-session", "gnome-keyring-daemon", "secret-tool")
_LIBRARIES = "lib/x86_64-linux-gnu"
_FILES = {"public_key": "sealing.crt", "private_key": "sealing.key"}
"""The file of layer 00 for each item of the keyring."""


def build_command(workspace: Path, item: str, *action: str) -> tuple[str, ...]:
    """Return the `secret-tool` command for an item, which has the same attributes as on the reference platform."""
    return str(workspace / _FOLDER / "secret-tool"), *action, "service", "sealed-secrets", "key", item


def completed(inventory: StrictInventory, workspace: Path) -> StrictInventory:
    """Return the inventory with the credentials of the sealing key pair read from the keyring."""
    items = {"sealing_certificate": "public_key", "sealing_key": "private_key"}
    lookups = {
        name: Credential(command=build_command(workspace, item, "lookup")) for name, item in items.items()
    }
    return replace(inventory, credentials={**inventory.credentials, **lookups})


def start(lab: Lab) -> None:
    """Fill the keyring if it is new, and install the pair that it has."""
    folder = lab.workspace / _FOLDER
    _write_programs(lab, folder)
    if not (is_filled := folder / "filled").exists():
        if not (password := folder / "password").exists():
            password.write_text(secrets.token_hex())
        for item, file in _FILES.items():
            store = build_command(lab.workspace, item, "store", f"--label={file}")
            lab.run(store, stdin=(lab.persistent / file).read_text())
        is_filled.touch()
    certificate, key = (lab.run(build_command(lab.workspace, item, "lookup")) for item in _FILES)
    sealing_key.install(lab, certificate, key)


def _write_programs(lab: Lab, folder: Path) -> None:
    """Write the scripts that run Debian's programs on the host, whose own libraries may be others."""
    tree, system = programs.artifact_folder(lab, "keyring"), lab.artifacts.system / "usr" / _LIBRARIES
    search_path = f"{tree / 'usr' / _LIBRARIES}:{tree / _LIBRARIES}:{system}"
    loader = (str(system / "ld-linux-x86-64.so.2"), "--inhibit-cache", "--library-path", search_path)
    scripts = {
        f"bin/{name}": f'#!/bin/sh\nexec {shlex.join((*loader, f"{tree}/usr/bin/{name}"))} "$@"\n'
        for name in _PROGRAMS
    }
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    (folder / "bin").mkdir(exist_ok=True)
    (folder / "bus.conf").write_text(lab.render("keyring/bus.conf"))
    for name, text in {**scripts, "secret-tool": lab.render("keyring/secret-tool")}.items():
        (folder / name).write_text(text)
        (folder / name).chmod(0o755)


UNIT: Unit[Lab] = replace(sealing_key.UNIT, start=start)
