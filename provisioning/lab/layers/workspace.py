"""Run a command in the lab's copy of `platform/`, which has the states, while the lab's API is served."""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import signal
import subprocess
from typing import TYPE_CHECKING

from inventory.problem import Problem
from provisioning.identity.administration import realm_of
from provisioning.lab import machine
from provisioning.lab.lab import REPOSITORY, needed
from provisioning.lab.layers import api

if TYPE_CHECKING:
    from collections.abc import Sequence
    from pathlib import Path
    from typing import IO

    from provisioning.lab.lab import Lab

_PROVIDER = "terraform-provider-lab"
_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
_SAVING = 5.0
"""Seconds in which an interrupted command must end. It only has to save a state, which a later apply can do too."""
_LAST = 15
"""How many lines of a failed script's output an error has."""


def bootstrap(operations: api.Operations) -> None:
    """Run `bootstrap.sh` without a network. Raises as `run`, and Problem if the script itself fails."""
    log = operations.lab.state / "bootstrap.log"
    with log.open("wb") as output:
        status = run(
            operations, ("unshare", "--net", "env", "TF_CLI_ARGS=-no-color", "./bootstrap.sh"), output
        )
    if status != 0:
        last = "\n".join(log.read_text(errors="replace").splitlines()[-_LAST:])
        raise Problem(f"bootstrap.sh ended with status {status}:\n{last}", f"see {log}")


def run(operations: api.Operations, argv: Sequence[str], output: IO[bytes] | None = None) -> int:
    """Return the status of a command. If it failed after an operation had, that error is raised instead."""
    lab = operations.lab
    folder = _copy(lab)
    # With the PID, so that the command of a killed run cannot reach this one.
    socket = lab.state / f"api-{os.getpid()}.sock"
    socket.unlink(missing_ok=True)
    with api.server(socket, operations) as server:
        process = subprocess.Popen(
            argv,
            cwd=folder,
            env=_environment(lab, socket, _install(lab, folder)),
            stdin=subprocess.DEVNULL if output else None,
            stdout=output,
            stderr=output,
            # Ctrl-C reaches it only through `_end`: after a second signal, OpenTofu would not save the state.
            start_new_session=True,
        )
        try:
            while process.poll() is None:
                server.handle_request()
        finally:
            server.server_close()
            socket.unlink(missing_ok=True)
            _end(process)
    if process.returncode != 0 and operations.failure:
        raise operations.failure
    return process.returncode


def _end(process: subprocess.Popen[bytes]) -> None:
    for how in (signal.SIGINT, signal.SIGKILL):
        if process.poll() is None:
            os.killpg(process.pid, how)
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(_SAVING)


def _copy(lab: Lab) -> Path:
    """Bring the script and the layers of the copy up to date; its states remain."""
    folder = lab.state / "platform"
    for old in folder.glob("terraform/*/*.tf"):
        old.unlink()
    for pattern in (".gitignore", "bootstrap.sh", "terraform/*/*.tf"):
        for file in REPOSITORY.glob(pattern):
            to = folder / file.relative_to(REPOSITORY)
            to.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(file, to)
    return folder


def _install(lab: Lab, folder: Path) -> Path:
    """Return a configuration of OpenTofu with one source of providers: a folder that has the lab's."""
    mirror, program = lab.state / "providers", (lab.artifacts.bin / _PROVIDER).resolve()
    system = f"linux_{_ARCHITECTURES.get(os.uname().machine, os.uname().machine)}"
    link = mirror / "clusterspec.lab/clusterspec/lab/0.1.0" / system / _PROVIDER
    if link.resolve() != program:
        # These have the hash of the provider as it was built before.
        for lock in folder.glob("terraform/*/.terraform.lock.hcl"):
            lock.unlink()
        link.parent.mkdir(parents=True, exist_ok=True)
        link.unlink(missing_ok=True)
        link.symlink_to(program)
    file = lab.state / "tofu.tfrc"
    file.write_text(f'provider_installation {{\n  filesystem_mirror {{\n    path = "{mirror}"\n  }}\n}}\n')
    return file


def _environment(lab: Lab, socket: Path, configuration: Path) -> dict[str, str]:
    # A killed provider leaves its socket behind; here a sweep removes it.
    temporary = lab.state / "tmp"
    temporary.mkdir(exist_ok=True)
    inventory = lab.inventory
    return {
        # The user's settings are meant for other layers.
        **{
            name: value
            for name, value in os.environ.items()
            if not name.startswith(("TF_", "TOFU_", "OTEL_"))
        },
        machine.MARK: lab.name,
        "LAB_API": str(socket),
        "PATH": f"{lab.artifacts.bin}:{os.environ['PATH']}",
        "TMPDIR": str(temporary),
        "TF_CLI_CONFIG_FILE": str(configuration),
        "TF_IN_AUTOMATION": "1",
        "TF_VAR_clients": json.dumps([party.client_id for party in inventory.relying_parties.values()]),
        "TF_VAR_cluster": inventory.cluster.name,
        "TF_VAR_machines": json.dumps([host.name for host in lab.machines]),
        "TF_VAR_persistent_state": str(lab.persistent / "terraform.tfstate"),
        "TF_VAR_realm": realm_of(needed(inventory.identity, "identity")),
    }
