"""Sections whose name in a file is not that of their field: `[timeouts]`, its alias `[timeouts]`, and `[expected]`."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any, cast

from clusterspec.inventory.mistake import Mistake

TIMEOUTS, FIELD = "timeouts", "patience"
EXPECTED = "expected"
"""The numbers of scenarios, which pins have replaced."""


def as_fields(document: Mapping[str, Any]) -> tuple[dict[str, Any], list[Mistake]]:
    """Return the document by the fields of `Inventory`, and an error for each timeout that both tables have."""
    fields = {name: value for name, value in document.items() if name not in {TIMEOUTS, EXPECTED}}
    if TIMEOUTS not in document:
        return fields, []
    new, old = document[TIMEOUTS], document.get(FIELD, {})
    if not (isinstance(new, dict) and isinstance(old, dict)):
        return {**fields, FIELD: old if isinstance(new, dict) else new}, []
    new, old = cast("dict[str, Any]", new), cast("dict[str, Any]", old)
    twice = [
        Mistake(f"{FIELD}.{name}", f"a value in both [{TIMEOUTS}] and [{FIELD}]", f"one, in [{TIMEOUTS}]")
        for name in new
        if name in old
    ]
    return {**fields, FIELD: old | new}, twice


def as_written(mistake: Mistake, document: Mapping[str, Any]) -> Mistake:
    """Return an error with the name that this file has, or should have, for the section."""
    if FIELD in document and TIMEOUTS not in document:
        return mistake
    return Mistake(*(re.sub(rf"(?<![\w.]){FIELD}\b", TIMEOUTS, each) for each in mistake))
