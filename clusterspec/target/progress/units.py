"""Shows the progress of a lab build, with one line for each unit."""

import math
from collections.abc import Collection

from clusterspec.probes.describe import describe_current
from clusterspec.target.events import Outcome, PhaseEvent, WaitEvent
from clusterspec.target.progress import reference
from clusterspec.target.progress.display import ProgressDisplay
from clusterspec.target.progress.forecast import UnitsStage

BUILD_STAGE_NAME = "building the lab"
_PROGRAMS_BY_PRODUCT = {
    "authentik": "keycloak",
    "harbor": "docker_registry",
    "ingress_nginx": "traefik",
    "loki": "victoria_logs",
    "vault": "openbao",
}
"""Units are named after the products of the reference platform, but the lab starts these substitutes."""


def _label_unit(unit: str) -> str:
    for product, program in _PROGRAMS_BY_PRODUCT.items():
        if unit == product or unit.startswith(f"{product}_"):
            return program + unit.removeprefix(product)
    return unit


def create_build_stage(total: int, seconds: float | None = None, names: Collection[str] = ()) -> UnitsStage:
    """Return the progress stage for a fresh lab build of ``total`` units.

    ``seconds`` is the expected build time. It defaults to the time measured on the reference machine.
    ``names`` are the units of this build, if it may lack some of the default lab's.
    """
    durations = reference.load()
    seconds = durations.build if seconds is None else seconds
    return UnitsStage(
        BUILD_STAGE_NAME,
        seconds,
        {
            name: end * seconds / durations.build
            for name, end in durations.units.items()
            if name in names or not names
        },
        total,
    )


def format_outcome(event: PhaseEvent) -> str:
    """Format a unit's outcome as one line."""
    detail = f": {event.detail.strip().splitlines()[0]}" if event.detail.strip() else ""
    label = _label_unit(event.unit)
    if label != event.unit and event.outcome is Outcome.FAILED:
        label += f" (unit {event.unit})"  # the error and the report use this name
    return f"  {f'{event.layer}/{label}':<50} {event.outcome:<9} {event.seconds:6.1f} s{detail}"


def describe_wait(expected: str, observed: object, within: float) -> str:
    """Describe a wait: the expected condition, the time limit and the last observation."""
    limit = f" (at most {within:.0f} s)" if math.isfinite(within) else ""
    return f"{expected}{limit}{describe_current(observed)}"


class BuildProgressListener:
    """Receives build events and shows them on the display.

    A unit runs once for each of its resources, but only its first "ready" event is printed unless `verbose` is set.
    """

    def __init__(self, display: ProgressDisplay, units: UnitsStage, *, verbose: bool = False) -> None:
        self._display, self._units = display, units
        self._log_detail = display.say if verbose else display.note
        self._printed_units: set[str] = set()

    def waiting(self, wait: WaitEvent) -> None:
        """Show the condition that a unit's readiness check is waiting for."""
        detail = describe_wait(wait.expected, wait.observed, wait.within)
        if not wait.is_for_artifacts:  # the display has a row for each artifact in progress
            self._display.waits(_label_unit(wait.unit), detail, wait.elapsed)
        self._log_detail(f"  … {wait.elapsed:4.0f} s, {wait.layer}/{_label_unit(wait.unit)}: {detail}")

    def finished(self, event: PhaseEvent) -> None:
        """Show the outcome of a unit."""
        with self._display.lock:
            self._display.ends(_label_unit(event.unit))
            if event.outcome is not Outcome.READY:
                self._display.say(format_outcome(event), "red" if event.outcome is Outcome.FAILED else "dim")
            elif event.unit in self._printed_units:
                self._log_detail(format_outcome(event))
            else:
                self._printed_units.add(event.unit)
                self._units.ready(event.unit)
                self._display.say(format_outcome(event))
