"""Apply the Terraform root module that creates tailnet pre-auth keys, against Headscale on the VPS."""

import hashlib
import json
import shlex
from pathlib import Path

from clusterspec.lab.lab import Lab
from clusterspec.lab.variants.backlog import checkout
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.inventory import StrictInventory

ROOT = "terraform/tailnet-keys"
USER = "machines"
_CLIENT_SCRIPT = "headscale-of-vps"
"""The name of a script in the lab's workspace that is equivalent to `ssh root@vps headscale`."""
_LIST_KEYS_COMMAND = '"$0" preauthkeys list --user "$(cat "$0.user")"'


def completed(inventory: StrictInventory, workspace: Path) -> StrictInventory:
    """Return the inventory with the commands that run `tofu plan` for the module and list the pre-auth keys."""
    # Skip the table's header line.
    listing = (
        "sh",
        "-c",
        f'keys=$({_LIST_KEYS_COMMAND}) && echo "$keys" | tail -n +2',
        str(workspace / _CLIENT_SCRIPT),
    )
    return checkout.with_repository_commands(
        inventory, plan=("tofu", f"-chdir={ROOT}", "plan"), list_keys=listing
    )


def start(lab: Lab) -> None:
    """Give each node of this cluster a key, unless it has one."""
    client, folder = _write_client_script(lab), lab.workspace / checkout.FOLDER / ROOT
    user = _ensure_user(lab, client)
    client.with_suffix(".user").write_text(str(user))
    cluster = hashlib.sha256((lab.pki / "shared/ca.crt").read_bytes()).hexdigest()[:12]
    values = {"machines": {host.name: cluster for host in lab.nodes}, "headscale": str(client), "user": user}
    (folder / "lab.auto.tfvars.json").write_text(json.dumps(values))
    lab.run(["tofu", f"-chdir={folder}", "init", "-input=false"])
    lab.run(["tofu", f"-chdir={folder}", "apply", "-input=false", "-auto-approve"])


def _write_client_script(lab: Lab) -> Path:
    file = lab.workspace / _CLIENT_SCRIPT
    socket = lab.root("vps") / "run/headscale/headscale.sock"
    settings = file.with_suffix(".json")
    settings.write_text(json.dumps({"unix_socket": str(socket), "disable_check_updates": True}))
    # The CLI needs only the socket, so it gets no network.
    command = shlex.join(["unshare", "--net", str(lab.artifacts.bin / "headscale"), f"--config={settings}"])
    file.write_text(f'#!/bin/sh\nexec {command} "$@"\n')
    file.chmod(0o755)
    return file


def _ensure_user(lab: Lab, client: Path) -> int:
    users = json.loads(lab.run([client, "users", "list", "--output=json"])) or ()
    existing_user = next((user for user in users if user["name"] == USER), None)
    return int(
        (existing_user or json.loads(lab.run([client, "users", "create", USER, "--output=json"])))["id"]
    )


# Headscale was started in an earlier bootstrap stage, by `backlog/sni` or the `tailnet` variant.
UNIT: Unit[Lab] = Unit(name="tailnet_keys", layer=Layer.SERVICES, needs=("pki",), start=start)
