"""Tells a scenario that does not apply (*unsupported*) from one of the user's that could not run (*not run*).

A built-in scenario is written for every cluster, so a missing prerequisite means that it does not apply. The user's
scenario is written for this cluster. It is unsupported only if the user has declared the gap: by a tag, in the
inventory's ``[out_of_reach]``, or by raising ``Unsupported`` in a step.
"""

import contextlib
import re
import traceback
from typing import NoReturn

from clusterspec.core import text
from clusterspec.journeys.restores.model import CannotDrill
from clusterspec.target.inventory import LeftOut, needs
from clusterspec.target.inventory.errors import MISSING_KEY_PREFIX

_KEY = re.compile(r"\[*([\w.-]+)\]*")


class NotRun(Exception):
    """A prerequisite of a scenario is missing; the message names it."""


class Unsupported(Exception):
    """The target lacks something that a scenario needs; the message names it."""


class Declared(Unsupported):
    """A scenario's tags name something that the target lacks."""


def raise_unsupported(reason: str) -> NoReturn:
    """End the scenario as unsupported."""
    raise Unsupported(reason)


def is_undeclared(error: BaseException) -> bool:
    """Whether an error is a missing prerequisite that clusterspec has found, rather than the user declared."""
    if isinstance(error, Declared) or not isinstance(error, Unsupported | LeftOut | CannotDrill):
        return False
    modules = (frame.f_globals.get("__name__", "") for frame, _ in traceback.walk_tb(error.__traceback__))
    raiser = [module for module in modules if module != __name__][-1:]
    return any(module.startswith("clusterspec.") for module in raiser)


def describe(error: BaseException) -> str:
    """Return an undeclared gap and the line that resolves it."""
    return f"{text.ensure_full_stop(text.first_line(str(error)))} {_advise(error)}"


def _advise(error: BaseException) -> str:
    key = _KEY.fullmatch(str(error).removeprefix(MISSING_KEY_PREFIX)) if isinstance(error, LeftOut) else None
    if key:
        with contextlib.suppress(needs.UnknownNeed):
            needs.parse_needs([tag := f"{needs.TAG_PREFIX}{key[1]}"])
            return f"Add it, or tag the scenario `@{tag}` if it is optional."
    return "To do without this scenario, tag it `@planned`."
