"""Defines the interface of providers and selects the provider for a test run.

A provider attaches to an existing cluster, builds the lab, or rebuilds a user's cluster first.
"""

import importlib
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Protocol

from clusterspec.target.consent import Consent
from clusterspec.target.events import Listener, NullListener
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.target import Target


@dataclass(frozen=True, slots=True)
class ProviderOptions:
    """The user's options for one run.

    Attributes:
        keep: Whether to leave a newly built cluster running after the run.
        build: The label that identifies this build in progress events.
        rebuild: The command-line confirmation to rebuild the user's cluster; None to only attach to it.
        identity: The cluster's identity, if another process of this run has verified it. Attaching then needs no
            API call.
        kubeconfig: That process's copy of the kubeconfig, which still works if the original files change.
        obstacles: Finds problems in a checkout's files that would make a rebuild fail.

    """

    keep: bool = False
    build: str = "bootstrap"
    listener: Listener = field(default_factory=NullListener)
    rebuild: Consent | None = None
    identity: str = ""
    kubeconfig: Path | None = None
    obstacles: Callable[[Path], Sequence[str]] | None = None


@dataclass(frozen=True, slots=True)
class LeftoverResources:
    """Descriptions of the resources that remain after a destroy."""

    things: tuple[str, ...]

    @property
    def nothing(self) -> bool:
        """Whether nothing is left."""
        return not self.things

    def __str__(self) -> str:
        return "; ".join(self.things) or "nothing is left"


class Provider(Protocol):
    """Builds a target or attaches to it. Every method raises ``UserError`` for an error that the user can correct."""

    @property
    def capabilities(self) -> frozenset[str]:
        """The capabilities of this provider's targets."""
        ...

    def check(self) -> None:
        """Check whether ``build`` or ``attach`` can work, without changing anything."""
        ...

    def build(self) -> Target:
        """Build the cluster from nothing, or complete a partial one."""
        ...

    def attach(self) -> Target:
        """Attach to a running cluster."""
        ...

    def destroy(self) -> None:
        """Remove everything that ``build`` created, except the persistent keys. Succeeds if nothing exists."""
        ...


# Names, not classes: the lab's modules are imported only when needed.
_PROVIDERS: Mapping[str, str] = {
    "existing": "clusterspec.target.existing:ExistingProvider",
    "lab": "clusterspec.lab.provider:create_for_run",
    "none": "clusterspec.target.no_cluster:NoClusterProvider",
    "terraform": "clusterspec.bootstrap.rebuild.provider:RebuildProvider",
}


def provider_for(inventory: ParsedInventory, options: ProviderOptions) -> Provider:
    """Return the provider that the inventory names; nothing is checked yet. Raises UserError."""
    provider_name = "terraform" if options.rebuild else inventory.cluster.provider
    module, _, name = _PROVIDERS[provider_name].partition(":")
    provider: Provider = getattr(importlib.import_module(module), name)(inventory, options)
    return provider
