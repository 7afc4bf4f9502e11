"""Docstrings and comments refer to code by its current names."""

import ast
import io
import re
import tokenize
from collections.abc import Iterator

import pytest

from clusterspec.compat import table
from tests.architecture.code import PACKAGE, Module, modules

# A dotted name in backticks, alone or called. Other quoted text is a command, a file or an example.
REFERENCE = re.compile(r"`([A-Za-z_][\w.]*)(?:\([^`\n]*\))?`")
# Patterns replace a syntax tree, because parsing every module takes ten seconds.
DEFINITIONS = (
    re.compile(r"(?:def|class|as) (\w+)"),
    re.compile(r"[\s(*.](\w+)(?=: | ?=)"),  # a variable, a field or a parameter
    re.compile(r"\n([\w, ]+) = "),  # several constants in one assignment
    re.compile(r'"([a-z]\w*)"'),  # a key or a value of a file format
)


def list_former_names() -> set[str]:
    """Return the last part of each former name of a module, a definition or a class member."""
    paths = [*table.MOVED, *(path for names in table.NAMES.values() for path in names)]
    return {path.rpartition(".")[2] for path in paths}


def find_definitions(text: str) -> set[str]:
    return {name for pattern in DEFINITIONS for names in pattern.findall(text) for name in names.split(", ")}


def read_prose(text: str) -> Iterator[tuple[int, str]]:
    """Yield each comment and docstring, including those of fields and constants, with its first line number."""
    for token in tokenize.generate_tokens(io.StringIO(text).readline):
        if token.type == tokenize.COMMENT:
            yield token.start[0], token.string
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
            yield node.lineno, str(node.value.value)


def find_references(text: str, names: set[str]) -> list[tuple[int, str]]:
    """Return the line number and the text of each reference that contains one of these names."""
    if all(names.isdisjoint(reference.split(".")) for reference in REFERENCE.findall(text)):
        return []
    return sorted(
        (line + prose.count("\n", 0, match.start()), match[1])
        for line, prose in read_prose(text)
        for match in REFERENCE.finditer(prose)
        if not names.isdisjoint(match[1].split("."))
    )


def test_no_docstring_or_comment_refers_to_a_former_name():
    # The `compat` package defines and describes former names on purpose.
    source = [module for module in modules() if module.package != "compat"]
    source += map(Module, sorted(PACKAGE.glob("*.py")))
    removed = list_former_names()
    for module in source:
        removed -= {*module.name.removesuffix(".py").split("/"), *find_definitions(module.text)}
    stale = [
        f"{module.name}:{line}: `{reference}`"
        for module in source
        for line, reference in find_references(module.text, removed)
    ]
    assert not stale, "Use the current names from clusterspec/compat/former.toml:\n" + "\n".join(stale)


def test_former_names_include_modules_definitions_and_members():
    assert {"comparing", "Administration", "openings"} <= list_former_names()


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ('"""Summary.\n\nAt least ``OLD`` characters.\n"""', [(3, "OLD")]),
        ('LIMIT = 1\n"""See `limits.OLD`."""', [(2, "limits.OLD")]),
        ("limit = 1  # As `OLD(text)` does.", [(1, "OLD")]),
        ('message = "Set `OLD`."', []),
        ("# OLD, `OLDER` and `run OLD`", []),
    ],
    ids=["docstring", "docstring of a constant", "comment", "message", "other text"],
)
def test_only_backticked_names_in_docstrings_and_comments_are_references(text, expected):
    assert find_references(text, {"OLD"}) == expected


@pytest.mark.parametrize(
    ("text", "is_defined"),
    [
        ("class Name: ...", True),
        ("def read(Name: str): ...", True),
        ("\nName, Other = 1, 2", True),
        ("self.Name = 1", True),
        ("# See `Name`: it is the limit.", False),
    ],
)
def test_a_name_is_defined_by_code_and_not_by_a_reference(text, is_defined):
    assert ("Name" in find_definitions(text)) is is_defined
