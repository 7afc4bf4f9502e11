"""The entries of ``former.toml``, and the names by which saved runs know a module."""

from __future__ import annotations

import tomllib
from collections import defaultdict
from collections.abc import Mapping
from pathlib import Path
from typing import Any

PREFIX = "clusterspec."
PACKAGES = (
    *("applications", "diagnosis", "discovery", "faults", "fixtures", "inventory", "nightly", "preflight"),
    *("probes", "provisioning", "reports", "repository", "steps", "workbench"),
)
"""The packages that were at the top of a checkout."""
_TABLE = tomllib.loads(Path(__file__).with_name("former.toml").read_text(encoding="utf-8"))

MOVED: Mapping[str, str] = {old: new for old, new in _TABLE["modules"].items() if isinstance(new, str)}
"""Former name and later name, both without the prefix."""


def _latest(short: str) -> str:
    while short in MOVED:
        short = MOVED[short]
    return short


def _by_module(name: str) -> Mapping[str, Mapping[str, Any]]:
    entries = defaultdict[str, dict[str, Any]](dict)
    for key, value in _TABLE[name].items():
        module, _, member = key.partition(":")
        entries[_latest(module)][member] = value
    return dict(entries)


SPLIT: Mapping[str, list[str]] = {
    _latest(old): new for old, new in _TABLE["modules"].items() if not isinstance(new, str)
}
"""The modules that have taken over names of a module."""
NAMES = _by_module("names")
KEYWORDS = _by_module("keywords")
WRAPPERS = _by_module("wrappers")
_EARLIER = {new: old for old, new in reversed(list(MOVED.items()))}


def current(name: str) -> str:
    """Return the importable name of a module that had this name, or has it in a saved run."""
    return PREFIX + _latest(name.removeprefix(PREFIX))


def stored(module: str) -> str:
    """Return the name by which saved runs know a module. It does not change when the module moves."""
    if not module.startswith(PREFIX):
        return module
    short = module.removeprefix(PREFIX)
    while short in _EARLIER:
        short = _EARLIER[short]
    return short
