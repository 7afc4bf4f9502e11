"""Runs the command given to ``clusterspec verify``, making sure that it targets the verified cluster.

An example is ``clusterspec verify -- helm upgrade …``. In this module, ``words`` is the command's argument list,
``access`` is the kubeconfig context of the verified cluster, and an identity is the unique id of a cluster.
"""

import os
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

from clusterspec.probes.cluster.kubeconfig import Kubeconfig
from clusterspec.probes.vantage import LocalVantage
from clusterspec.target.guard import contexts, isolation
from clusterspec.target.guard.contexts import Command, Identities
from clusterspec.target.inventory.problem import UserError

_PROCESS_LOCAL_PATHS = ("/dev/fd/", "/dev/stdin", "/proc/")
_WORKSTATION = LocalVantage("workstation")


def require_same_cluster(words: Sequence[str], access: Kubeconfig, environment: Mapping[str, str]) -> None:
    """Raise ``UserError`` unless a command's own options and variables provably lead to the verified cluster."""
    _check_overrides(Command(words, environment, Path.cwd()), access, Identities(_WORKSTATION))


def require_current_cluster(access: Kubeconfig, inventory: Path) -> None:
    """Raise ``UserError`` if kubectl's current cluster differs from an implicitly loaded inventory's."""
    current = contexts.read_context(Command((), os.environ, Path.cwd()).resolve_paths())
    if current and not Identities(_WORKSTATION).is_same_cluster(current, access):
        raise UserError(
            f"the command would run in the current context {current.context} ({current.server}), "
            f"but {inventory} describes the context {access.context} ({access.server})",
            (
                "switch the kubeconfig context, or use the inventory's cluster for the command too: "
                f"--inventory={inventory}"
            ),
        )


def query_identity(access: Kubeconfig) -> str | None:
    """Return the cluster's identity; None if it is unknown, as for a user who is limited to one namespace."""
    identity = Identities(_WORKSTATION).query(access)
    return identity if isinstance(identity, str) else None


def run(words: Sequence[str], access: Kubeconfig, identity: str | None = None) -> str:
    """Run a command with a kubeconfig that holds only this cluster. Return its error, or "" on success.

    Raises ``UserError`` if the cluster does not have this identity, or the command selects another cluster.
    """
    command, identities = Command(words, os.environ, Path.cwd()), Identities(_WORKSTATION)
    if identity and (actual := identities.query(access)) != identity:
        observed = f"leads to the cluster {actual}" if isinstance(actual, str) else f"failed: {actual}"
        raise UserError(
            f"the command is for the cluster {identity}, but the context {access.context} {observed}",
            "use the right kubeconfig and context; after a manual rebuild, update cluster.identity",
        )
    overrides = [
        context for context in _check_overrides(command, access, identities) if context.files == access.files
    ]
    files = [
        file for file in access.files if file.is_file() and not str(file).startswith(_PROCESS_LOCAL_PATHS)
    ]
    with isolation.isolate(
        command, files, [access, *overrides, *identities.find_aliases(access)]
    ) as environment:
        status = subprocess.run(words, check=False, env=environment).returncode
    failure = f"was killed by signal {-status}" if status < 0 else f"has failed with status {status}"
    return f"{Path(words[0]).name} {failure}" if status else ""


def _check_overrides(command: Command, access: Kubeconfig, identities: Identities) -> list[Kubeconfig]:
    overrides = list(command.find_overrides(access.files))
    for setting, other in overrides:
        if not identities.is_same_cluster(other, access):
            raise UserError(
                f"{setting} points {Path(command.words[0]).name} to the context {other.context} "
                f"({other.server}), but the context {access.context} ({access.server}) would be verified, "
                "and the two do not report the same cluster identity",
                "put --context or --kubeconfig only before `--`; the command after `--` inherits the setting",
            )
    return [context for _, context in overrides]
