"""A specification that could pass without checking anything stops the run before anything is built."""

from dataclasses import dataclass

import pytest

from tests.collection.conftest import FEATURE, STEPS, Suite, with_ids

COLLECTION_FAILED = pytest.ExitCode.INTERRUPTED
OUTLINE = FEATURE.replace("Scenario: It is hot", "Scenario Outline: It is hot").replace(
    "a kettle", "a <thing>"
)
FORGETFUL = STEPS.replace("import given, scenarios,", "import given, scenario,").replace(
    'scenarios("water/kettle.feature")',
    '@scenario("water/kettle.feature", "It is hot")\ndef test_hot():\n    pass',
)


@dataclass(frozen=True)
class Faulty:
    """A faulty feature or step module, and the complaint about it.

    ``place`` is the reported line of the feature, 0 for the whole file; ``steps`` None: there is no step module.
    """

    says: str
    feature: str = FEATURE
    steps: str | None = STEPS
    place: int = 0


def then(body: str) -> Faulty:
    steps = STEPS.replace('assert kettle["degrees"] > 90', body)
    return Faulty("“it is hot” asserts nothing: steps/{name}.py:11", steps=steps, place=6)


def second(definition: str) -> Faulty:
    steps = f"{STEPS}\n\n{definition}\ndef another(): ...\n\n\nfrom pytest_bdd import parsers\n"
    steps = steps.replace("import given,", "import given, parsers,")
    says = '2 definitions match “a kettle”: steps/{name}.py:16 "'
    return Faulty(says, steps=steps, place=5)


def tag(text: str) -> str:
    return FEATURE.replace("  Scenario:", f"  {text}\n  Scenario:")


FAULTY = {
    "without_a_twin": Faulty("no test is bound to it: steps/{name}.py does not exist", steps=None),
    "not_bound_by_its_twin": Faulty(
        "no test is bound to it: steps/{name}.py does not name it in scenarios(…)", steps=""
    ),
    "left_out_by_its_twin": Faulty(
        "no test is bound to “It is forgotten”: steps/{name}.py does not take all scenarios",
        f"{FEATURE}\n  Scenario: It is forgotten\n    Then it is hot\n",
        FORGETFUL,
    ),
    "sentence_without_definition": Faulty(
        "no step definition for: Given a samovar", FEATURE.replace("a kettle", "a samovar"), place=5
    ),
    "row_without_definition": Faulty(
        "no step definition for: Given a samovar",
        f"{OUTLINE}\n    Examples:\n      | thing |\n      | kettle |\n      | samovar |\n",
        place=5,
    ),
    "defined_twice": second('@given("a kettle")'),
    "defined_more_broadly": second('@given(parsers.parse("a {thing}"))'),
    "defined_by_pattern": second('@given(parsers.re("a k.*"))'),
    "shared_sentence_redefined": Faulty(
        "2 definitions match “a shared kettle”: shared.py:4",
        FEATURE.replace("a kettle", "a shared kettle"),
        STEPS.replace("a kettle", "a shared kettle"),
        place=5,
    ),
    "then_compares_and_drops_it": then('kettle["degrees"] > 90'),
    "then_asserts_a_constant": then("assert True"),
    "then_returns": then("return kettle"),
    "then_does_nothing": then("pass"),
    "no_then": Faulty("“It is hot” has no Then", FEATURE.replace("    Then it is hot\n", ""), place=4),
    "two_of_one_name": Faulty(
        "2 scenarios are called “It is hot”: only the last of them would run",
        f"{FEATURE}\n  Scenario: It is hot\n    Then it is hot\n",
    ),
    "outline_without_rows": Faulty(
        "“It is hot” has a table without rows", f"{OUTLINE}\n    Examples:\n      | thing |\n", place=4
    ),
    "outline_without_a_column": Faulty(
        "“It is hot” uses <thing>, which its table does not have",
        f"{OUTLINE}\n    Examples:\n      | what |\n      | kettle |\n",
        place=4,
    ),
    "outline_with_an_unused_column": Faulty(
        "“It is hot” has the column <what> and never uses it",
        f"{OUTLINE}\n    Examples:\n      | thing | what |\n      | kettle | x |\n",
        place=4,
    ),
    "nothing_in_it": Faulty("there is no feature in it", ""),
    "prose": Faulty("it cannot be read as Gherkin", "Once upon a time\n", place=1),
    "first_step_mistyped": Faulty("is read as a description", FEATURE.replace("Given", "given"), place=5),
    "word_mistyped": Faulty(
        "Given a ketle; did you mean “Given a kettle”?",
        FEATURE.replace("a kettle", "a ketle"),
        place=5,  # codespell:ignore
    ),
    "no_profile": Faulty(
        "“It is hot” needs exactly one of @decision, @bootstrap, @conformance, @disruptive; it has none",
        FEATURE.replace("@conformance\n", ""),
        place=3,
    ),
    "two_profiles": Faulty("it has @conformance and @disruptive", tag("@disruptive"), place=5),
    "id_missing": Faulty("“It is hot” needs one tag @id:words-with-hyphens; it has none", place=4),
    "id_twice": Faulty("it has @id:a and @id:b", tag("@id:a @id:b"), place=5),
    "id_of_another": Faulty(
        "“It is hot” has the id defined-twice-3, which is already used at features/lies/defined_twice.feature:4",
        tag("@id:defined-twice-3"),
        place=5,
    ),
    "mistyped_tag": Faulty(
        "'conformence' not found in `markers`", FEATURE.replace("@conformance", "@conformence")
    ),
    "mistyped_tag_with_argument": Faulty("the tag @require:x is not known", tag("@require:x")),
    "tag_without_its_argument": Faulty("the tag @requires: is not known", tag("@requires:")),
}


def test_every_faulty_specification_is_reported_and_nothing_is_built(suite: Suite) -> None:
    for name, faulty in FAULTY.items():
        named = faulty.feature if name.startswith("id_") else with_ids(faulty.feature, name)
        suite.write(f"features/lies/{name}.feature", named)
        if faulty.steps is not None:
            suite.write(f"steps/lies/{name}.py", faulty.steps.replace("water/kettle", f"lies/{name}"))
    suite.write(
        "shared.py", 'from pytest_bdd import given\n\n\n@given("a shared kettle")\ndef shared(): ...\n'
    )
    suite.write("steps/conftest.py", "from shared import *\n")
    suite.add("water/kettle")
    suite.write("steps/water/other.py", STEPS)
    suite.pin("tea-pours: run")
    result = suite.run("--no-header")
    text = result.stdout.str()
    assert result.ret == COLLECTION_FAILED
    missed = [name for name, faulty in FAULTY.items() if not said(text, name, faulty)]
    assert missed == [], text
    assert "is bound in steps/water/other.py; it belongs in steps/water/kettle.py" in text
    assert "“It is hot” is bound 2 times" in text
    assert "1 pinned scenario was not recorded: tea-pours" in text
    assert suite.built == 0
    assert len(suite.record()["problems"]) >= len(FAULTY)
    assert suite.results()["verdict"] != "pass"


def said(text: str, name: str, faulty: Faulty) -> bool:
    """Whether the complaint is reported under the heading of its own file."""
    place = f"features/lies/{name}.feature{f':{faulty.place}' if faulty.place else ''}"
    sentence = faulty.says.format(name=f"lies/{name}")
    return any(
        name in heading and (place in heading or "steps/lies" in heading) and sentence in body
        for heading, body in sections(text)
    )


def sections(text: str) -> list[tuple[str, str]]:
    """The errors that pytest shows, each with its heading."""
    parts = text.split("\n_")
    return [(part.split("\n", 1)[0], part.split("\n", 1)[-1]) for part in parts[1:]]


def test_a_then_step_may_use_a_checking_helper_instead_of_assert(suite: Suite) -> None:
    bodies = {
        "eventually": 'eventually(lambda: 1, bool, expected="one", timeouts="quick")',
        "holds": 'holds(lambda: 1, bool, expected="one", timeouts="quick")',
        "findings": "no_findings([])",
        "raises": "with pytest.raises(KeyError):\n        kettle[1]",
    }
    for name, body in bodies.items():
        steps = STEPS.replace('assert kettle["degrees"] > 90', body)
        steps = steps.replace("(kettle)", "(kettle, eventually, holds)")
        suite.add(f"water/{name}", steps=f"import pytest\n{steps}")
    assert suite.run("--collect-only").ret == 0


def test_features_are_discovered_automatically_and_collect_only_builds_nothing(suite: Suite) -> None:
    suite.add("water/kettle")
    suite.add("fire/stove", FEATURE.replace("It is hot", "It burns"))
    result = suite.run("--collect-only", "-q")
    assert result.ret == 0
    assert "steps/fire/stove.py::test_it_burns" in result.stdout.str()
    assert suite.built == 0
    assert not (suite.root / "reports").exists()


def test_collection_errors_from_workers_are_reported(suite: Suite) -> None:
    suite.add("water/kettle")
    suite.write("features/water/orphan.feature", with_ids(FEATURE, "orphan"))
    result = suite.run_alone("-n", "1")
    assert result.ret == COLLECTION_FAILED
    assert "no test is bound to it: steps/water/orphan.py does not exist" in result.stdout.str()
    assert suite.built == 0
    assert len(suite.record()["problems"]) == 1
