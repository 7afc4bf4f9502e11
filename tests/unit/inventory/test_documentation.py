"""The project's inventories contain every key and every name."""

import re
import tomllib
from pathlib import Path

from clusterspec.inventory import checks_access, grammar, reference

INVENTORIES = Path(__file__).parents[3] / "inventories"
LAB_ONLY = {
    "Cluster": {"variants"},
    "VantageSpec": {"namespace", "nameservers", "whole"},
    "Capabilities": {"rebuild", "processes"},
}


def test_the_example_shows_every_key_of_every_section() -> None:
    """All sections except those that only a lab has."""
    text = (INVENTORIES / "example-live.toml").read_text()
    missing = [
        f"{table.__name__}.{name}"
        for table in reference.tables()
        for name, key in grammar.keys(table).items()
        if not [*reference.tables(key.hint)] and name not in LAB_ONLY.get(table.__name__, ())
        if not re.search(rf"^(# )?.*\b{name}\b( *=|\])", text, re.MULTILINE)
    ]
    assert missing == []


def patience_used_in(*packages: str) -> set[str]:
    """The names that are passed as `timeouts=…`, are its default, or are read as `timeouts["…"]`."""
    files = [file for each in packages for file in (INVENTORIES.parent / "clusterspec" / each).rglob("*.py")]
    named = re.compile(r'\btimeouts(?:(?:: [^=,)]+)? ?= ?|\[)"(\w+)"')
    return {name for file in files for name in named.findall(file.read_text())}


def test_an_inventory_needs_exactly_the_patience_that_steps_use() -> None:
    assert patience_used_in("steps", "fixtures", "resources", "faults") == {*checks_access.PATIENCE}


def test_every_patience_of_the_bootstrap_is_in_the_lab_s_inventory() -> None:
    used = patience_used_in("provisioning/lab/units")
    assert used
    assert used - set(tomllib.loads((INVENTORIES / "lab.toml").read_text())["timeouts"]) == set()


def test_lab_and_example_wait_by_the_same_names() -> None:
    """Both have the names that steps use; the lab has those of its own bootstrap besides."""
    lab, live = (
        tomllib.loads((INVENTORIES / name).read_text()) for name in ("lab.toml", "example-live.toml")
    )
    assert set(live["timeouts"]) <= set(lab["timeouts"])
