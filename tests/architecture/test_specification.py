"""The form of every feature. `tests/unit/lab/faults` checks that faults and incidents match the specification."""

from pathlib import Path

import pytest
from pytest_bdd.parser import FeatureParser

from tests.architecture.code import ROOT, features

FEATURES = {path.relative_to(ROOT).as_posix(): path for path in features()}
STEPS = 7


@pytest.mark.parametrize("name", FEATURES)
def test_a_feature_has_short_scenarios_and_describes_its_limits(name: str) -> None:
    path: Path = FEATURES[name]
    feature = FeatureParser(str(path.parent), path.name).parse()
    assert {
        each.name: len(each._steps) for each in feature.scenarios.values() if len(each._steps) > STEPS
    } == {}
    # What a pass does not prove.
    assert "Not covered:" in feature.description
