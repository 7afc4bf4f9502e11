"""Which bodies of a step can fail."""

import ast
import textwrap

import pytest

from clusterspec.runner.linting.step_analysis import can_fail

FAILS = (
    "assert x",
    "assert x or None",
    "assert not x",
    "if x:\n    return\nassert y",
    "for each in x:\n    assert each",
    "try:\n    assert x\nexcept KeyError:\n    pass",
    "try:\n    assert x\nexcept AssertionError as error:\n    raise OSError from error",
    "with suppress(KeyError):\n    assert x",
    "with pytest.raises(KeyError):\n    x[1]",
    "return eventually(look, bool, expected='one')",
    "found = holds(look, lambda seen: seen > 1, expected='one')",
    "match x:\n    case 1:\n        assert y",
)
NEVER_FAILS = (
    "pass",
    "x == 1",
    "assert True",
    "assert x or True",
    "assert True or x",
    "assert not (x and False)",
    "assert (x, 'a message')",
    "assert f'{x} is hot'",
    "assert lambda: x",
    "assert x == x",
    "assert 1 == 1",
    "return\nassert x",
    "if True:\n    return\nassert x",
    "if x:\n    return\nelse:\n    return\nassert x",
    "if False:\n    assert x",
    "while 0:\n    assert x",
    "for each in ():\n    assert each",
    "def check():\n    assert x",
    "check = lambda: eventually(look, bool)",
    "try:\n    assert x\nexcept AssertionError:\n    pass",
    "try:\n    assert x\nexcept (KeyError, Exception):\n    pass",
    "try:\n    assert x\nexcept:\n    pass",
    "try:\n    assert x\nfinally:\n    return",
    "with contextlib.suppress(AssertionError):\n    assert x",
    "x.holds(1)",
    "raises(1)",
    "eventually(look, lambda seen: True, expected='one')",
)


def step(body: str) -> ast.FunctionDef:
    (found,) = ast.parse(f"def step(x, y, eventually, holds):\n{textwrap.indent(body, '    ')}").body
    assert isinstance(found, ast.FunctionDef)
    return found


@pytest.mark.parametrize("body", FAILS)
def test_a_step_that_can_fail_is_accepted(body: str) -> None:
    assert can_fail(step(body))


@pytest.mark.parametrize("body", NEVER_FAILS)
def test_step_that_cannot_fail_is_detected(body: str) -> None:
    assert not can_fail(step(body))


def test_function_named_like_a_wait_fixture_does_not_count_as_a_wait() -> None:
    (found,) = ast.parse("def step(x):\n    holds(x)").body
    assert isinstance(found, ast.FunctionDef)
    assert not can_fail(found)
