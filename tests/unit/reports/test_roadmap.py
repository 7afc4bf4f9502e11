"""A line of the roadmap holds only by scenarios that passed, and every line of the shipped one has scenarios."""

import json

import jsonschema
import pytest

from clusterspec import paths
from clusterspec.inventory import InventoryErrors, load, roadmap
from clusterspec.redaction.redactor import Redactor
from clusterspec.reports import codec, html, results
from clusterspec.reports.judge import is_planned, judge
from clusterspec.reports.model import Roadmap, RoadmapLine, Run
from clusterspec.runner import scenarios
from clusterspec.runner.roadmap import resolved
from tests.unit.reports.made import every_verdict, run
from tests.unit.reports.test_page import Page

OWN = '[[sections]]\ntitle = "Now"\n[[sections.lines]]\ntext = "Büro"\nscenarios = ["node-clocks"]\n'


def with_line(*names):
    line = RoadmapLine("Now", "<b>A line", tuple(f"steps/made.py::{name}" for name in names))
    return run(*every_verdict(), roadmap=Roadmap("Plans", (line,)))


@pytest.mark.parametrize(
    ("names", "state"),
    [
        (("holds", "is planned and passes"), "holds"),
        (("holds", "is planned", "does not hold"), "fails"),
        (("holds", "needs power", "is planned"), "planned"),
        (("holds", "needs power"), "not covered"),
        (("holds", "cannot be seen"), "not covered"),
        (("holds", "was not reached"), "not covered"),
        (("holds", "was left out"), "not covered"),
        ((), "not covered"),
    ],
)
def test_the_state_of_a_line(names, state):
    made = with_line(*names)
    assert results.results(made, judge(made))["roadmap"]["lines"][0]["state"] == state


def test_record_results_and_page_have_it(tmp_path):
    made = codec.from_json(Run, codec.to_json(with_line("does not hold", "was left out")))
    jsonschema.validate(results.results(made, judge(made)), json.loads(results.SCHEMA_FILE.read_text()))
    source = html.render(made, judge(made), tmp_path, Redactor())
    assert "roadmap" in Page(source).ids
    assert "&lt;b&gt;A line" in source
    assert "1 fail, 1 not in this run" in source


def test_the_shipped_one_names_known_scenarios_and_every_planned_one():
    named = scenarios.named(paths.FEATURES, lambda: load(paths.LAB_INVENTORY))
    lines = resolved(roadmap.read(roadmap.SHIPPED), named).lines
    used = {each for line in lines for each in line.scenarios}
    assert [line.text for line in lines if not line.scenarios] == []
    assert used - set(map(str, named)) == set()
    assert {str(name) for name, tags in named.items() if is_planned(tags)} - used == set()


@pytest.mark.parametrize("daily", ["git-push-and-clone", "image-pushed-and-pulled", "firecrawl-scrapes"])
def test_the_shipped_one_judges_a_service_by_its_use(daily):
    assert [line for line in roadmap.read(roadmap.SHIPPED).lines if daily in line.scenarios]


def inventory(folder, text, encoding="utf-8"):
    (folder / "plans.toml").write_text(text, encoding=encoding, newline="\r\n")
    (folder / "home.toml").write_text('[cluster]\nname = "home"\ncontext = "home"\nroadmap = "plans.toml"')
    return load(folder / "home.toml")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_an_owner_names_a_file(tmp_path, encoding):
    found = roadmap.read(inventory(tmp_path, OWN, encoding).cluster.roadmap)
    assert found.lines == (RoadmapLine("Now", "Büro", ("node-clocks",)),)


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (OWN.replace("scenarios", "scenario"), 'did you mean "scenarios"'),
        (f"schema = 2\n{OWN}", "upgrade clusterspec"),
        ("", "at least one table"),
    ],
    ids=["key", "newer", "empty"],
)
def test_its_errors_are_those_of_the_inventory(tmp_path, text, said):
    with pytest.raises(InventoryErrors) as raised:
        inventory(tmp_path, text)
    assert said in str(raised.value)
