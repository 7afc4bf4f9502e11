"""A run records the roadmap that its inventory names."""

import pytest

from tests.collection.conftest import INVENTORY

PLANS = '[[sections]]\ntitle = "Now"\n[[sections.lines]]\ntext = "Tea"\nscenarios = ["{}"]\n'


def prepare(suite, word):
    suite.add("water/kettle")
    suite.write("inventories/plans.toml", PLANS.format(word))
    suite.write("inventories/lab.toml", INVENTORY.replace("[cluster]", '[cluster]\nroadmap = "plans.toml"'))


def test_roadmap_line_is_met_when_the_scenarios_of_its_feature_pass(suite):
    prepare(suite, "water/kettle")
    result = suite.run()
    assert result.ret == 0
    assert "Roadmap, Now: done. 1 of 1 line holds" in result.stdout.str()
    (line,) = suite.results()["roadmap"]["lines"]
    assert (line["state"], line["scenarios"]) == ("holds", ["water-kettle-3"])


def test_unknown_roadmap_selector_is_refused_before_anything_is_built(suite):
    prepare(suite, "water/ketle")
    result = suite.run()
    assert result.ret == pytest.ExitCode.INTERRUPTED
    assert "did you mean water/kettle" in result.stdout.str()
    assert suite.built == 0


def test_unknown_roadmap_selector_in_an_alternative_is_reported(suite):
    prepare(suite, "water/kettle")
    suite.write(
        "inventories/plans.toml", PLANS.format("water/kettle") + 'either = [["water"], ["water/ketle"]]'
    )
    assert "did you mean water/kettle" in suite.run().stdout.str()
