"""Defines, validates and prints the dependency graph of a cluster bootstrap.

``converge.py`` runs the units, after the whole graph has been validated.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum
from graphlib import CycleError, TopologicalSorter
from typing import Any

from clusterspec.target.gates import Gate
from clusterspec.target.inventory.problem import UserError

ANYWHERE = "anywhere"


class Layer(Enum):
    """The stages of the bootstrap, in order. A unit must not depend on a unit of a later layer.

    Layer 00 holds the state that survives a rebuild, such as the Sealed Secrets key pair.
    """

    PERSISTENT_AUTH = "00-persistent-auth"
    INFRASTRUCTURE = "01-infrastructure"
    SERVICES = "02-services"
    CONFIGURATION = "03-configuration"

    def __str__(self) -> str:
        return self.value

    def __lt__(self, other: Layer) -> bool:
        return self.value < other.value


def do_nothing(_context: object) -> None:
    """Do nothing. This is the default `Unit.start`, for a unit that only waits for its gate."""


@dataclass(frozen=True, slots=True)
class Unit[C]:
    """One step of the bootstrap.

    Attributes:
        needs: The names of the units that must be ready before this unit starts.
        on: A description of the machines on which the unit runs, such as "controlplanes" or "vps".
        start: The function that does the work and may return a short summary. It must be idempotent: a second
            bootstrap runs it again, and it is retried after CannotObserve or ConnectionError.
        gate: The readiness check. Without one, the unit is ready when ``start`` returns.
        artifacts: The names of the downloaded or compiled files that the unit requires, in addition to the
            artifacts of its dependencies.
        optional: Whether the bootstrap continues if the unit fails. The failure is reported, and the optional
            units that depend on this unit do not run.

    """

    name: str
    layer: Layer
    needs: tuple[str, ...] = ()
    on: str = ANYWHERE
    start: Callable[[C], str | None] = do_nothing
    gate: Gate[C] | None = None
    artifacts: tuple[str, ...] = ()
    optional: bool = False


class PlanError(UserError):
    """The units do not form a valid graph; ``problems`` has all errors."""

    def __init__(self, problems: Sequence[str]) -> None:
        self.problems = tuple(problems)
        super().__init__(
            "the bootstrap units do not form a valid dependency graph", "correct the units named above"
        )

    def __str__(self) -> str:
        return "\n".join([f"{self.says}:", *(f"  {problem}" for problem in self.problems)])


def plan_batches[C](units: Iterable[Unit[C]]) -> tuple[tuple[Unit[C], ...], ...]:
    """Group the units into deterministic batches, each of which depends only on earlier batches.

    Raises:
        PlanError: The graph has duplicate names, a cycle, or a dependency on a unit that is unknown or in a
            later layer, or a required unit depends on an optional one.

    """
    units = tuple(units)
    by_name = {unit.name: unit for unit in units}
    problems = [
        f"{number} units are called '{name}'" for name, number in _count_names(units).items() if number > 1
    ]
    for unit in units:
        for need in unit.needs:
            if need not in by_name:
                problems.append(f"{_describe_unit(unit)} needs '{need}', which does not exist")
            elif unit.layer < by_name[need].layer:
                problems.append(
                    f"{_describe_unit(unit)} needs '{need}' of the later layer {by_name[need].layer}"
                )
            elif by_name[need].optional and not unit.optional:
                problems.append(f"{_describe_unit(unit)} needs '{need}', which is optional")
    if problems:
        raise PlanError(problems)
    return _build_batches(by_name)


def _count_names(units: Sequence[Unit[Any]]) -> Mapping[str, int]:
    return Counter(unit.name for unit in units)


def _describe_unit(unit: Unit[Any]) -> str:
    return f"unit '{unit.name}' (layer {unit.layer})"


def make_sorter(units: Iterable[Unit[Any]]) -> TopologicalSorter[str]:
    """A topological sorter of the units' names, not yet prepared."""
    return TopologicalSorter({unit.name: unit.needs for unit in units})


def unit_sort_key(unit: Unit[Any]) -> tuple[str, str]:
    """The sort key of units that can start at the same time."""
    return unit.layer.value, unit.name


def _build_batches[C](by_name: Mapping[str, Unit[C]]) -> tuple[tuple[Unit[C], ...], ...]:
    unit_sorter = make_sorter(by_name.values())
    try:
        unit_sorter.prepare()
    except CycleError as error:
        # graphlib lists the cycle from a need to the unit that needs it; the message reads the other way round.
        path = " needs ".join(f"'{name}'" for name in reversed(error.args[1]))
        raise PlanError([f"units need each other in a cycle: {path}"]) from None
    batches: list[tuple[Unit[C], ...]] = []
    while unit_sorter.is_active():
        ready = unit_sorter.get_ready()
        batches.append(tuple(sorted((by_name[name] for name in ready), key=unit_sort_key)))
        unit_sorter.done(*ready)
    return tuple(batches)


def format_plan(units: Iterable[Unit[Any]]) -> str:
    """The plan as text: for each unit of each layer its batch, its needs and its gate.

    Units of the same batch can start at the same time.
    """
    numbered = [(number, unit) for number, batch in enumerate(plan_batches(units), 1) for unit in batch]
    if not numbered:
        return "no units"
    width = max(len(unit.name) for _, unit in numbered)
    lines: list[str] = []
    for layer in Layer:
        layer_units = [(number, unit) for number, unit in numbered if unit.layer is layer]
        if layer_units:
            lines += ["", str(layer)]
            for number, unit in layer_units:
                lines += _format_unit(number, unit, width)
    return "\n".join(lines[1:])


def _format_unit(number: int, unit: Unit[Any], width: int) -> Iterable[str]:
    location = "" if unit.on == ANYWHERE else f"  on {unit.on}"
    needs = f"  <- {', '.join(sorted(unit.needs))}" if unit.needs else ""
    yield f"  {number:>2}  {unit.name:<{width}}{location}{needs}".rstrip()
    if unit.gate is not None:
        yield f"  {'':>2}  {'':<{width}}  until {unit.gate.expected} [{unit.gate.timeouts}]"
