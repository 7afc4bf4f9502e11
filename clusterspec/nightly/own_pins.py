"""Creates a pins file (the expected results) automatically for an inventory that has none.

The file is stored with the saved runs, the only place where a service or pod can write. Only a green run creates it:
on a broken cluster, missing scenarios would be recorded as expected.
"""

from __future__ import annotations

from dataclasses import replace

from clusterspec.nightly import session
from clusterspec.nightly.judged_run import Judgement
from clusterspec.nightly.order import Order
from clusterspec.nightly.outcome import Outcome
from clusterspec.reports import pins


def used(order: Order, *, making: bool = True) -> Order:
    """Configure the automatic pins file, unless the inventory has its own.

    If ``making`` is false, the automatic file is used only if it already exists.
    """
    file = order.memory.with_suffix(".pins")
    if order.file.with_suffix(".pins").exists() or not (making or file.exists()):
        return order
    return replace(order, own_pins=file)


def make(order: Order, found: Judgement, within: float) -> tuple[str, ...]:
    """Write the pins file after the first green run. Return an error message if that fails."""
    if order.own_pins is None or found.run is None or found.run.pins or found.outcome is not Outcome.GREEN:
        return ()
    ended = session.run([*order.arguments(order.out), "-qq", "--pin-from-run"], order.folder, within)
    if ended.code or not order.own_pins.is_file():
        return (f"The first pins could not be written to {order.own_pins}; the log has the reason.",)
    return ()


def remarks(order: Order, found: Judgement) -> tuple[str, ...]:
    """Return notes about the automatic pins file for the notification."""
    file, run = order.own_pins, found.run
    if file is None or run is None or found.judged is None:
        return ()
    if not run.pins:
        if file.is_file():
            return ("Pinned: from now on, a scenario that goes missing makes the nightly run red.",)
        return ("Not pinned yet: the first green run records the expected results.",)
    if pins.to_renew(run) or pins.compare(run, found.judged.results)[0]:
        return (
            f"If the scenarios differ from their pins on purpose, remove {file}: the next green run recreates it.",
        )
    return ()
