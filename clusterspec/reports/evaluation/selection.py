"""Describes the scenarios that a run did not select."""

import re
from collections.abc import Collection

from clusterspec.core import text
from clusterspec.reports.record.model import CHECK, Run

_NARROWING_OPTION = re.compile(r"(?<!\S)(?!--scenario\b)(?:-k|--[a-z][a-z-]*)(?![^\s=])")
"""These options may come from a configuration file, unlike the names of scenarios, which the user has just typed."""


def describe_left_out(run: Run, profiles: Collection[str]) -> str:
    """Return a sentence about the scenarios outside the selection, or "" for a whole run or a check."""
    if not run.selection or run.kind == CHECK:
        return ""
    profile = run.selection.removeprefix("-m ")
    options = ", ".join(dict.fromkeys(_NARROWING_OPTION.findall(run.selection)))
    selection = f"the profile {profile}" if profile in profiles else "the selection"
    # Early releases did not record the number.
    subject = text.pluralize(run.left_out, "scenario") if run.left_out else "Scenarios"
    verb = "was" if run.left_out == 1 else "were"
    return f"{subject} outside {selection}{f' ({options})' if options else ''} {verb} left out."
