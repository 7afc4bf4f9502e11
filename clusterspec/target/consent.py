"""Require the user's confirmation before the target is disrupted.

The user must name the cluster on the command line. In addition, the cluster's identity (the UID of its kube-system
namespace) must match ``cluster.identity`` in the inventory. The lab is exempt.
"""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from clusterspec.probes.cluster.kubeconfig import describe_kubeconfig_path
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.inventory.problem import Refusal, UserError
from clusterspec.target.target import Target
lazy from clusterspec.probes.kubernetes import Api, identity

OPTION = "--confirm-target"
PLAN_OPTION = "--confirm-plan"


@dataclass(frozen=True, slots=True)
class Consent:
    """The command-line confirmation of a rebuild.

    Attributes:
        name: The cluster name that the user confirmed.
        plan: The SHA-256 of the rebuild plan that the user confirmed.
        resume: Whether to continue an interrupted rebuild.
        procedure: Whether a resumed rebuild repeats or skips the user's own bootstrap command (the procedure)
            if that has already run. None repeats the command unless it built every Terraform layer.
        inventory: The inventory file, which receives the new identity and appears in suggested commands.
        secrets: How much the plan may read from Secrets. With "none" or "names", it trusts backups without them.
        by_pytest: Whether the command is pytest, which resumes an interrupted rebuild without an option.

    """

    name: str | None
    plan: str | None = None
    resume: bool = False
    procedure: Literal["repeat", "skip"] | None = None
    inventory: Path | None = None
    secrets: Literal["none", "names", "referenced", "keys"] = "referenced"
    by_pytest: bool = False


def read_current_identity(target: Target) -> str:
    """Return the current identity of the cluster behind the target's kubeconfig.

    Raises CannotObserve if the API does not respond or has no kube-system namespace.
    """
    return identity(Api(target.kubeconfig, target.vantages["workstation"]))


def require_consent(
    target: Target, confirmed_name: str | None, *, identify: Callable[[Target], str] = read_current_identity
) -> None:
    """Return if the target may be disrupted; call it immediately before each disruption.

    The lab and a throwaway cluster need no consent. Any other target needs its name from the command line
    (``confirmed_name``), an identity pinned in the inventory, and a cluster that still has this identity.

    Raises:
        UserError: consent is missing, or names another cluster.

    """
    if target.provider in {"lab", "throwaway"}:
        return
    name, pinned = target.inventory.cluster.name, target.inventory.cluster.identity
    if confirmed_name is None:
        raise Refusal(f"this would disrupt {name}, which is not the lab", f"to allow it, add {OPTION}={name}")
    if confirmed_name != name:
        raise Refusal(
            f"{OPTION} names {confirmed_name}, but the inventory describes {name}",
            f"correct {OPTION} or the inventory",
        )
    if target.inventory.cluster.provider == "none":
        return
    if pinned is None:
        raise Refusal(
            f"the inventory does not pin the identity of {name}",
            f'if {target.identity} is its identity, set identity = "{target.identity}" in [cluster]',
        )
    try:
        actual_identity = identify(target)
    except CannotObserve as error:
        raise UserError(
            f"the identity of {name} cannot be read: {error}",
            "restore access to the cluster's API server, and try again",
        ) from error
    if actual_identity != pinned or actual_identity != target.identity:
        raise Refusal(
            (
                f"{describe_kubeconfig_path(target.kubeconfig)} now leads to the cluster "
                f"{actual_identity}, but consent was "
                f"given for {pinned}"
            ),
            "correct the kubeconfig; after a manual rebuild, update cluster.identity",
        )
