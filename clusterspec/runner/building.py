"""Wraps the run's provider and records every bootstrap, in whichever process it runs."""

import dataclasses
import json
from collections.abc import Callable, Generator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from clusterspec.bootstrap.repository import obstacles
from clusterspec.runner import options
from clusterspec.runner.display import build_listener
from clusterspec.runner.scheduling.ordering import get_shared_state
from clusterspec.target import provider as providers
from clusterspec.target.events import ArtifactWaitTimer, ListenerGroup, NullListener, Outcome, PhaseEvent
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.provider import LeftoverResources, Provider, ProviderOptions
from clusterspec.target.target import Target
lazy from clusterspec.check.drift import baseline
lazy from clusterspec.lab import machine
lazy from clusterspec.lab.units.discovery import discover as discover_units

MESSAGES = "rebuild messages"
"""The topic of the shared state with the warnings of a rebuild, each under "text"."""
_FAILED_PHASES = "failed phases"
_VERIFIED_IDENTITIES = "identities"


@dataclass(frozen=True, slots=True)
class Bootstrap:
    """One bootstrap of this run, complete or failed.

    Attributes:
        from_nothing: Whether no complete target existed before this bootstrap.
        planned: The names of the units that were to be started.
        phases: The timing and outcome of each unit. Time spent only waiting for programs to be downloaded or
            compiled is excluded, by shifting earlier phases forward by the length of each such pause.
        needs: The names of each unit's dependencies, by unit name.

    """

    from_nothing: bool
    planned: tuple[str, ...]
    phases: tuple[PhaseEvent, ...]
    finished: datetime
    needs: Mapping[str, tuple[str, ...]] = field(default_factory=dict[str, tuple[str, ...]])


class _PhaseCollector(NullListener):
    """Collects the phases of one bootstrap."""

    def __init__(self, build: str) -> None:
        self.build = build
        self.phases: list[PhaseEvent] = []

    def finished(self, event: PhaseEvent) -> None:
        """Collect the phase, unless it belongs to the rebuild that contains this bootstrap."""
        if event.build == self.build:
            self.phases.append(event)


class RecordingProvider:
    """Wraps a provider and records its bootstraps. A rebuild is `destroy` followed by `build`.

    Members that only some providers have, such as the lab's `begin_rebuild` and `end_rebuild`, are read with `getattr`.
    """

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._inner = self._create_provider(NullListener(), "attach")
        self._destroyed = False

    @property
    def capabilities(self) -> frozenset[str]:
        """The capabilities of this provider's targets."""
        return self._inner.capabilities

    @property
    def inventory(self) -> ParsedInventory:
        """The inventory, with the values that only a lab's provider knows."""
        return getattr(self._inner, "inventory", None) or options.get_inventory(self._config)

    @property
    def planned(self) -> int:
        """The number of units that a build starts."""
        return len(planned_units(self._inner))

    def check(self) -> None:
        """Check whether ``build`` or ``attach`` can work."""
        self._inner.check()

    def attach(self) -> Target:
        """Connect to a running cluster.

        The xdist controller verifies the cluster's identity, and workers reuse that result and the controller's copy
        of the kubeconfig. A worker therefore gets the same target even if the API server has failed or the kubeconfig
        has changed in the meantime.
        """
        shared_state, generation = get_shared_state(self._config), self.generation()
        verified = {record["generation"]: record for record in shared_state.records(_VERIFIED_IDENTITIES)}
        if options.get_settings(self._config).worker and generation in verified:
            identity, kubeconfig = verified[generation]["identity"], Path(verified[generation]["kubeconfig"])
            return self._create_provider(NullListener(), "attach", identity, kubeconfig).attach()
        target = self._inner.attach()
        shared_state.add_record(
            _VERIFIED_IDENTITIES,
            {"generation": generation, "identity": target.identity, "kubeconfig": str(target.kubeconfig)},
        )
        return target

    def remove(self) -> None:
        """Remove everything that ``build`` created, in any state, except layer 00."""
        self._inner.destroy()

    def destroy(self) -> None:
        """Destroy the running target by its layers, and record the phases. The next ``build`` completes the rebuild."""
        collector = _PhaseCollector("destroy")
        listener = ListenerGroup((collector, build_listener.BuildListener(self._config)))
        provider = self._create_provider(listener, collector.build)
        with self._blocking_on_failure(provider, collector):
            _get_rebuild_method(provider, "begin_rebuild", provider.destroy)()
        self._destroyed = True

    @property
    def failed_phase(self) -> str:
        """The phase at which this run's rebuild has stopped without a working cluster, or ""."""
        return find_failed_phase(self._config)

    @contextmanager
    def _blocking_on_failure(self, provider: Provider, collector: _PhaseCollector) -> Generator[None]:
        shared_state = get_shared_state(self._config)
        try:
            yield
        except Exception:
            if not getattr(provider, "has_settled", False):
                # A phase ends after the resources that have failed in it.
                failed = (
                    phase.unit for phase in reversed(collector.phases) if phase.outcome is Outcome.FAILED
                )
                shared_state.add_record(_FAILED_PHASES, {"phase": next(failed, collector.build)})
            raise
        finally:
            for text in getattr(provider, "warnings", ()):
                shared_state.add_record(MESSAGES, {"text": text})

    def generation(self) -> str:
        """Return an id that changes with each build of the target; constant for a cluster that is never rebuilt."""
        generation = getattr(self._inner, "generation", None)
        return generation() if generation else "as found"

    def stand_ins(self) -> Mapping[str, tuple[str, str]]:
        """The target's substitutes by name, each with what it replaces and why; empty on a real cluster."""
        return getattr(self._inner, "stand_ins", {})

    def build(self) -> Target:
        """Build the cluster, or complete an existing one, and record the bootstrap, even if it fails."""
        from_nothing = self._destroyed or not self.generation()
        label = f"bootstrap {len(list_bootstraps(self._config)) + 1}"
        collector, completes_rebuild, self._destroyed = _PhaseCollector(label), self._destroyed, False
        pauses = ArtifactWaitTimer()
        listener = ListenerGroup((collector, pauses, build_listener.BuildListener(self._config)))
        builder = self._create_provider(listener, label)
        try:
            if completes_rebuild:
                with self._blocking_on_failure(builder, collector):
                    target = _get_rebuild_method(builder, "end_rebuild", builder.build)()
            else:
                target = builder.build()
        finally:
            record = {
                "from_nothing": from_nothing,
                "planned": tuple(planned_units(builder)),
                "needs": planned_units(builder),
                "phases": [
                    dataclasses.asdict(phase) | {"started": phase.started + pauses.after(phase.started)}
                    for phase in collector.phases
                ],
                "finished": datetime.now(UTC).isoformat(),
            }
            get_shared_state(self._config).add_record("bootstraps", record)
        if self.attached_inventory:
            baseline.accept_first(target, Path(self.attached_inventory))
        return target

    @property
    def attached_inventory(self) -> str:
        """The inventory file for attaching to a lab that stays running after the run; "" if there is none."""
        return str(getattr(self._inner, "attached_inventory", ""))

    @property
    def lab(self) -> tuple[str, Path] | None:
        """Name and state folder of the lab that this provider builds; None if it builds none."""
        name, state = getattr(self._inner, "name", None), getattr(self._inner, "state", None)
        return (name, state) if isinstance(name, str) and isinstance(state, Path) else None

    @property
    def residue(self) -> Callable[[], LeftoverResources] | None:
        """A function that lists what remains of a user's cluster after a destroy; None for other targets."""
        return getattr(self._inner, "residue", None)

    def persistent(self) -> Mapping[str, str]:
        """Return the state fingerprint of each persistent layer of a user's cluster; empty for other targets."""
        return getattr(self._inner, "persistent_layers", dict)()

    def read_measurements(self) -> dict[str, Any]:
        """Return the last lab build's ``seconds``, ``peak_memory_bytes`` and ``versions``, or an empty dict."""
        file = self.lab[1] / "builds.jsonl" if self.lab else None
        lines = file.read_text(encoding="utf-8").splitlines() if file and file.exists() else []
        measurements: dict[str, Any] = json.loads(lines[-1]) if lines else {}
        if measurements and self.lab:
            measurements["peak_memory_bytes"] = machine.peak_memory(self.lab[0])
        return measurements

    def _create_provider(
        self, listener: providers.Listener, label: str, identity: str = "", kubeconfig: Path | None = None
    ) -> Provider:
        settings = options.get_settings(self._config)
        provider: Provider = self._config.hook.pytest_clusterspec_provider(
            config=self._config,
            inventory=options.get_inventory(self._config),
            options=ProviderOptions(
                keep=settings.keep,
                build=label,
                listener=listener,
                rebuild=settings.rebuild,
                identity=identity,
                kubeconfig=kubeconfig,
                obstacles=obstacles.find_bootstrap_blockers,
            ),
        )
        return provider


def _get_rebuild_method[T](provider: Provider, name: str, default: Callable[[], T]) -> Callable[[], T]:
    return getattr(provider, name, default) if getattr(provider, "has_layers", True) else default


class Hooks:
    """The hook by which the project's own tests replace the target."""

    @pytest.hookspec(firstresult=True)
    def pytest_clusterspec_provider(
        self, config: pytest.Config, inventory: providers.ParsedInventory, options: ProviderOptions
    ) -> Provider | None:
        """Return the provider of the target, or None to use the one that the inventory names."""


def pytest_addhooks(pluginmanager: pytest.PytestPluginManager) -> None:
    """Register the hook."""
    pluginmanager.add_hookspecs(Hooks)


@pytest.hookimpl(trylast=True)
def pytest_clusterspec_provider(inventory: providers.ParsedInventory, options: ProviderOptions) -> Provider:
    """The provider that the inventory names."""
    return providers.provider_for(inventory, options)


def planned_units(provider: Provider) -> Mapping[str, tuple[str, ...]]:
    """The units that a bootstrap of this provider starts, each with its dependencies; empty without units."""
    units = getattr(provider, "units", None)
    if units is None and hasattr(provider, "lab"):
        units = discover_units
    return {unit.name: tuple(unit.needs) for unit in units()} if units else {}


def find_failed_phase(config: pytest.Config) -> str:
    """Return the phase at which this run's rebuild has stopped without a working cluster, in any process, or ""."""
    return next((record["phase"] for record in get_shared_state(config).records(_FAILED_PHASES)), "")


def list_bootstraps(config: pytest.Config) -> tuple[Bootstrap, ...]:
    """The bootstraps of this run so far, in all processes, oldest first."""
    return tuple(map(_parse_bootstrap, get_shared_state(config).records("bootstraps")))


def _parse_bootstrap(record: dict[str, Any]) -> Bootstrap:
    return Bootstrap(
        from_nothing=record["from_nothing"],
        planned=tuple(record["planned"]),
        phases=tuple(
            PhaseEvent(**{**phase, "outcome": Outcome(phase["outcome"])}) for phase in record["phases"]
        ),
        finished=datetime.fromisoformat(record["finished"]),
        needs={name: tuple(needs) for name, needs in record["needs"].items()},
    )
