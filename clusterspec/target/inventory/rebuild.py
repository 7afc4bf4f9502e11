"""The `[rebuild]` inventory tables, which tell `clusterspec rebuild` how to destroy and rebuild the cluster.

A layer is one Terraform root module. The procedure is the user's command that builds the cluster. A sentinel is a
test value that is written before the rebuild and read back afterwards, to show that data was restored. Field
docstrings become the key reference. The implementation is in `clusterspec/bootstrap/rebuild/`.
"""

import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import PurePosixPath
from typing import Annotated, Literal

from pydantic import AfterValidator, Field

from clusterspec.target.inventory import commands, kinds
from clusterspec.target.inventory.cluster import Table

SentinelName = Literal["volume", "database", "vault", "git", "sealed-secret"]
_GLOB_DESCRIPTION = 'an address of a resource, in which "*" stands for any text: "module.nodes.*"'
Glob = Annotated[str, Field(strict=True, pattern=r"\S", description=_GLOB_DESCRIPTION)]


def _validate_relative_path(text: str) -> str:
    path = PurePosixPath(text)
    if path.is_absolute() or ".." in path.parts:
        raise ValueError
    return text


_RELATIVE_PATH_DESCRIPTION = 'a path below `rebuild.root`, without ".."'
PathBelowRoot = Annotated[
    kinds.Text, AfterValidator(_validate_relative_path), Field(description=_RELATIVE_PATH_DESCRIPTION)
]


@dataclass(frozen=True, slots=True)
class RebuildLayer(Table):
    """A Terraform root module. Layers are applied in file order and destroyed in reverse order."""

    name: kinds.Label
    """the layer's name in the timeline; unique"""
    folder: PathBelowRoot
    """the root module's directory"""
    lifecycle: Literal["persistent", "ephemeral"]
    """`"persistent"`: the layer is kept and only read; `"ephemeral"`: it is destroyed and rebuilt"""
    deletes: tuple[Glob, ...] = ()
    """required for `ephemeral`: the resources that may be deleted; a plan that deletes any other is refused"""
    most: kinds.Count | None = None
    """required for `ephemeral`: the maximum number of resources to delete"""
    volatile: tuple[Glob, ...] = ()
    """for `ephemeral`: the resources that every plan changes, such as keys that expire"""
    forgets: tuple[Glob, ...] = ()
    """for `ephemeral`: `null_resource` and `terraform_data` resources whose destroy provisioner fails if there is
    nothing to remove. After such a failure, the resource is removed from the state and the layer is planned again"""
    refresh: kinds.Flag | None = None
    """for `ephemeral`: whether to refresh data sources just before the destroy, as `terraform destroy` does; default:
    `true` if the layer has any. Needed if a provider reads its token from a data source"""


@dataclass(frozen=True, slots=True)
class Machines(Table):
    """The exact set of machines that a rebuild deletes."""

    resources: Glob
    """the Terraform resource addresses of the machines"""
    attribute: kinds.Text
    """the attribute with a machine's id, such as `vm_id`"""
    ids: tuple[kinds.Text, ...]
    """the machine IDs, as strings"""


@dataclass(frozen=True, slots=True)
class Sentinel(Table):
    """Data that must survive a rebuild. The commands run on this machine; `{value}` stands for the sentinel's text."""

    plant: tuple[kinds.Text, ...]
    """a command that writes the value to the cluster and takes the backup that the rebuild restores"""
    read: tuple[kinds.Text, ...]
    """a command that prints the stored value"""


@dataclass(frozen=True, slots=True)
class Rebuild(Table):
    """How to build the cluster, and how to destroy it with `layers` or `destroy` (`docs/bootstrap/rebuild.md`)."""

    root: kinds.Folder
    """the checkout with the layers and the procedure"""
    procedure: tuple[kinds.Text, ...]
    """the command that builds the cluster, which runs in `root`"""
    layers: tuple[RebuildLayer, ...] = ()
    """one table for each Terraform layer, unless `destroy` is set"""
    binary: kinds.Text = "tofu"
    """`tofu`, `terraform`, or the path of one of them"""
    protected: tuple[Glob, ...] = ()
    """resources that are never deleted, whatever `deletes` says"""
    machines: Machines | None = None
    """the machines that a rebuild deletes"""
    deadline: kinds.Duration = 3600.0
    """the maximum duration of each destroy, and of the procedure"""
    silence: kinds.Duration = 900.0
    """a command that prints nothing for this long is considered hung"""
    backup_age: kinds.LongDuration = 26 * 3600.0
    """the maximum age of the newest snapshots that `[backups]` names"""
    restore_drill: kinds.File | None = None
    """a file that your restore test writes when it succeeds"""
    drill_age: kinds.LongDuration = 31 * 24 * 3600.0
    """the maximum age of the `restore_drill` file"""
    residue: Mapping[str, tuple[kinds.Text, ...]] = field(default_factory=dict[str, tuple[str, ...]])
    """commands that list leftovers, by kind (`machines`, `volumes`, `tokens`, `tailnet`); after the destroy, each
    must succeed and print nothing"""
    sentinels: Mapping[SentinelName, Sentinel] = field(default_factory=dict[SentinelName, Sentinel])
    """data that must survive, by its kind: `volume`, `database`, `vault`, `git`, `sealed-secret`"""
    environment: tuple[kinds.Text, ...] = ()
    """a command prefix that loads the checkout's environment, such as `["direnv", "exec", "."]` or
    `["nix", "develop", "--command"]`. Every command of the rebuild gets the variables that it sets"""
    check: tuple[kinds.Text, ...] = ()
    """a read-only command that fails if the procedure cannot start; it runs in `root` beforehand"""
    repeatable: kinds.Flag = False
    """`true`: the scenario about a second bootstrap may run the procedure on the running cluster"""
    destroy: tuple[kinds.Text, ...] | None = None
    """instead of `layers`: the command that destroys the cluster, which runs in `root` and gets no input"""
    states: tuple[PathBelowRoot, ...] | None = None
    """with `destroy`: the folders of the Terraform roots that the two commands use; default: all that have a backend"""
    outside: tuple[kinds.Text, ...] | None = None
    """with `destroy`: Terraform states, Git servers and backup stores that you know are outside the cluster, named as
    in the refusal message. Has no effect on any that are detected inside the cluster"""

    def format_command(self, command: Sequence[str]) -> str:
        """Format a command for a message, redacting its arguments if `destroy` is set."""
        return commands.redact_command(command, self.root) if self.destroy else shlex.join(command)

    @property
    def ephemeral(self) -> tuple[RebuildLayer, ...]:
        """The layers that are destroyed and built again, in the order in which they are applied."""
        return tuple(layer for layer in self.layers if layer.lifecycle == "ephemeral")

    @property
    def persistent(self) -> tuple[RebuildLayer, ...]:
        """The layers that a rebuild does not destroy."""
        return tuple(layer for layer in self.layers if layer.lifecycle == "persistent")
