"""Run commands in the lab's platform checkout, which holds the Terraform states, while serving the lab API."""

import contextlib
import json
import os
import signal
import subprocess
from collections.abc import Callable, Generator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from socketserver import BaseServer
from typing import IO

from clusterspec.lab import machine
from clusterspec.lab.lab import Lab, require_section
from clusterspec.lab.layers import api, token
from clusterspec.lab.units.layer_01_infrastructure import git_server
from clusterspec.lab.units.layer_02_services import repository
from clusterspec.probes.network import proxy_variables
from clusterspec.target.identity.administration import realm_of
from clusterspec.target.inventory.problem import UserError

_PROVIDER = "terraform-provider-lab"
ARTIFACTS = (_PROVIDER, "opentofu", "kubernetes")
"""The artifacts needed before `bootstrap.sh` starts: its own tools, plus kubeadm and kubectl for the units."""
_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
_SHUTDOWN_SECONDS = 5.0
"""Seconds that an interrupted command has to exit. It only saves its state, which a later apply can also do."""
_TAIL_LINES = 15
"""The number of output lines quoted in the error for a failed script."""


@dataclass(frozen=True, slots=True)
class Shell:
    """The operator's shell in the checkout. The API answers only while one of its methods runs."""

    operations: api.LabOperations
    server: BaseServer
    folder: Path
    environment: Mapping[str, str]

    def run(
        self, argv: Sequence[str], output: IO[bytes] | None = None, *, kill: Callable[[], bool] = bool
    ) -> int:
        """Run a command and return its exit status. If it fails after a lab API error, raise that error instead.

        `kill` is polled during the run. When it returns True, the command gets SIGKILL and its children keep running.
        """
        process = subprocess.Popen(
            argv,
            cwd=self.folder,
            env=self.environment,
            stdin=subprocess.DEVNULL if output else None,
            stdout=output,
            stderr=output,
            # Ctrl-C reaches OpenTofu only through `_stop_process`: after a second signal it would not save its state.
            start_new_session=True,
        )
        try:
            self.serve(lambda: process.poll() is None and not kill())
        except BaseException:
            self.server.server_close()
            _stop_process(process)
            raise
        process.kill()
        if process.wait() > 0 and self.operations.failure:
            raise self.operations.failure
        return process.returncode

    def script(self, name: str, argv: Sequence[str], *, kill: Callable[[], bool] = bool) -> tuple[int, str]:
        """Run a command without a network; return its status and its output, which is also in `NAME.log`."""
        log = self.operations.lab.workspace / f"{name}.log"
        with log.open("wb") as output:
            status = self.run(("unshare", "--net", *argv), output, kill=kill)
        return status, log.read_text(errors="replace")

    def require(self, name: str, ended: tuple[int, str], status: int = 0) -> None:
        """Raise UserError, quoting the last lines of output, unless a script exited with `status`.

        `ended` is the exit status and the output that `script` returned for the script called `name`.
        """
        if ended[0] != status:
            output_tail = "\n".join(ended[1].splitlines()[-_TAIL_LINES:])
            log = self.operations.lab.workspace / f"{name}.log"
            raise UserError(f"the {name} exited with status {ended[0]}:\n{output_tail}", f"see {log}")

    def serve(self, busy: Callable[[], object]) -> None:
        """Serve lab API requests while ``busy()`` is true."""
        while busy():
            self.server.handle_request()
            self.operations.catch_up()


@contextlib.contextmanager
def open_shell(operations: api.LabOperations) -> Generator[Shell]:
    """Commit `provisioning/`, update the checkout, start the lab API and yield a shell in the checkout."""
    lab = operations.lab
    folder = _update_checkout(lab)
    # Include the PID, so that a command left over from a killed run cannot reach this server.
    socket = lab.workspace / f"api-{os.getpid()}.sock"
    socket.unlink(missing_ok=True)
    try:
        with (
            api.create_server(socket, operations) as server,
            token.serve_rotating_token(lab.workspace / "token"),
        ):
            yield Shell(operations, server, folder, _environment(lab, socket, _install_provider(lab, folder)))
    finally:
        socket.unlink(missing_ok=True)


def bootstrap(operations: api.LabOperations) -> None:
    """Run `bootstrap.sh`. Raises as `Shell.run`, and UserError if the script itself fails."""
    with open_shell(operations) as lab_shell:
        lab_shell.require(
            "bootstrap", lab_shell.script("bootstrap", ("env", "TF_CLI_ARGS=-no-color", "./bootstrap.sh"))
        )


def run(operations: api.LabOperations, argv: Sequence[str]) -> int:
    """Run one command, as `Shell.run`."""
    with open_shell(operations) as lab_shell:
        return lab_shell.run(argv)


def _stop_process(process: subprocess.Popen[bytes]) -> None:
    for signal_number in (signal.SIGINT, signal.SIGKILL):
        if process.poll() is None:
            os.killpg(process.pid, signal_number)
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(_SHUTDOWN_SECONDS)


def _update_checkout(lab: Lab) -> Path:
    """Reset the checkout to the newest commit and return its path. Git ignores, and so keeps, the Terraform states."""
    folder = lab.workspace / "platform"
    repository.commit_platform(lab)
    if not folder.exists():
        lab.run(["git", "clone", git_server.repository(lab), folder])
    lab.run(["git", "-C", folder, "fetch"])
    lab.run(["git", "-C", folder, "reset", "--hard", "@{upstream}"])
    return folder


def _install_provider(lab: Lab, folder: Path) -> Path:
    """Install the lab's provider in a local mirror, and return an OpenTofu configuration that uses only the mirror."""
    mirror, program = lab.workspace / "providers", (lab.artifacts.bin / _PROVIDER).resolve()
    system = f"linux_{_ARCHITECTURES.get(os.uname().machine, os.uname().machine)}"
    link = mirror / "clusterspec.lab/clusterspec/lab/0.1.0" / system / _PROVIDER
    if link.resolve() != program:
        # The lock files contain the hash of the previous provider build.
        for lock in folder.glob("terraform/*/.terraform.lock.hcl"):
            lock.unlink()
        link.parent.mkdir(parents=True, exist_ok=True)
        link.unlink(missing_ok=True)
        link.symlink_to(program)
    file = lab.workspace / "tofu.tfrc"
    file.write_text(f'provider_installation {{\n  filesystem_mirror {{\n    path = "{mirror}"\n  }}\n}}\n')
    return file


def base_search_path(lab: Lab) -> str:
    """Return the PATH of a shell that has not entered the checkout's environment."""
    return f"{lab.artifacts.bin}:{os.environ['PATH']}"


def _environment(lab: Lab, socket: Path, configuration: Path) -> dict[str, str]:
    # A killed provider leaves its socket in TMPDIR. Inside the workspace, it is removed together with the lab.
    temporary = lab.workspace / "tmp"
    temporary.mkdir(exist_ok=True)
    inventory = lab.inventory
    return {
        # Drop the user's Terraform settings, which are meant for the user's own modules.
        **{
            name: value
            for name, value in proxy_variables.build_direct_environment().items()
            if not name.startswith(("TF_", "TOFU_", "OTEL_"))
        },
        machine.LAB_ENV_VAR: lab.name,
        "LAB_API": str(socket),
        "PATH": f"{lab.workspace / 'platform/scripts'}:{base_search_path(lab)}",
        "TMPDIR": str(temporary),
        "XDG_STATE_HOME": str(lab.workspace / "state"),
        "TF_CLI_CONFIG_FILE": str(configuration),
        "TF_IN_AUTOMATION": "1",
        "TF_VAR_clients": json.dumps([party.client_id for party in inventory.relying_parties.values()]),
        "TF_VAR_cluster": inventory.cluster.name,
        "TF_VAR_disks": str(lab.state / "hosts"),
        "TF_VAR_machines": json.dumps([host.name for host in lab.machines]),
        "TF_VAR_persistent_state": str(lab.persistent / "terraform.tfstate"),
        "TF_VAR_realm": realm_of(require_section(inventory.identity, "identity")),
        "TF_VAR_token": str(lab.workspace / "token"),
    }
