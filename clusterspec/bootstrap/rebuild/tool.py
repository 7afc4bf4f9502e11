"""Runs OpenTofu or Terraform. Plans are stored privately and applied exactly as they were validated.

Commands run only in ephemeral layers.
"""

import contextlib
import fcntl
import hashlib
import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Callable, Generator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, cast

from clusterspec.bootstrap.rebuild.gate import NO_CHANGE_ACTIONS
from clusterspec.bootstrap.rebuild.states import Layer
from clusterspec.core.json_limits import load_json
from clusterspec.probes import memory
from clusterspec.target import watched_commands
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.watched_commands import CommandExit, TimeLimits

FORBIDDEN_VARIABLE_PREFIXES = (
    "TF_CLI_ARGS",
    "TF_WORKSPACE",
    "TF_DATA_DIR",
    "TF_FORCE_LOCAL_BACKEND",
    "TF_REATTACH_PROVIDERS",
)
"""Prefixes of environment variables that redirect Terraform to other arguments, workspaces or states."""
_DROPPED_VARIABLE_PREFIXES = ("TF_LOG", "GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE")
_COMMAND_TIMEOUT_SECONDS = 1800
_CHANGES_EXIT_STATUS = 2
"""The status of `plan -detailed-exitcode` with changes."""
# fcntl(2): no process, not even this one, can write to the file or lift the seals.
_ADD_SEALS, _ALL_SEALS = 1033, 0x1 | 0x2 | 0x4 | 0x8


def build_environment(variables: Mapping[str, str]) -> dict[str, str]:
    """Return the environment for every command of a rebuild.

    Raises UserError for a variable that would redirect Terraform to other layers, states or arguments.
    """
    if forbidden_names := sorted(name for name in variables if name.startswith(FORBIDDEN_VARIABLE_PREFIXES)):
        raise UserError(
            f"{', '.join(forbidden_names)} would change which resources OpenTofu or Terraform acts on",
            f"run `unset {' '.join(forbidden_names)}`",
        )
    inherited_variables = {
        name: value for name, value in variables.items() if not name.startswith(_DROPPED_VARIABLE_PREFIXES)
    }
    # If this file is missing, a warning precedes the JSON of `show -json`.
    if not Path(inherited_variables.get("TF_CLI_CONFIG_FILE", "")).is_file():
        inherited_variables.pop("TF_CLI_CONFIG_FILE", None)
    return {**inherited_variables, "TF_IN_AUTOMATION": "1", "TF_INPUT": "0"}


@dataclass(frozen=True, slots=True)
class TerraformCli:
    """The Terraform or OpenTofu executable, by absolute path, and its environment."""

    program: Path
    environment: Mapping[str, str]
    streams: bool
    """Whether the program supports `-json-into` for writing its JSON log to a file (OpenTofu 1.12 and later)."""

    @classmethod
    def find(cls, name: str, variables: Mapping[str, str] | None = None) -> TerraformCli:
        """Locate the executable by name or path, and detect its version. Raises UserError.

        `variables` is the environment to run it in; the default is this process's environment.
        """
        tool_environment = build_environment(os.environ if variables is None else variables)
        path = shutil.which(name, path=tool_environment.get("PATH"))
        if path is None:
            raise UserError(f"there is no program {name}", "install it, or correct rebuild.binary")
        # Not resolved: version managers install links, and look at the name by which they are called.
        tool = cls(Path(path).absolute(), tool_environment, streams=False)
        version = load_json(tool._output(Path.cwd(), "version", "-json")).get("terraform_version", "0")
        output = tool._output(Path.cwd(), "version")
        is_recent_version = tuple(map(int, version.partition("-")[0].split(".")[:2])) >= (1, 12)
        return cls(tool.program, tool_environment, streams="OpenTofu" in output and is_recent_version)

    def plan_destroy(self, layer: Layer, to: Path, *, refresh: bool = False) -> None:
        """Save a destroy plan for a layer in the file `to`.

        Without `refresh`, planning has no side effects, but providers get the data source values from the last
        apply. With `refresh`, planning runs external programs, and the plan omits objects that a provider no longer
        finds.
        """
        _require_ephemeral(layer)
        options = (f"-refresh={str(refresh).lower()}", "-input=false", "-no-color", f"-out={to}")
        self._output(layer.folder, "plan", "-destroy", *options)
        to.chmod(watched_commands.PRIVATE_FILE_MODE)

    def changes(self, layer: Layer, to: Path) -> list[str]:
        """Plan a layer as it is; return the addresses that would change, and outputs as "output NAME"."""
        _require_ephemeral(layer)
        arguments = ("plan", "-detailed-exitcode", "-input=false", "-no-color", f"-out={to}")
        code, _ = self._run(layer.folder, *arguments)
        if code not in {0, _CHANGES_EXIT_STATUS}:
            raise _build_command_error(self.program.name, "plan", layer.folder)
        if code == 0:
            return []
        with seal_plan(to) as plan:
            plan_json = self.show(layer, plan)
        changed = [
            resource["address"]
            for resource in plan_json.get("resource_changes", [])
            if resource["change"]["actions"] not in NO_CHANGE_ACTIONS
        ]
        outputs = plan_json.get("output_changes", {}).items()
        return changed + [f"output {name}" for name, change in outputs if change["actions"] != ["no-op"]]

    def show(self, layer: Layer, plan: SealedPlan) -> dict[str, Any]:
        """The JSON of a plan."""
        output = self._output(layer.folder, "show", "-json", plan.path, files=(plan.descriptor,))
        return cast("dict[str, Any]", load_json(output))

    def apply(
        self, layer: Layer, plan: SealedPlan, log: Path, limits: TimeLimits, started: Callable[[int], None]
    ) -> CommandExit:
        """Apply a plan; its event stream goes to the log."""
        _require_ephemeral(layer)
        argv = (str(self.program), "apply", "-json", "-input=false", plan.path)
        return watched_commands.run(
            argv, layer.folder, self.environment, log, limits, started=started, files=(plan.descriptor,)
        )

    def forget(self, layer: Layer, address: str) -> None:
        """Remove a resource from the state, without any other effect."""
        _require_ephemeral(layer)
        self._output(layer.folder, "state", "rm", address)

    def _output(self, folder: Path, *arguments: str, files: tuple[int, ...] = ()) -> str:
        code, output = self._run(folder, *arguments, files=files)
        if code != 0:
            raise _build_command_error(self.program.name, arguments[0], folder)
        return output

    def _run(self, folder: Path, *arguments: str, files: tuple[int, ...] = ()) -> tuple[int, str]:
        with subprocess.Popen(
            (str(self.program), *arguments),
            cwd=folder,
            env=dict(self.environment),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
            pass_fds=files,
            umask=0o077,
        ) as process:
            try:
                output, _ = process.communicate(timeout=_COMMAND_TIMEOUT_SECONDS)
            except subprocess.TimeoutExpired:
                process.send_signal(signal.SIGINT)  # never killed: it may hold the lock of a state
                process.wait()
                raise _build_command_error(self.program.name, arguments[0], folder) from None
        return process.returncode, output


def _require_ephemeral(layer: Layer) -> None:
    """Raise UserError for a persistent layer: even a plan may run programs that make new credentials."""
    if layer.spec.lifecycle != "ephemeral":
        raise UserError(
            f"{layer.name} is persistent: no command runs in it",
            "correct the layer's `lifecycle` in the inventory",
        )


def _build_command_error(program: str, verb: str, folder: Path) -> UserError:
    # Omit the output, which may contain secrets.
    return UserError(
        f"`{program} {verb}` failed in {folder}",
        "run the command in that folder, and fix the error that it reports",
    )


@dataclass(frozen=True, slots=True)
class SealedPlan:
    """An immutable in-memory copy of a plan, which ensures that the validated plan is the one applied."""

    descriptor: int
    digest: str

    @property
    def path(self) -> str:
        """Its path for a process that inherits the descriptor."""
        return f"{'/proc/self' if memory.has_memory_files() else '/dev'}/fd/{self.descriptor}"


@contextlib.contextmanager
def seal_plan(plan: Path) -> Generator[SealedPlan]:
    """Copy a plan file into memory. Raises UserError if it is missing."""
    try:
        data = plan.read_bytes()
    except OSError as error:
        raise UserError(f"the plan {plan} cannot be read: {error.strerror}", "make a new plan") from error
    descriptor = (
        _create_sealed_memfd(data) if memory.has_memory_files() else _create_unlinked_copy(data, plan.parent)
    )
    try:
        yield SealedPlan(descriptor, hashlib.sha256(data).hexdigest())
    finally:
        os.close(descriptor)


def _create_sealed_memfd(data: bytes) -> int:
    descriptor = memory.create_file("plan", data)
    fcntl.fcntl(descriptor, _ADD_SEALS, _ALL_SEALS)
    return descriptor


def _create_unlinked_copy(data: bytes, folder: Path) -> int:
    """Open a read-only, unlinked copy of a plan. Terraform cannot read a plan from a pipe."""
    with tempfile.NamedTemporaryFile(dir=folder) as file:
        descriptor = os.open(file.name, os.O_RDONLY)
        file.write(data)
    return descriptor
