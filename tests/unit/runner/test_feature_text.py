"""No line of a feature is lost silently, and an error names its line and its correction."""

from types import SimpleNamespace

import pytest
from pytest_bdd.steps import step_function_context_registry

from clusterspec.core import paths
from clusterspec.runner.collection import definitions
from clusterspec.runner.collection.definitions import is_defined
from clusterspec.runner.linting import specification, suggestions

STEP = 'the Deployment "wiki/absent" is available'
FEATURE = """\
@conformance
Feature: A wiki
  {feature}
  Background:
    {background}
    Given a wiki

  Rule: It runs
    {rule}
    @id:runs
    Scenario: It runs
      {scenario}
      Then it runs

    @id:rows
    Scenario Outline: It has <pages>
      {outline}
      Then it has <pages>
      Examples:
        {examples}
        | pages |
        | 1     |
"""
LINES = {"feature": 3, "background": 5, "rule": 9, "scenario": 12, "outline": 17, "examples": 20}
BEGINNINGS = [
    *("then ", "THEN ", "given ", "and ", "but ", "Given\u00a0", "When\t", "Then\u202f", "Then\u3000"),
    *("\u200bThen ", "Then\u200b", "\ufeffGiven ", "Then: ", "Given:", "Thenthe ", "Gvien ", "Givn "),
    *("Whne ", "Thenn ", "Thn ", "Adn "),  # codespell:ignore
]


@pytest.fixture(autouse=True)
def only_shipped_steps(monkeypatch):
    """Other tests of this process have run made suites, whose steps may match any sentence."""
    shipped = {
        function: context
        for function, context in step_function_context_registry.items()
        if context.step_func.__module__.startswith("clusterspec.")
    }
    monkeypatch.setattr(definitions, "step_function_context_registry", shipped)


@pytest.fixture
def complaints(tmp_path):
    def of(text, name="wiki.feature", encoding="utf-8", is_step=None):
        (tmp_path / name).write_text(text, encoding=encoding)
        found = specification.check_feature_files(tmp_path, tmp_path, None, is_step)
        return [f"{complaint.place}: {complaint.sentence}" for complaint in found]

    return of


def feature(**descriptions):
    return FEATURE.format(**(dict.fromkeys(LINES, "") | descriptions))


@pytest.mark.parametrize("place", LINES)
def test_description_that_looks_like_a_step_is_rejected_with_its_line_number(complaints, place):
    for beginning in BEGINNINGS:
        found = complaints(feature(**{place: beginning + STEP}))
        assert [said.partition(": ")[0] for said in found] == [f"wiki.feature:{LINES[place]}"], beginning
        assert "is read as a description, so it would never run" in found[0]


def test_line_number_is_correct_after_prose_and_a_comment(complaints):
    (found,) = complaints(feature(scenario=f"It matters.\n# a comment\n\n  then {STEP}"))
    assert found.startswith("wiki.feature:15: ")
    assert "begin it with “Then” and an ordinary space" in found


@pytest.mark.parametrize("place", ["feature", "rule"])
def test_a_well_formed_step_outside_of_a_scenario_is_refused(complaints, place):
    (found,) = complaints(feature(**{place: f"Given {STEP}"}))
    assert "a step belongs below “Scenario:” or “Background:”" in found


@pytest.mark.parametrize("beginning", ["Wenn ", "", "- Given ", "1. Then ", "The "])
def test_defined_step_text_is_detected_with_any_keyword(complaints, beginning):
    (found,) = complaints(feature(scenario=beginning + STEP), is_step=is_defined)
    assert found.startswith("wiki.feature:12: ")


@pytest.mark.parametrize(
    ("place", "prose"),
    [
        ("feature", "When this fails, nobody can read the wiki."),
        ("feature", "When this fails, nobody can read the wiki"),
        ("feature", "Given enough time it recovers.\nAnd then it stays up."),
        ("feature", "As an owner\nI want a wiki\nand a backup of it"),
        ("feature", "Scenarios: one for each page\n* reading\n* writing"),
        ("rule", "When the disk is full\nthe wiki stops."),
        ("scenario", "The wiki has one pod"),
        ("scenario", "They restart it, and it answers\nwhen its volume is back."),
        ("scenario", "Whenever it restarts it is slow"),
        ("scenario", "Android clients use it too"),
        ("background", "Any user can read it"),
        ("outline", "Gives each page a row\nNot covered: pictures"),
    ],
)
def test_prose_in_a_description_is_accepted(complaints, place, prose):
    assert complaints(feature(**{place: prose}), is_step=is_defined) == []


def test_no_shipped_description_is_a_step():
    assert (
        list(specification.check_feature_files(paths.FEATURES, paths.FEATURES.parent, None, is_defined)) == []
    )


@pytest.mark.parametrize("heading", ["scenario:", "SCENARIO:", "Scenario :", "Senario:"])  # codespell:ignore
@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
def test_misspelled_scenario_heading_is_reported_with_or_without_a_tag(complaints, heading, encoding):
    (found,) = complaints(feature().replace("Scenario: It", f"{heading} It"), encoding=encoding)
    assert found == f"wiki.feature:11: it cannot be read as Gherkin: “{heading} It runs”: write “Scenario:”"
    (found,) = complaints(feature(feature=f"{heading} It is lost"), encoding=encoding)
    assert (found.partition(": ")[0], found.rpartition(": ")[2]) == ("wiki.feature:3", "write “Scenario:”")


def test_mistyped_later_step_is_reported_with_its_line_number(complaints):
    (found,) = complaints(feature().replace("Then it runs", "Then it runs\nand\u00a0it answers"))
    assert found.startswith("wiki.feature:14: ")
    assert found.endswith("write “And” and an ordinary space")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
def test_feature_file_is_read_in_any_unicode_encoding(complaints, encoding):
    assert complaints(feature(feature="Käse."), encoding=encoding) == []


@pytest.mark.parametrize("name", ["x.FEATURE", "x.Feature", "x.feature.txt", "x.FEATURE.TXT", "x.features"])
def test_feature_file_with_a_wrong_extension_is_reported(complaints, name):
    assert complaints(feature(), name) == [
        f"{name}: this file is ignored because of its extension: rename it to x.feature"
    ]


@pytest.mark.parametrize("name", ["x.feature.off", "x.feature~", ".x.feature.swp", "features.txt", "a.md"])
def test_disabled_backup_and_unrelated_files_are_ignored(complaints, name):
    assert complaints(feature(), name) == []


@pytest.mark.parametrize(
    ("written", "said"),
    [
        (STEP.replace("Deployment", "deployment"), f"did you mean “Then {STEP}”?"),
        (STEP.replace("available", "availble"), f"did you mean “Then {STEP}”?"),  # codespell:ignore
        (f"{STEP}.", f"did you mean “Then {STEP}”?"),
        (STEP.replace('"', "'"), f"did you mean “Then {STEP}”?"),
        (
            "the Deployment “wiki/absent” is available",
            f"quotes must be straight; did you mean “Then {STEP}”?",
        ),
        (STEP.replace(" is", "\u00a0is"), f"an unusual space character; did you mean “Then {STEP}”?"),
        (
            'the Deployment "a/b" should now be available',
            'did you mean “Then the <kind> "<name>" is available”?',
        ),
    ],
)
def test_undefined_step_gets_the_closest_step_as_a_suggestion(written, said):
    shared = [
        context
        for context in step_function_context_registry.values()
        if context.step_func.__module__.endswith(".any_object")
    ]
    advice = suggestions.suggest_step(SimpleNamespace(name=written, type="then"), shared)
    assert said in advice
    assert advice.endswith("`clusterspec explain --steps` lists the shared steps")
