"""Type aliases and protocols for the pytest fixtures that step definitions use."""

from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from datetime import datetime
from pathlib import Path
from typing import Any, NoReturn, Protocol

from testinfra.host import Host

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.rule import Check
from clusterspec.probes.nodes.supervised import NodeService
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts, never_give_up
from clusterspec.target.inventory import ParsedInventory
lazy from clusterspec.check.health.snapshot import Snapshot
lazy from clusterspec.probes.nameservers.transfer import Record

type GetNodeVantage = Callable[[str], Vantage]
"""Takes a node's name; returns the vantage point in that node's network."""
type OfflineNodes = frozenset[str]
"""The names of the optional nodes that were NotReady or absent when the scenario began."""
# Takes a node's name; returns a testinfra host for inspecting that node.
type OnNode = Callable[[str], Host]
type ListNodeServices = Callable[[str], tuple[NodeService, ...]]
"""Takes a node's name; returns the services that its init supervises, sorted by name."""
type ListTerminating = Callable[[], list[str]]
"""Returns the namespaces and volumes of this run's finished scenarios that are still being deleted."""
# Takes the name of a credential in the inventory; returns the path of a file with its value.
type CredentialFile = Callable[[str], Path]
type EditOwner = Callable[[str], None]
"""Takes an object as "KIND.GROUP NAMESPACE/NAME", and edits the label that names its Kustomization."""
type KillPod = Callable[[str, str], None]
"""Takes a namespace and a pod's name, and deletes the pod without a grace period."""
type InjectFault = Callable[[str], AbstractContextManager[None]]
"""Takes a fault's name; returns a context manager that injects the fault and reverts it on exit."""
# Takes a reason, and stops the scenario as unsupported on this cluster.
type StopAsUnsupported = Callable[[str], NoReturn]


class GetPodVantage(Protocol):
    """Returns the vantage point inside a pod; by default in its first container."""

    def __call__(self, namespace: str, pod: str, container: str = ..., /) -> Vantage: ...


class Wait(Protocol):
    """The type of the polling fixtures: `eventually` waits for a condition, and `holds` requires it to stay true."""

    def __call__[T](
        self,
        observe: Callable[[], T],
        until: Callable[[T], bool],
        *,
        expected: str,
        timeouts: str | Timeouts,
        abort_if: Callable[[T], str | None] = never_give_up,
        vantage: str = "",
    ) -> T:
        """Poll a condition and return the last observed value.

        Args:
            observe: A function that reads the current value.
            until: The condition that the value must meet.
            expected: A description of the condition, for the report.
            timeouts: The name of a timeout in the inventory, or explicit limits.
            abort_if: A function that returns a reason to give up early, or None to continue.
            vantage: The name of the vantage point, for the report.

        """
        ...


class RunHealthCheck(Protocol):
    """Returns the root causes of the problems that one health check finds."""

    def __call__(self, check: Check) -> Sequence[Finding]: ...


class GetHealthSnapshot(Protocol):
    """Returns the shared snapshot of cluster objects that the health checks evaluate."""

    def __call__(self) -> Snapshot: ...


class AddObservation(Protocol):
    """Adds `value` to the report under the label `what`."""

    def __call__(self, what: str, value: object, vantage: str | Vantage = ...) -> None: ...


class Attach(Protocol):
    """Attaches longer evidence, such as a log, to the scenario's report."""

    def __call__(self, name: str, content: str | bytes, media_type: str = ...) -> None: ...


class Target(Protocol):
    """The running cluster."""

    name: str
    inventory: ParsedInventory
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
    """The scenario's temporary namespace.

    `apply` takes the name of a manifest template in `steps/manifests/`, and `create` takes a complete object.
    `host_label` makes the scenario's hostnames unique, as in "web-<host_label>.<domain>".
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


type ReadFolder = Callable[[str, str], Mapping[str, str]]
"""``read_folder(branch, folder)`` returns a folder's files from the platform's Git repository."""
type EditFile = Callable[[str, str, Callable[[str], str]], None]
"""``edit_file(branch, path, change)`` commits a change to a file in the platform's Git repository."""


class GitBranch(Protocol):
    """The scenario's temporary branch in the platform's Git repository.

    `push` replaces all files on the branch with `files`, which maps paths to contents.
    """

    name: str

    def push(self, files: Mapping[str, str]) -> str: ...


class Phase(Protocol):
    """The record of running one unit during a bootstrap.

    `started` is a Unix timestamp. `outcome` is "ready" if the unit's readiness check passed.
    """

    layer: str
    unit: str
    started: float
    seconds: float
    outcome: str
    detail: str


class Bootstrap(Protocol):
    """The record of one run that provisioned the cluster.

    Attributes:
        from_nothing: Whether the run started without an existing cluster.
        planned: The names of the units that were supposed to run.
        needs: The dependencies of each unit, keyed by unit name.

    """

    from_nothing: bool
    phases: Sequence[Phase]
    planned: Sequence[str]
    needs: Mapping[str, Sequence[str]]
    finished: datetime


class Provider(Protocol):
    """Builds and destroys the cluster under test."""

    @property
    def failed_phase(self) -> str:
        """The phase at which this run's rebuild has stopped without a working cluster, or ""."""
        ...

    def build(self) -> Target: ...
    def destroy(self) -> None: ...
    def generation(self) -> str:
        """Return an identifier for the current build of the cluster, or "" if the cluster is not built."""
        ...

    def persistent(self) -> Mapping[str, str]:
        """Return the state fingerprint of each provisioning layer that survives a rebuild, keyed by layer name."""
        ...
