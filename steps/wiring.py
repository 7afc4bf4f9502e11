"""The types of the fixtures that steps use."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from datetime import datetime
from pathlib import Path
from typing import Any, NoReturn, Protocol, TypeAlias, TypeVar

from testinfra.host import Host

from clusterspec.findings.finding import Finding
from clusterspec.findings.rule import Check
from clusterspec.health.snapshot import Snapshot
from clusterspec.inventory import Inventory
from clusterspec.probes.nameservers.transfer import Record
from clusterspec.probes.nodes.supervised import NodeService
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts, never

T = TypeVar("T")

At: TypeAlias = Callable[[str], Vantage]
"""Takes a node's name; returns the vantage point in that node's network."""
Away: TypeAlias = frozenset[str]
"""The names of the optional nodes that were away when the scenario began."""
OnNode: TypeAlias = Callable[[str], Host]
ServicesOn: TypeAlias = Callable[[str], tuple[NodeService, ...]]
"""Takes a node's name; returns the services that its init supervises, sorted by name."""
BeingRemoved: TypeAlias = Callable[[], list[str]]
"""Returns the namespaces and volumes of this run's finished scenarios that are still being deleted."""
CredentialFile: TypeAlias = Callable[[str], Path]
EditOwner: TypeAlias = Callable[[str], None]
"""Takes an object as "KIND.GROUP NAMESPACE/NAME", and edits the label that names its Kustomization."""
KillPod: TypeAlias = Callable[[str, str], None]
"""Takes a namespace and a pod's name."""
Inject: TypeAlias = Callable[[str], AbstractContextManager[None]]
"""Takes a fault's slug; the target has the fault inside the `with` block."""
SayUnsupported: TypeAlias = Callable[[str], NoReturn]


class InPod(Protocol):
    """Returns the vantage point inside a pod; by default in its first container."""

    def __call__(self, namespace: str, pod: str, container: str = ..., /) -> Vantage: ...


class Wait(Protocol):
    """`probes.waiting.eventually` or `holds`. timeouts: a name in the inventory, or a bound that a feature states."""

    def __call__(
        self,
        observe: Callable[[], T],
        until: Callable[[T], bool],
        *,
        expected: str,
        timeouts: str | Timeouts,
        abort_if: Callable[[T], str | None] = never,
        vantage: str = "",
    ) -> T: ...


class Unhealthy(Protocol):
    """Returns the root causes of the problems that one health check finds."""

    def __call__(self, check: Check) -> Sequence[Finding]: ...


class JudgedObjects(Protocol):
    """Returns the snapshot that the scenarios about objects share."""

    def __call__(self) -> Snapshot: ...


class Observed(Protocol):
    """Records `value` as the observation of `what`."""

    def __call__(self, what: str, value: object, vantage: str | Vantage = ...) -> None: ...


class Attach(Protocol):
    """Keeps evidence that is longer than a line."""

    def __call__(self, name: str, content: str | bytes, media_type: str = ...) -> None: ...


class Target(Protocol):
    """The running cluster."""

    name: str
    inventory: Inventory
    kubeconfig: Path
    identity: str
    vantages: Mapping[str, Vantage]


class Power(Protocol):
    """Switches hosts off and on; those that are off at the end of a scenario are switched on."""

    def off(self, node: str) -> None: ...
    def on(self, node: str) -> None: ...
    def is_on(self, node: str) -> bool: ...


class Router(Protocol):
    """Switches the router between the cluster and the internet; it is on after the scenario."""

    def off(self) -> None: ...
    def on(self) -> None: ...


class Scratch(Protocol):
    """The scenario's own namespace. `apply` takes the name of a template in `steps/manifests/`, `create` an object.

    host_label: the end of the host names of its Ingresses, before the domain.
    """

    namespace: str
    host_label: str

    def apply(self, manifest: str, **values: object) -> None: ...
    def apply_in(self, namespace: str, manifest: str, **values: object) -> None: ...
    def create(self, document: dict[str, Any]) -> None: ...
    def delete(self, kind: str, name: str) -> None: ...


class ScratchZone(Protocol):
    """The scenario's own zone at the cluster's name server; `fill` creates it with `count` records."""

    name: str

    def fill(self, count: int) -> frozenset[Record]: ...


ReadFolder: TypeAlias = Callable[[str, str], Mapping[str, str]]
"""``read_folder(branch, folder)`` returns a folder's files from the platform's Git repository."""
EditFile: TypeAlias = Callable[[str, str, Callable[[str], str]], None]
"""``edit_file(branch, path, change)`` commits a change to a file in the platform's Git repository."""


class GitBranch(Protocol):
    """The scenario's own branch in the platform's Git repository; `push` replaces all its files, by path."""

    name: str

    def push(self, files: Mapping[str, str]) -> str: ...


class Phase(Protocol):
    """One unit of one bootstrap. started: Unix time; outcome: "ready" when its gate passed."""

    layer: str
    unit: str
    started: float
    seconds: float
    outcome: str
    detail: str


class Bootstrap(Protocol):
    """One bootstrap. planned: its units; needs: the units that each unit needs."""

    from_nothing: bool
    phases: Sequence[Phase]
    planned: Sequence[str]
    needs: Mapping[str, Sequence[str]]
    finished: datetime


class Provider(Protocol):
    """Builds and destroys the target. generation: identifies this build; "" when there is none."""

    def build(self) -> Target: ...
    def destroy(self) -> None: ...
    def generation(self) -> str: ...
    def persistent(self) -> Mapping[str, str]: ...
