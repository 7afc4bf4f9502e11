"""The MCP tools. Each tool translates an agent's arguments into one read-only command line.

The arguments are untrusted. No argument selects a file, a cluster or a program, or can be parsed as an option.
"""

import json
from abc import abstractmethod
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated, Any, NamedTuple

from pydantic import BaseModel, ConfigDict, Field

from clusterspec.core import paths
from clusterspec.reports.record import gitignore
from clusterspec.target import kubeconfig

Schema = dict[str, Any]
_Namespace = Annotated[
    str,
    Field(
        pattern=r"^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)?$",
        description="Limit to this namespace. Default: all namespaces.",
    ),
]
_MAX_SECONDS = 3600
_SECRETS_BLIND_SPOT = (
    "The keys of Secrets were not read, so a missing key or a changed value is not detected. "
    "The operator can start the server without --secrets."
)
_NETWORK_BLIND_SPOT = "No website was requested. The operator can start the server with --network."
_SCENARIOS_BLIND_SPOT = (
    "Journeys, data canaries and CronJobs never run through MCP, because they can write. "
    "The operator can run `clusterspec verify` with an inventory."
)
_STRING_ARRAY: Schema = {"type": "array", "items": {"type": "string"}}
_OBJECT_ARRAY: Schema = {"type": "array", "items": {"type": "object"}}


@dataclass(frozen=True, slots=True)
class ServerConfig:
    """The server's startup options, which each tool receives as `setting`.

    Attributes:
        access: The kubeconfig and context that were selected at startup.
        folder: The Git checkout of the cluster's manifests.
        out: The directory of saved runs.
        accepted: A TOML file with the findings to ignore, or None.
        network: Whether the tools may also send requests to the cluster's websites.
        authorities: A PEM file of additional CA certificates for those requests, or None.
        secrets: How much the tools may read from Secrets: the value of `--secrets`, or None for the default.

    """

    access: kubeconfig.Kubeconfig
    folder: Path
    out: Path
    accepted: Path | None = None
    network: bool = False
    authorities: Path | None = None
    secrets: str | None = None

    def cluster(self) -> list[str]:
        """Return the options that select the original cluster, even if the kubeconfig has since changed."""
        renewed = kubeconfig.load_context(self.access.path)
        return [f"--kubeconfig={renewed.path}", *_format_option("accepted", self.accepted)]

    def websites(self, option: str) -> list[str]:
        """Return the options that enable the website checks, if the server was started with --network."""
        return [option, *_format_option("ca-file", self.authorities)] if self.network else []

    def build_secrets_options(self) -> list[str]:
        """Return the option that limits what is read from Secrets, unless it has its default value."""
        return _format_option("secrets", self.secrets)

    def list_blind_spots(self) -> list[str]:
        """Return what the startup options hide from check and verify."""
        is_hidden = {
            _SECRETS_BLIND_SPOT: self.secrets in {"none", "names"},
            _NETWORK_BLIND_SPOT: not self.network,
        }
        return [blind_spot for blind_spot, applies in is_hidden.items() if applies]

    def empty_folder(self) -> Path:
        """Return an empty working directory.

        Commands load an inventory file and test suite from their working directory, and those could run programs.
        """
        gitignore.create_ignored_folder(self.out)
        (self.out / "empty").mkdir(parents=True, exist_ok=True)
        return self.out / "empty"


class Command(NamedTuple):
    """The arguments after ``clusterspec``, and the working directory."""

    words: Sequence[str]
    folder: Path


class Tool(BaseModel):
    """The arguments of one call. The agent reads the docstring of each subclass."""

    model_config = ConfigDict(extra="forbid", strict=True, frozen=True)

    @abstractmethod
    def command(self, setting: ServerConfig) -> Command:
        """Build the command that handles the call."""

    def list_blind_spots(self, setting: ServerConfig) -> list[str]:  # noqa: ARG002 - subclasses use it
        """Return what this server cannot detect in such a call."""
        return []

    @classmethod
    def answer(cls) -> Schema | None:
        """Return the schema of the command's JSON output, or None if it prints built-in documentation."""
        return None


class Check(Tool):
    """Report what is broken in the cluster, the root causes, and what to do next. Takes seconds.

    Also call this before a change made outside Git, so that `verify` has a baseline to compare with.
    """

    namespace: _Namespace = ""

    def command(self, setting: ServerConfig) -> Command:
        """Build the command. A bare --network is avoided because it would run scenarios."""
        options = (
            *_format_option("namespace", self.namespace),
            *setting.websites("--network=websites"),
            *setting.build_secrets_options(),
        )
        return Command(
            ["check", "--short", f"--run-dir={setting.out}", *setting.cluster(), *options], setting.folder
        )

    def list_blind_spots(self, setting: ServerConfig) -> list[str]:
        """Return the blind spots of the startup options."""
        return setting.list_blind_spots()

    @classmethod
    def answer(cls) -> Schema:
        """Return the schema of --short, allowing for keys that later versions add."""
        brief = json.loads((paths.PACKAGE / "reports/exports/brief.schema.json").read_text(encoding="utf-8"))
        del brief["$defs"]["entry"]["additionalProperties"]
        return {key: brief[key] for key in ("type", "required", "properties", "$defs")}


class Verify(Tool):
    """Wait until the cluster has applied a pushed commit and settled, then report whether anything broke.

    The verdict is red only for new problems. Unknown does not mean success: read `pending` and `undecided`. Can take
    minutes. Green covers only what was exercised: report the other objects in `coverage`.
    """

    revision: str = Field(
        default="",
        pattern=r"^([0-9A-Za-z_@][0-9A-Za-z_@./^~{}+-]*)?$",
        max_length=255,
        description="A commit, or a ref such as HEAD. Default: the pushed commit, or any change since the last check.",
    )
    timeout_seconds: int = Field(
        default=600, ge=1, le=_MAX_SECONDS, description="How long to wait for the cluster to settle."
    )
    allow_data_loss: list[Annotated[str, Field(pattern=r"^[a-z0-9-]{1,63}/[a-z0-9.-]{1,253}$")]] = Field(
        default=[],
        max_length=100,
        description="PVCs, as namespace/name, whose data the user has agreed to delete.",
    )

    def command(self, setting: ServerConfig) -> Command:
        """Build the command without an inventory, whose scenarios would create objects."""
        in_git = any((folder / ".git").exists() for folder in (setting.folder, *setting.folder.parents))
        options = (
            *("--profile=none", f"--timeout={self.timeout_seconds}s", f"--run-dir={setting.out}"),
            *(f"--allow-data-loss={pvc}" for pvc in self.allow_data_loss),
            *_format_option("revision", self.revision),
            *_format_option("repository", setting.folder if in_git else None),
            *setting.websites("--network=websites"),
            *setting.build_secrets_options(),
        )
        return Command(["verify", "--short", *setting.cluster(), *options], setting.empty_folder())

    def list_blind_spots(self, setting: ServerConfig) -> list[str]:
        """Also name the tests that only the command line runs."""
        return [*setting.list_blind_spots(), _SCENARIOS_BLIND_SPOT]

    @classmethod
    def answer(cls) -> Schema:
        """Return the schema of ``check``, extended with the keys that describe a change."""
        schema = Check.answer()
        schema["properties"] |= {
            "revision": {"description": "The commit that the cluster has applied."},
            "compared_with": {"description": "The earlier run."},
            "mended": {
                **_STRING_ARRAY,
                "description": "Problems that the change resolved or that disappeared.",
            },
            "reverted": {**_STRING_ARRAY, "description": "Reverted problems that were not checked again."},
            "still_there": {
                **_STRING_ARRAY,
                "description": "Problems that existed before the change and remain.",
            },
            "unrelated": {
                **_STRING_ARRAY,
                "description": "New problems that the change did not cause.",
            },
            "removed": {**_STRING_ARRAY, "description": "The objects that the change removed."},
            "observed": {
                "type": "string",
                "description": "The checks on which the verdict is based, and those that were skipped.",
            },
            "coverage": {
                "type": "object",
                "description": "What used each changed object (`evidence`), and what would exercise it (`next`).",
            },
            "pending": {**_STRING_ARRAY, "description": "Syncs and rollouts that have not finished."},
        }
        return schema


class Backups(Tool):
    """List each PVC and database with its backups. Red if a backup fails, is overdue or was removed.

    Call this before a change that may delete or migrate data. Green does not mean backed up: read `headline`.
    """

    namespace: _Namespace = ""

    def command(self, setting: ServerConfig) -> Command:
        """Build the command, which only lists backups and restores nothing."""
        options = (
            f"--run-dir={setting.out}",
            *_format_option("namespace", self.namespace),
            *setting.build_secrets_options(),
        )
        return Command(["backups", "--output=json", *setting.cluster(), *options], setting.folder)

    @classmethod
    def answer(cls) -> Schema:
        """Return the schema of the top-level keys."""
        data = {
            **_OBJECT_ARRAY,
            "description": "A row for each PVC and database, with the `state` of its backup.",
        }
        properties = {
            "headline": {"type": "string"},
            "without_backup": {"type": "integer", "description": "How many volumes have no complete backup."},
            "data": data,
            "problems": _OBJECT_ARRAY,
            "warnings": _OBJECT_ARRAY,
            "remarks": _STRING_ARRAY,
        }
        return {"type": "object", "properties": properties, "required": [*properties]}


class NextNode(Tool):
    """Check whether it is safe to drain and restart the next node. Only a green verdict means safe."""

    wait_seconds: int = Field(
        default=0,
        ge=0,
        le=_MAX_SECONDS,
        description="Retry for up to this many seconds until a node can be drained safely.",
    )

    def command(self, setting: ServerConfig) -> Command:
        """Build the command, which only checks and drains nothing."""
        wait_option = _format_option("wait", f"{self.wait_seconds}s" if self.wait_seconds else None)
        return Command(
            [
                "next-node",
                "--output=json",
                *setting.cluster(),
                *wait_option,
                *setting.build_secrets_options(),
            ],
            setting.folder,
        )

    @classmethod
    def answer(cls) -> Schema:
        """Return the schema of the top-level keys."""
        scenarios = {**_OBJECT_ARRAY, "description": "Each condition, with its `verdict` and its `problems`."}
        properties = {"scenarios": scenarios, "remarks": _STRING_ARRAY}
        return {"type": "object", "properties": properties, "required": [*properties]}


class Explain(Tool):
    """Explain a finding's `reason` or a scenario id, and what to do. Does not contact the cluster."""

    name: str = Field(
        pattern=r"^[0-9A-Za-z][0-9A-Za-z_./\[\] -]*$",
        max_length=255,
        description="A reason or scenario id, such as CrashLoopBackOff.",
    )

    def command(self, setting: ServerConfig) -> Command:
        """Build the command. The name cannot start with a dash, so it is never parsed as an option."""
        return Command(["explain", self.name], setting.empty_folder())


TOOLS: Mapping[str, type[Tool]] = {
    "check": Check,
    "verify": Verify,
    "backups": Backups,
    "next_node": NextNode,
    "explain": Explain,
}


def _format_option(name: str, value: str | Path | None) -> list[str]:
    """Format an option as one argument, so its value cannot be parsed as an option. Omit it if unset."""
    return [f"--{name}={value}"] if value else []
