"""No shipped step fails by a bare assertion: each failure names an object and a next step."""

import ast
from collections.abc import Iterator

import pytest

from clusterspec.core.findings import catalogue
from tests.architecture.code import STEPS, modules

BLAMES = {"blaming", "blaming_last_poll", "blame_host"}
WAITS = {"eventually", "holds"}
BY_VIOLATIONS = {"no_violation", "nothing_is_unread", "no_waiver_is_stale"}
"""Steps about the repository. Their fixtures record each violation with its file, its line and its remedy."""


def test_every_assertion_and_wait_of_a_step_blames_an_object() -> None:
    bare = [module.place(node) for module in modules(*STEPS) for node in _bare(ast.parse(module.text))]
    assert bare == [], "\n".join(["put these into `with blaming(RULE, subject):`", *bare])


def test_every_step_rule_has_a_remediation() -> None:
    rules = {
        rule.reason: rule
        for topic in catalogue.group_rules_by_topic(["journeys/rules", "journeys/steps"]).values()
        for rule in topic
    }
    assert "SnapshotOutdated" in rules
    assert [reason for reason, rule in rules.items() if not rule.remediation] == []


@pytest.mark.parametrize(
    ("source", "count"),
    [
        ("def step(): assert found", 1),
        ("def step(): raise AssertionError(found)", 1),
        ("def step(): pytest.fail(found)", 1),
        ("def step(): self._eventually(look, bool)", 1),
        ("def step(): holds(look, lambda found: not found)", 1),
        ("def step():\n with refusals.expected(): assert found", 1),
        ("def step():\n with blaming(RULE, subject): assert found", 0),
        ("def step():\n with blaming(RULE, subject):\n  def later(): assert found", 1),
        ("def step(): eventually(look, nothing_found)", 0),
        ("def step(): eventually(look, lambda _: True)", 0),
        ("def _check(): assert found\ndef step():\n with blaming(RULE, subject): _check()", 0),
        ("def _check(): assert found\ndef step():\n with blaming(RULE, subject): _check()\n _check()", 1),
    ],
)
def test_an_assertion_or_wait_outside_a_blaming_block_is_detected(source: str, count: int) -> None:
    assert len(_bare(ast.parse(source))) == count


def _bare(module: ast.Module) -> list[ast.AST]:
    """Return what can fail outside `blaming`. A private function that is only used inside it counts as inside."""
    outside = list(_outside(module, ""))
    used_outside = {_name(node) for node, _ in outside}
    return [
        node
        for node, function in outside
        if _can_fail(node) and function not in BY_VIOLATIONS
        if function in used_outside or not function.startswith("_") or function.endswith("__")
    ]


def _outside(parent: ast.AST, function: str, *, blamed: bool = False) -> Iterator[tuple[ast.AST, str]]:
    """Yield the nodes that are in no block of `blaming`, each with the name of its function."""
    for node in ast.iter_child_nodes(parent):
        if not blamed:
            yield node, function
        if isinstance(node, ast.FunctionDef):
            yield from _outside(node, node.name)
        else:
            yield from _outside(node, function, blamed=blamed or _blames(node))


def _blames(node: ast.AST) -> bool:
    calls = [item.context_expr for item in node.items] if isinstance(node, ast.With) else []
    return any(isinstance(call, ast.Call) and _name(call.func) in BLAMES for call in calls)


def _can_fail(node: ast.AST) -> bool:
    if isinstance(node, ast.Raise) and node.exc:
        return _name(getattr(node.exc, "func", node.exc)) == "AssertionError"
    if isinstance(node, ast.Call) and _name(node.func).lstrip("_") in WAITS:
        is_comparison = len(node.args) == 1 and not node.keywords  # Comparison.holds(value)
        return not is_comparison and not any(map(_needs_no_blame, node.args[1:2]))
    if isinstance(node, ast.Call):
        return _name(node.func) == "fail"
    return isinstance(node, ast.Assert)


def _needs_no_blame(condition: ast.expr) -> bool:
    """A wait with this condition fails by its findings, or never."""
    is_always_true = isinstance(condition, ast.Lambda) and ast.unparse(condition.body) == "True"
    return is_always_true or _name(condition) == "nothing_found"


def _name(node: ast.AST) -> str:
    return node.id if isinstance(node, ast.Name) else node.attr if isinstance(node, ast.Attribute) else ""
