"""Runs that name their scenarios by pytest's node ids, read under the ids of today, so that they join the history."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any

from clusterspec.reports.model import Run


@cache
def ids() -> Mapping[str, str]:
    """The id of each scenario, by the node id under which such runs have recorded it."""
    lines = Path(__file__).with_suffix(".tsv").read_text(encoding="utf-8").splitlines()
    return {node: name for node, _, name in (line.partition("\t") for line in lines)}


def _today(name: str) -> str:
    return ids().get(name, name) if "::" in name else name


def run(found: Run) -> Run:
    """The record with the ids of today."""
    scenarios = tuple(
        each if _today(each.id) == each.id else replace(each, id=_today(each.id), node=each.id)
        for each in found.scenarios
    )
    return replace(found, scenarios=scenarios)


def results(found: Any) -> Any:
    """Parsed ``results.json``, or a part of it, with the ids of today wherever it names a scenario."""
    if isinstance(found, dict):
        return {key: results(each) for key, each in found.items()}  # pyright: ignore[reportUnknownVariableType]
    if isinstance(found, list):
        return [results(each) for each in found]  # pyright: ignore[reportUnknownVariableType]
    return _today(found) if isinstance(found, str) else found
