"""The HTTP API, on a Unix socket, that the lab's Terraform provider calls instead of a hypervisor API.

`POST /METHOD/ARGUMENT/…` calls a method of `LabOperations`. The serving thread handles one request at a time, so that
an interrupt reaches the bootstrap units and no work outlives this process.

`bootstrap.sh` runs `tofu apply` for each layer in turn. The provider calls `create` for each resource, which runs the
units behind that resource. The script then calls `converge`, which runs the layer's remaining units and waits for them.

The `owner` variant simulates a script that exits while Flux is still reconciling. That script first calls `hurry`, so
`converge` returns at once for the last layer. `Shell.serve` calls `catch_up` after the response, which does the work.
"""

import contextlib
import socketserver
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any
from urllib.parse import unquote

from clusterspec.lab.lab import Lab
from clusterspec.lab.layers.resources import RESOURCE_TYPES
from clusterspec.lab.units.layer_02_services import repository
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import eventually
from clusterspec.target.converge import (
    START_TIMEOUTS,
    FindMissingArtifacts,
    ProvisioningFailed,
    converge,
    no_missing_artifacts,
)
from clusterspec.target.events import Listener
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.inventory.problem import UserError


@dataclass(slots=True)
class LabOperations:
    """The operations that the Terraform provider and `bootstrap.sh` can request.

    Attributes:
        build: The label of this build's progress events.
        complete: A function that is called when the last layer has converged.
        ready: The units that have run during this apply. Each runs once, however many resources it creates.
        failure: The first error of this apply.
        hurried: Whether `bootstrap.sh` may exit without waiting for the last layer to converge.
        owed: Whether convergence of the last layer was requested and deferred, so that `catch_up` must do it.
        lacking: A function that returns which of a unit's artifacts (programs and images) are still being
            built.

    """

    lab: Lab
    units: Mapping[str, Unit[Lab]]
    build: str
    listener: Listener
    complete: Callable[[], None]
    ready: set[str] = field(default_factory=set[str])
    failure: Exception | None = None
    hurried: bool = False
    owed: bool = False
    lacking: FindMissingArtifacts = no_missing_artifacts

    def hurry(self) -> None:
        """Let the script exit while Flux is still reconciling, by deferring the last layer's convergence."""
        self.hurried = True

    def catch_up(self) -> None:
        """Converge the last layer if `hurry` deferred it."""
        if self.owed:
            self.owed = self.hurried = False
            self.converge(str(max(Layer)))

    def begin(self) -> None:
        """Reset the per-apply state at the start of a Terraform plan or apply."""
        self.ready.clear()
        self.failure = None

    def create(self, kind: str, name: str) -> str:
        """Create an object, or adopt the existing one; return its id."""
        self._raise_if_failed()
        self.lab.state.mkdir(parents=True, exist_ok=True, mode=0o700)
        resource_type = RESOURCE_TYPES[kind]
        unit = self.units[resource_type.unit]
        if resource_type.create:
            resource_type.create(self.lab, name)
        else:
            # After `hurry`, the last layer runs only the units that this resource needs; `catch_up` runs the others.
            runs_whole_layer = resource_type.whole_layer and not (self.hurried and unit.layer is max(Layer))
            self._run_units(unit.layer, None if runs_whole_layer else self._with_dependencies(unit))
        if not (resource_id := self.read(kind, name)):
            raise ProvisioningFailed(unit, f"the unit did not create the {kind} {name}")
        return resource_id

    def read(self, kind: str, name: str) -> str:
        """Return the id of an object; "" if it does not exist."""
        self._raise_if_failed()
        description = f"the {kind} {name}"

        def observe() -> str:
            try:
                return RESOURCE_TYPES[kind].read(self.lab, name)
            except ConnectionError as error:
                raise CannotObserve(description, "this machine", str(error)) from error

        try:
            return eventually(
                observe, lambda _: True, expected=f"{description} can be read", timeouts=START_TIMEOUTS
            )
        except (CannotObserve, OSError) as error:
            raise ProvisioningFailed(self.units[RESOURCE_TYPES[kind].unit], str(error)) from error

    def delete(self, kind: str, name: str, planned: str) -> None:
        """Delete an object if it exists. Raises UserError if its id differs from the id in the plan."""
        if not (actual_id := self.read(kind, name)):
            return
        if actual_id != planned:
            raise UserError(
                f"the {kind} {name} has id {actual_id}, but the plan expects {planned}", "make a new plan"
            )
        self.ready.clear()
        (self.lab.state / "generation").unlink(missing_ok=True)  # the lab no longer counts as complete
        RESOURCE_TYPES[kind].delete(self.lab, name)
        if self.read(kind, name):
            raise UserError(f"the {kind} {name} still exists after its deletion", "delete it again")

    def converge(self, layer: str) -> None:
        """Run the units of a layer that its apply has not run, and wait for their gates."""
        self.lab.state.mkdir(parents=True, exist_ok=True, mode=0o700)
        if self.hurried and Layer(layer) is max(Layer):
            self.owed = True
            return
        self._run_units(Layer(layer))
        self.ready.clear()
        if Layer(layer) is max(Layer):
            self.complete()

    def converge_all(self) -> None:
        """Commit the repository and run every layer, for a platform without `bootstrap.sh`."""
        if not self.lab.is_subset:
            repository.commit_platform(self.lab)
        for layer in Layer:
            self.converge(str(layer))

    def _raise_if_failed(self) -> None:
        # Fail fast. Otherwise every queued resource would wait for the full timeout again.
        if self.failure:
            raise self.failure

    def _with_dependencies(self, unit: Unit[Lab]) -> set[str]:
        needs = (self.units[name] for name in unit.needs)
        return {unit.name}.union(
            *(self._with_dependencies(need) for need in needs if need.layer is unit.layer)
        )

    def _run_units(self, layer: Layer, only: set[str] | None = None) -> None:
        """Run a layer's pending units. Dependencies on earlier layers are assumed to be ready."""
        pending = {name for name, unit in self.units.items() if unit.layer is layer} - self.ready
        names = pending if only is None else pending & only
        units = (self.units[name] for name in sorted(names))
        try:
            with self._share_connections(layer):
                converge(
                    (
                        replace(unit, needs=tuple(need for need in unit.needs if need in names))
                        for unit in units
                    ),
                    self.lab,
                    build=self.build,
                    listener=self.listener,
                    lacking=self.lacking,
                )
        except ProvisioningFailed as failed:
            later = (name for name, unit in self.units.items() if layer < unit.layer)
            failed.never_started = tuple(sorted({*failed.never_started, *(pending - names), *later}))
            raise
        self.ready |= names

    def _share_connections(self, layer: Layer) -> contextlib.AbstractContextManager[None]:
        """Share API connections among readiness gates, because a TLS handshake costs more than a poll."""
        if layer > Layer.INFRASTRUCTURE:
            with contextlib.suppress(CannotObserve):  # each unit reports the error itself
                return self.lab.api().burst
        return contextlib.nullcontext()


class _Server(socketserver.UnixStreamServer):
    # OpenTofu sends ten requests at once, and Go does not wait for room in the queue.
    request_queue_size = 128
    timeout = 0.05


def create_server(socket: Path, operations: LabOperations) -> socketserver.UnixStreamServer:
    """Create the listening server. Its `handle_request` serves one request, or times out after a moment."""
    endpoints = (
        operations.begin,
        operations.create,
        operations.read,
        operations.delete,
        operations.converge,
        operations.hurry,
    )
    methods: dict[str, Callable[..., str | None]] = {method.__name__: method for method in endpoints}

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            _, method, *arguments = map(unquote, self.path.split("/"))
            try:
                status, text = HTTPStatus.OK, methods[method](*arguments) or ""
            except Exception as error:  # noqa: BLE001 - raised again when the command has ended
                operations.failure = operations.failure or error
                # Without the cause: it may quote a secret, and nothing redacts what OpenTofu prints.
                message = error.says if isinstance(error, UserError) else type(error).__name__
                status, text = HTTPStatus.INTERNAL_SERVER_ERROR, f"{message}\n"
            with contextlib.suppress(ConnectionError):  # the client was interrupted
                self.send_response(status)
                self.send_header("Content-Length", str(len(text.encode())))
                self.end_headers()
                self.wfile.write(text.encode())

        def log_message(self, format: str, *args: Any) -> None:  # noqa: A002 - the base class uses this name
            """Suppress request logging, because the units emit their own events."""

    return _Server(str(socket), Handler)
