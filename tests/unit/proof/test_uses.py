"""Each way in which one definition can use another is followed."""

import pytest

from tests.proof.uses import Place, Uses, definitions

PROBE = "def used(): ...\ndef other(): ...\n"


def _users(root, files, name):
    files = {"app/__init__.py": "", "app/probe.py": PROBE, **files}
    (root / "app").mkdir(exist_ok=True)
    for path, text in files.items():
        (root / path).write_text(text)
    return Uses(root, ["app/step.py"]).users[Place("app/probe.py", name)]


@pytest.mark.parametrize(
    "text",
    [
        "from app.probe import used\ndef step(): used()",
        "from app.probe import used as alias\nclass step(alias): ...",
        "from app import probe\nstep = [probe.used.more]",
        "from . import probe\nstep, _ = probe.used()",
        "import app.probe\ndef step(): app.probe.used()",
        "def step():\n from app import probe\n probe.used()",
        "if TYPE_CHECKING:\n from app.probe import used\ndef step(it: used): ...",
        "from app.again import used\ndef step(): used()",
        "from app import probe\nstep = (probe,)\ndef each(): [one.used() for one in step]",
        "from app import probe\nstep = getattr(probe, 'used')",
    ],
)
def test_use_of_a_definition_is_found_through_any_import_form(tmp_path, text):
    files = {"app/step.py": text, "app/again.py": "from app.probe import used"}
    assert Place("app/step.py", "step") in _users(tmp_path, files, "used")
    assert _users(tmp_path, files, "other") == set()


@pytest.mark.parametrize("text", ["@then('it is')\ndef step(used): ...", "step = it.getfixturevalue('used')"])
def test_fixture_use_is_found_by_the_fixture_name(tmp_path, text):
    files = {
        "app/probe.py": "@pytest.fixture(name='used')\ndef made(): ...",
        "app/step.py": f"from app import probe\ndef helper(used): ...\n{text}",
    }
    assert _users(tmp_path, files, "made") == {Place("app/step.py", "step")}


def test_comments_docstrings_and_layout_do_not_count_as_code_changes():
    def code(text):
        return definitions("probe.py", text)["used"].code

    plain = code("def used(): return 'one'")
    assert code('"""Module."""\ndef used():\n    """Why."""\n    return "one"  # why') == plain
    assert code("def used(): return 'two'") != plain
