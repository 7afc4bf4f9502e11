"""Translates the pytest node ids in early releases' runs to current scenario ids, for the history."""

from collections.abc import Mapping
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any

from clusterspec.reports.record.model import Run


@cache
def load_id_mapping() -> Mapping[str, str]:
    """Return the current scenario id for each legacy node id."""
    lines = Path(__file__).with_suffix(".tsv").read_text(encoding="utf-8").splitlines()
    return {node: name for node, _, name in (line.partition("\t") for line in lines)}


def _translate_id(name: str) -> str:
    return load_id_mapping().get(name, name) if "::" in name else name


def upgrade_run(record: Run) -> Run:
    """Return a run record with current scenario ids."""
    scenarios = tuple(
        scenario
        if _translate_id(scenario.id) == scenario.id
        else replace(scenario, id=_translate_id(scenario.id), node=scenario.id)
        for scenario in record.scenarios
    )
    return replace(record, scenarios=scenarios)


def upgrade_results(document: Any) -> Any:
    """Recursively replace legacy node ids in a parsed ``results.json``."""
    if isinstance(document, dict):
        return {key: upgrade_results(value) for key, value in document.items()}  # pyright: ignore[reportUnknownVariableType]
    if isinstance(document, list):
        return [upgrade_results(value) for value in document]  # pyright: ignore[reportUnknownVariableType]
    return _translate_id(document) if isinstance(document, str) else document
