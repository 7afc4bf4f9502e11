"""The former ids of scenarios keep their meaning in pins and in words."""

import pytest

from clusterspec.check.diagnosis.scenario import Name
from clusterspec.core import former_scenarios as scenarios
from clusterspec.core import suites
from tests.unit.lab.faults.test_catalogue import SCENARIOS

TABLE = {"old": "new", "gone": "", "service[Radarr, *]": "films[Radarr]"}


@pytest.fixture
def _made(monkeypatch):
    monkeypatch.setattr(scenarios, "table", lambda: TABLE)


@pytest.mark.usefixtures("_made")
def test_pins_of_former_scenario_ids_are_mapped_to_the_current_ids():
    pins = {
        "old[a]": 1,
        "gone": 2,
        "service[Radarr, films]": 3,
        "service[Sonarr, series]": 4,
        "old[b]": 5,
        "new[b]": 6,
    }
    assert scenarios.renamed(pins) == {
        "new[a]": 1,
        "films[Radarr]": 3,
        "service[Sonarr, series]": 4,
        "new[b]": 6,
    }


@pytest.mark.usefixtures("_made")
@pytest.mark.parametrize(
    ("word", "selected"),
    [("service", True), ("service[Radarr, *]", True), ("service[Sonarr, *]", False), ("gone", False)],
)
def test_former_scenario_id_selects_its_successor(word, selected):
    assert suites.matches_selector(word, Name("planned/services", "films", "Radarr")) is selected


def test_rename_table_maps_removed_ids_to_existing_ones():
    for old, new in scenarios.table().items():
        assert not any(name.matches(old) for name in SCENARIOS), old
        assert not new or any(name.matches(new) for name in SCENARIOS), new
