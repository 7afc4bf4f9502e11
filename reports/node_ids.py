"""Translates the pytest node ids in early releases' runs to current scenario ids, for the history."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any

from clusterspec.reports.model import Run


@cache
def ids() -> Mapping[str, str]:
    """Return the current scenario id for each legacy node id."""
    lines = Path(__file__).with_suffix(".tsv").read_text(encoding="utf-8").splitlines()
    return {node: name for node, _, name in (line.partition("\t") for line in lines)}


def _today(name: str) -> str:
    return ids().get(name, name) if "::" in name else name


def run(found: Run) -> Run:
    """Return a run record with current scenario ids."""
    scenarios = tuple(
        each if _today(each.id) == each.id else replace(each, id=_today(each.id), node=each.id)
        for each in found.scenarios
    )
    return replace(found, scenarios=scenarios)


def results(found: Any) -> Any:
    """Recursively replace legacy node ids in a parsed ``results.json``."""
    if isinstance(found, dict):
        return {key: results(each) for key, each in found.items()}  # pyright: ignore[reportUnknownVariableType]
    if isinstance(found, list):
        return [results(each) for each in found]  # pyright: ignore[reportUnknownVariableType]
    return _today(found) if isinstance(found, str) else found
