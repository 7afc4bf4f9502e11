"""Annotations can be evaluated. pytest-bdd and `inspect.signature` evaluate them, unless they are strings."""

import ast

import pytest

from tests.architecture.code import modules

AS_STRINGS = "from __future__ import annotations"


def list_annotations(statement):
    if isinstance(statement, ast.AnnAssign):
        return [statement.annotation]
    if isinstance(statement, ast.FunctionDef | ast.AsyncFunctionDef):
        arguments = (node for node in ast.walk(statement.args) if isinstance(node, ast.arg))
        return [*filter(None, (statement.returns, *(argument.annotation for argument in arguments)))]
    return []


def find_shadowed_names(definition):
    """Return the names in a class's annotations that evaluate to one of its own methods or fields."""
    members = {
        statement.target.id if isinstance(statement, ast.AnnAssign) else statement.name
        for statement in definition.body
        if list_annotations(statement)
    }
    annotations = (annotation for statement in definition.body for annotation in list_annotations(statement))
    nodes = (node for annotation in annotations for node in ast.walk(annotation))
    return members & {node.id for node in nodes if isinstance(node, ast.Name)}


@pytest.mark.parametrize(
    ("body", "names"),
    [
        ("def list(self) -> list[str]: ...", {"list"}),
        ("date: date", {"date"}),
        ("def facts(self) -> None: ...\n observed: tuple[facts.JSON, ...]", {"facts"}),
        ("def list(self) -> tuple[str, ...]: ...", set()),
    ],
)
def test_member_that_shadows_a_type_is_detected(body, names):
    assert find_shadowed_names(ast.parse(f"class Example:\n {body}").body[0]) == names


def test_class_whose_member_shadows_a_type_has_string_annotations():
    assert not [
        f"{module.place(definition)}: {', '.join(sorted(names))}"
        for module in modules(mentioning=r"(?m)^ *class ")
        if AS_STRINGS not in module.text
        for definition in module.nodes(ast.ClassDef)
        if (names := find_shadowed_names(definition))
    ]


def test_module_with_imports_for_type_checkers_has_string_annotations():
    guarded = modules(mentioning=r"(?m)^if TYPE_CHECKING")
    assert not [module.name for module in guarded if AS_STRINGS not in module.text]
