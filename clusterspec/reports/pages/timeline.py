"""Lays out the Gantt chart of a cluster build for the HTML report.

The chart has a band for each layer, a lane for each unit and a bar for each phase. Positions are percentages of the
build's wall-clock time.
"""

import math
from collections.abc import Sequence
from dataclasses import dataclass

from clusterspec.core import text
from clusterspec.reports.record.model import Phase
from clusterspec.reports.record.past import find_pauses

_TICKS = 6
_TICK_INTERVALS = (20, 30, 60, 120, 300, 600, 900, 1800, 3600)
"""Steps of the time axis in seconds; shorter ones are 1, 2 or 5 times a power of ten."""
_FAILED = frozenset({"failed", "abandoned", "interrupted", "unknown"})
_IDLE = frozenset({"unchanged", "kept", "cached"})
_LABEL_FLIP_PERCENT = 80.0
"""Percent: a bar that ends to the right of this has its label on its left."""


@dataclass(frozen=True, slots=True)
class Bar:
    """The bar of one phase. ``left``, ``width`` and ``label_at`` are in percent.

    ``kind`` is ``ready``, ``idle`` (there was nothing to do) or ``failed``. ``label_end`` is true if the label ends
    at ``label_at`` rather than starts there, and ``inside`` if the label is drawn on the bar.
    """

    left: float
    width: float
    kind: str
    label: str
    label_at: float
    label_end: bool
    inside: bool
    phase: Phase


@dataclass(frozen=True, slots=True)
class Lane:
    """A unit and its phases, from left to right."""

    unit: str
    bars: tuple[Bar, ...]


@dataclass(frozen=True, slots=True)
class Band:
    """One layer: its units as lanes in order of their start, and its duration in seconds."""

    layer: str
    lanes: tuple[Lane, ...]
    seconds: float


@dataclass(frozen=True, slots=True)
class Tick:
    """A tick of the time axis, at this percentage."""

    at: float
    label: str


@dataclass(frozen=True, slots=True)
class BuildChart:
    """The chart of one build. ``seconds`` is its duration, and ``work`` the total seconds of all phases.

    ``idle`` is the number of units that were ready already. ``pauses`` are the periods in which a lab only waited for
    its programs and images to be built, as left edge and width in percent. Their seconds, ``paused``, are not part of
    ``seconds``, as in the scenario that limits the duration.
    """

    name: str
    started: str
    seconds: float
    work: float
    bands: tuple[Band, ...]
    ticks: tuple[Tick, ...]
    slowest: Phase
    failed: tuple[Phase, ...]
    units: int
    idle: int
    pauses: tuple[tuple[float, float], ...]
    paused: float


def lay_out_builds(phases: Sequence[Phase], *, is_lab: bool = False) -> tuple[BuildChart, ...]:
    """The phases grouped by build, in order of appearance."""
    groups: dict[str, list[Phase]] = {}
    for phase in phases:
        groups.setdefault(phase.build, []).append(phase)
    return tuple(_lay_out_build(name, group, is_lab=is_lab) for name, group in groups.items())


def _lay_out_build(name: str, phases: list[Phase], *, is_lab: bool) -> BuildChart:
    starts = {
        id(phase): moment.timestamp() for phase in phases if (moment := text.parse_utc_time(phase.started))
    }
    origin = min(starts.values(), default=0.0)
    # A phase without a known start is drawn from the beginning.
    begin = {id(phase): starts.get(id(phase), origin) - origin for phase in phases}
    total = max(begin[id(phase)] + phase.seconds for phase in phases)
    axis_seconds = total or 1.0
    pauses = find_pauses((begin[id(phase)], phase.seconds) for phase in phases) if is_lab else []
    paused = sum(seconds for _, seconds in pauses)
    layers: dict[str, dict[str, list[Phase]]] = {}
    for phase in sorted(phases, key=lambda phase: (phase.layer, begin[id(phase)], phase.unit)):
        layers.setdefault(phase.layer, {}).setdefault(phase.unit, []).append(phase)
    bands: list[Band] = []
    for layer, units in layers.items():
        lanes: list[Lane] = []
        for unit, unit_phases in units.items():
            bars = (_lay_out_bar(phase, begin[id(phase)], axis_seconds) for phase in unit_phases)
            lanes.append(Lane(unit, tuple(bars)))
        layer_phases = [phase for unit_phases in units.values() for phase in unit_phases]
        layer_begin = min(begin[id(phase)] for phase in layer_phases)
        layer_end = max(begin[id(phase)] + phase.seconds for phase in layer_phases)
        bands.append(Band(layer, tuple(lanes), layer_end - layer_begin))
    return BuildChart(
        name=name,
        started=min((phase.started for phase in phases if phase.started), default=""),
        seconds=total - paused,
        work=sum(phase.seconds for phase in phases),
        bands=tuple(bands),
        ticks=_choose_ticks(axis_seconds),
        slowest=max(phases, key=lambda phase: phase.seconds),
        failed=tuple(phase for phase in phases if phase.outcome in _FAILED),
        units=len({(phase.layer, phase.unit) for phase in phases}),
        idle=len({(phase.layer, phase.unit) for phase in phases if phase.outcome in _IDLE}),
        pauses=tuple((100 * start / axis_seconds, 100 * seconds / axis_seconds) for start, seconds in pauses),
        paused=paused,
    )


def _lay_out_bar(phase: Phase, begin: float, axis_seconds: float) -> Bar:
    left, width = 100 * begin / axis_seconds, 100 * phase.seconds / axis_seconds
    kind = "ready"
    if phase.outcome in _FAILED:
        kind = "failed"
    elif phase.outcome in _IDLE:
        kind = "idle"
    seconds = text.format_duration(phase.seconds)
    end = left + width
    # Without room on the right, the label is on the left of the bar, or inside one that fills the lane.
    crowded = end > _LABEL_FLIP_PERCENT
    inside = crowded and left <= 100 - _LABEL_FLIP_PERCENT
    return Bar(
        left=left,
        width=width,
        kind=kind,
        label=f"{seconds}, {phase.outcome}" if kind == "failed" else seconds,
        label_at=left if crowded and not inside else end,
        label_end=crowded,
        inside=inside,
        phase=phase,
    )


def _choose_ticks(axis_seconds: float) -> tuple[Tick, ...]:
    """Ticks at round times, at most ``_TICKS`` after zero."""
    min_interval = axis_seconds / _TICKS
    if min_interval > _TICK_INTERVALS[0]:
        step = next(
            (interval for interval in _TICK_INTERVALS if interval >= min_interval),
            math.ceil(min_interval / 3600) * 3600,
        )
    else:
        magnitude = 10 ** math.floor(math.log10(min_interval))
        step = next(factor * magnitude for factor in (1, 2, 5, 10) if factor * magnitude >= min_interval)
    count = int(axis_seconds / step + 1e-9)
    return tuple(
        Tick(100 * index * step / axis_seconds, _tick_label(index * step)) for index in range(count + 1)
    )


def _tick_label(seconds: float) -> str:
    return "{:g} {}".format(*text.find_exact_unit(seconds, {60: "min", 1: "s"}))
