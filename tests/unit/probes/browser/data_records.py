"""Saves the `DataRecord` of a scenario as JSON, and loads it again.

As a pytest plugin of a suite, this module writes each scenario's record to the folder `records`. To refresh the files
that `test_data_verdicts.py` replays, run `RECORD=1 pytest tests/integration/probes/browser/test_own_data.py`.
"""

import json
from dataclasses import asdict
from pathlib import Path

import pytest

from clusterspec.journeys.steps.journey import JOURNEY
from clusterspec.probes.browser.data_record import (
    Alert,
    DataRecord,
    FreshLoad,
    Sighting,
    Typed,
    Write,
    WritePattern,
)
from clusterspec.runner.collection import scenarios

FOLDER = Path(__file__).with_name("records")
_TYPES = {
    "typed": Typed,
    "writes": Write,
    "alerts": Alert,
    "sightings": Sighting,
    "loads": FreshLoad,
    "allowed": WritePattern,
}
_CONTAINERS = {"texts": frozenset, "endpoint": tuple, "neighbours": tuple}


def load(file):
    fields = json.loads(file.read_text(encoding="utf-8"))
    for name, entry_type in _TYPES.items():
        fields[name] = [
            entry_type(
                **{
                    key: _CONTAINERS[key](value) if key in _CONTAINERS else value
                    for key, value in entry.items()
                }
            )
            for entry in fields[name]
        ]
    return DataRecord(**fields | {"unsent_texts": {*fields["unsent_texts"]}})


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_teardown(item):
    try:
        return (yield)
    finally:
        if journey := item.stash.get(JOURNEY, None):
            (file := Path("records", f"{scenarios.get_name(item)}.json")).parent.mkdir(exist_ok=True)
            file.write_text(json.dumps(asdict(journey.record), default=sorted) + "\n", encoding="utf-8")
