"""Parses ``former.toml``, which maps the Python names of earlier releases to their current names.

This module also translates between a module's current name and its original name, which saved test runs use.

Every command imports this module, and `tomllib` is too slow for thousands of entries. The file therefore has one
entry per line, and a module's lines are parsed on first use. A test checks that `tomllib` gives the same result.
"""

import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

PREFIX = "clusterspec."
PACKAGES = (
    *("applications", "diagnosis", "discovery", "faults", "fixtures", "inventory", "nightly", "preflight"),
    *("probes", "provisioning", "reports", "repository", "steps", "workbench"),
)
"""The packages that were top-level directories of the repository before they moved into `clusterspec`."""
_ENTRY = re.compile(r'(?m)^"(?:[^":]+:)?([^"]+)" *= *([^#\n]+)')
_LINES_OF_ONE_MODULE = re.compile(r'\n"([^":]+):.*(?:\n"\1:.*)*')
_KEYWORD = re.compile(r'(\w+)"? *= *"(\w+)"')


def _read_sections() -> dict[str, str]:
    text = Path(__file__).with_name("former.toml").read_text(encoding="utf-8")
    return {name: lines for name, _, lines in (section.partition("]") for section in text.split("\n[")[1:])}


def _parse_entries(lines: str) -> dict[str, Any]:
    """Return each key, without its "module:", and its value: a string, a list or a table of strings."""
    entries: dict[str, Any] = {}
    for key, value in _ENTRY.findall(lines):
        if value.startswith("{"):
            # A function may have an entry under each name that its module has had.
            entries.setdefault(key, {}).update(_KEYWORD.findall(value))
        else:
            strings = value.split('"')[1::2]
            entries[key] = strings if value.startswith("[") else strings[0]
    return entries


_SECTIONS = _read_sections()
_MODULES = _parse_entries(_SECTIONS["modules"])
MOVED: Mapping[str, str] = {old: new for old, new in _MODULES.items() if isinstance(new, str)}
"""Maps the old name of each moved module to its next name. Both omit the "clusterspec." prefix."""


def _latest(short: str) -> str:
    """Follow a module's renames to its current name. Both names omit the "clusterspec." prefix."""
    while short in MOVED:
        short = MOVED[short]
    return short


class _Section(Mapping[str, Mapping[str, Any]]):
    """The entries of one section, by the present name of their module."""

    def __init__(self, text: str) -> None:
        self._lines: dict[str, str] = {}
        self._parsed: dict[str, Mapping[str, Any]] = {}
        for block in _LINES_OF_ONE_MODULE.finditer(text):
            module = _latest(block[1])
            self._lines[module] = self._lines.get(module, "") + block[0]

    def __getitem__(self, module: str) -> Mapping[str, Any]:
        if module not in self._parsed:
            self._parsed[module] = _parse_entries(self._lines[module])
        return self._parsed[module]

    def __iter__(self) -> Iterator[str]:
        return iter(self._lines)

    def __len__(self) -> int:
        return len(self._lines)


SPLIT: Mapping[str, list[str]] = {old: new for old, new in _MODULES.items() if old not in MOVED}
"""Maps each module that was split up to the modules that now contain its definitions."""
NAMES = _Section(_SECTIONS["names"])
KEYWORDS = _Section(_SECTIONS["keywords"])
SIGNATURES = _Section(_SECTIONS["signatures"])
WRAPPERS = _Section(_SECTIONS["wrappers"])
_EARLIER = {new: old for old, new in reversed(list(MOVED.items()))}


def current(name: str) -> str:
    """Return the full current import name of a module, given any name that the module has had."""
    return PREFIX + _latest(name.removeprefix(PREFIX))


def stored(module: str) -> str:
    """Return a module's original name, which saved runs use because it stays the same when the module moves."""
    if not module.startswith(PREFIX):
        return module
    unprefixed_name = module.removeprefix(PREFIX)
    while unprefixed_name in _EARLIER:
        unprefixed_name = _EARLIER[unprefixed_name]
    return unprefixed_name
