"""Supports the legacy inventory sections `[patience]` and `[expected]`.

`[patience]` is the old name of `[timeouts]`, and files may use either. `[expected]` is accepted and ignored.
"""

import re
from collections.abc import Mapping
from typing import Any, cast

from clusterspec.target.inventory.mistake import Mistake

TIMEOUTS, LEGACY_TIMEOUTS = "timeouts", "patience"
EXPECTED = "expected"
"""An obsolete section with scenario counts. Expected results are now kept in a separate pins file."""


def normalize_section_names(document: Mapping[str, Any]) -> tuple[dict[str, Any], list[Mistake]]:
    """Rename sections to `ParsedInventory` field names, and report timeouts that are set in both tables."""
    fields = {name: value for name, value in document.items() if name not in {LEGACY_TIMEOUTS, EXPECTED}}
    if LEGACY_TIMEOUTS not in document:
        return fields, []
    timeouts_table, legacy_table = document.get(TIMEOUTS, {}), document[LEGACY_TIMEOUTS]
    # Pass a value that is not a table on, so that validation reports it.
    if not isinstance(timeouts_table, dict):
        return fields, []
    if not isinstance(legacy_table, dict):
        return {**fields, TIMEOUTS: legacy_table}, []
    timeouts_table = cast("dict[str, Any]", timeouts_table)
    legacy_table = cast("dict[str, Any]", legacy_table)
    duplicates = [
        Mistake(
            f"{LEGACY_TIMEOUTS}.{name}",
            f"a value in both [{TIMEOUTS}] and [{LEGACY_TIMEOUTS}]",
            f"one, in [{TIMEOUTS}]",
        )
        for name in timeouts_table
        if name in legacy_table
    ]
    return {**fields, TIMEOUTS: legacy_table | timeouts_table}, duplicates


def restore_section_name(mistake: Mistake, document: Mapping[str, Any]) -> Mistake:
    """Rewrite an error to say `patience` if the file uses only that section name."""
    if TIMEOUTS in document or LEGACY_TIMEOUTS not in document:
        return mistake
    return Mistake(
        *(re.sub(rf"^{TIMEOUTS}\b|(?<![\w.]){TIMEOUTS}(?=\.\w)", LEGACY_TIMEOUTS, text) for text in mistake)
    )
