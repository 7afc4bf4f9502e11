"""The project's inventories contain every name of a wait."""

import re
import tomllib
from pathlib import Path

from clusterspec.target.inventory.checks import access

INVENTORIES = Path(__file__).parents[4] / "inventories"


def timeouts_used_in(*packages: str) -> set[str]:
    """The names that are passed as `timeouts=…`, are its default, or are read as `timeouts["…"]`."""
    files = [file for each in packages for file in (INVENTORIES.parent / each).rglob("*.py")]
    named = re.compile(r'\btimeouts(?:(?:: [^=,)]+)? ?= ?|\[)"(\w+)"')
    return {name for file in files for name in named.findall(file.read_text())}


def test_required_timeout_names_match_the_timeouts_that_steps_use() -> None:
    assert timeouts_used_in(
        "steps",
        *(f"clusterspec/{name}" for name in ("journeys", "runner", "target/resources", "lab/faults")),
    ) == {*access.TIMEOUT_NAMES}


def test_lab_inventory_defines_every_bootstrap_timeout() -> None:
    used = timeouts_used_in("clusterspec/lab/units", "fixtures")
    assert used
    assert used - set(tomllib.loads((INVENTORIES / "lab.toml").read_text())["timeouts"]) == set()
