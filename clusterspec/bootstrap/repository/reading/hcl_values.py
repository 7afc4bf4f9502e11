"""Evaluate Terraform (HCL) expressions statically, as far as the repository's files determine their values."""

from __future__ import annotations

import os
import re
import textwrap
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from clusterspec.bootstrap.repository.reading import limits
from clusterspec.bootstrap.repository.values import Expression, Map, Seq

if TYPE_CHECKING:  # A dataclass would resolve a lazy import at once.
    from tree_sitter import Node

MAX_REFERENCE_DEPTH = 40
"""The maximum number of nested references."""
_PASS_THROUGH_FUNCTIONS = frozenset(
    {"jsonencode", "nonsensitive", "sensitive", "tolist", "tomap", "toset", "try", "yamlencode"}
)
"""Functions that are evaluated as their first argument."""
_ESCAPES = {"n": "\n", "t": "\t", "r": "\r", '"': '"', "\\": "\\"}


@dataclass(frozen=True, slots=True)
class ScopedExpression:
    """An unevaluated expression, and the module in which its names are resolved."""

    node: Node
    folder: ModuleScope


@dataclass(slots=True)
class ModuleScope:
    """The variables and locals of a Terraform module, which is one folder.

    Attributes:
        others: All modules of the repository, by path.
        default: The default of each variable.
        local: The expression of each local value.
        given: The variable values from ``.tfvars`` files.
        called: The arguments of each ``module`` block in this module, by the path of the module that it calls.
        depth: The number of references currently being resolved. It is limited to stop reference cycles.
        steps: The evaluation work done for the current file. It is limited to bound the run time.

    """

    path: str
    others: Mapping[str, ModuleScope]
    default: dict[str, ScopedExpression] = field(default_factory=dict[str, ScopedExpression])
    local: dict[str, ScopedExpression] = field(default_factory=dict[str, ScopedExpression])
    given: dict[str, ScopedExpression] = field(default_factory=dict[str, ScopedExpression])
    called: dict[str, list[dict[str, ScopedExpression]]] = field(
        default_factory=dict[str, list[dict[str, ScopedExpression]]]
    )
    depth: int = 0
    steps: int = 0

    def call(self, source: str, arguments: dict[str, ScopedExpression]) -> None:
        """Record the arguments of a call of a local module."""
        if source.startswith("."):
            path = os.path.normpath(os.path.join(self.path, source))  # noqa: PTH118 - needs no file access
            self.called.setdefault(path, []).append(arguments)

    def variable(self, name: str) -> ScopedExpression | None:
        """Return a variable's expression from .tfvars, the only module call, or its default; None if undetermined."""
        if name in self.given:
            return self.given[name]
        calls = [
            arguments for folder in self.others.values() for arguments in folder.called.get(self.path, ())
        ]
        passed = [arguments[name] for arguments in calls if name in arguments]
        if len(passed) == 1 and len(calls) == 1:
            return passed[0]
        return None if passed else self.default.get(name)


def source_text(node: Node) -> str:
    """Return the source text of a syntax node."""
    return (node.text or b"").decode("utf-8", "replace")


def evaluate_expression(node: Node, folder: ModuleScope) -> Any:
    """The value of an expression: text, number, boolean, None, ``Map``, ``Seq``, or an ``Expression``."""
    value = _evaluate_node(node, folder)
    return Expression(source_text(node)) if value is _UNKNOWN else value


_UNKNOWN = object()


def _evaluate_node(node: Node, module: ModuleScope) -> Any:  # noqa: C901, PLR0911, PLR0912 - one case for each kind of expression
    module.steps += 1
    if module.steps > limits.MAX_STEPS:
        raise limits.LimitExceeded(f"its expressions take more than the limit of {limits.MAX_STEPS:,} steps")
    children = [child for child in node.children if child.is_named and child.type != "comment"]
    match node.type:
        case "expression" | "literal_value" | "collection_value":
            if len(children) == 1:
                return _evaluate_node(children[0], module)
            return _resolve_reference(children, module)
        case "string_lit":
            module.steps += (node.end_byte - node.start_byte) // 100
            return _unescape_string(source_text(node)[1:-1])
        case "template_expr":
            return _evaluate_template(children[0], module) if children else _UNKNOWN
        case "numeric_lit":
            return _parse_number(source_text(node))
        case "bool_lit":
            return source_text(node) == "true"
        case "null_lit":
            return None
        case "object":
            return _evaluate_object(node, module)
        case "tuple":
            seq = Seq(node.start_point.row + 1)
            for item in children:
                if item.type == "expression":
                    seq.append(evaluate_expression(item, module))
                    seq.lines.append(item.start_point.row + 1)
            return seq
        case "operation" | "unary_operation":
            inner = _evaluate_node(children[0], module) if len(children) == 1 else _UNKNOWN
            if (
                source_text(node).startswith("-")
                and isinstance(inner, int | float)
                and node.type == "unary_operation"
            ):
                return -inner
            return inner if node.type == "operation" and len(children) == 1 else _UNKNOWN
        case "conditional":
            return _evaluate_conditional(children, module)
        case "function_call":
            return _evaluate_call(children, module)
        case _:
            return _UNKNOWN


def _parse_number(text: str) -> int | float | object:
    try:
        return int(text)
    except ValueError:
        try:
            return float(text)
        except ValueError:
            return _UNKNOWN


def _evaluate_object(node: Node, module: ModuleScope) -> Map:
    mapping = Map(node.start_point.row + 1)
    for element in (child for child in node.children if child.type == "object_elem"):
        pair = [child for child in element.children if child.type == "expression"]
        if len(pair) == 2:  # noqa: PLR2004 - a key and its value
            key = _evaluate_key(pair[0], module)
            mapping[key] = evaluate_expression(pair[1], module)
            mapping.lines[key] = element.start_point.row + 1
    return mapping


def _evaluate_key(node: Node, module: ModuleScope) -> str:
    """Evaluate an object key. A bare word is a literal, not a variable."""
    text = source_text(node)
    if re.fullmatch(r"[\w-]+", text):
        return text
    return str(evaluate_expression(node, module))


def _resolve_reference(children: list[Node], module: ModuleScope) -> Any:
    """The value of ``var.x…`` or ``local.x…``."""
    names = list(_split_reference(children, module))
    if len(names) < 2 or names[0] not in ("var", "local") or module.depth > MAX_REFERENCE_DEPTH:  # noqa: PLR2004
        return _UNKNOWN
    name = str(names[1])
    expression = module.variable(name) if names[0] == "var" else module.local.get(name)
    if expression is None:
        return _UNKNOWN
    expression.folder.depth += 1
    try:
        value = _evaluate_node(expression.node, expression.folder)
    finally:
        expression.folder.depth -= 1
    for step in names[2:]:
        if isinstance(value, Map) and str(step) in value:
            value = value[str(step)]
        elif isinstance(value, Seq) and isinstance(step, int) and 0 <= step < len(value):
            value = value[step]
        else:
            return _UNKNOWN
    return _UNKNOWN if isinstance(value, Expression) else value


def _split_reference(children: list[Node], module: ModuleScope) -> Iterator[str | int]:
    for child in children:
        if child.type == "variable_expr":
            yield source_text(child)
        elif child.type == "get_attr":
            yield source_text(child).lstrip(".")
        elif child.type == "index":
            inner = child
            while inner.type in ("index", "new_index", "legacy_index") and inner.named_child_count:
                inner = inner.named_children[0]
            value = evaluate_expression(inner, module)
            yield value if isinstance(value, int) else str(value)
        else:
            yield "?"


def _evaluate_conditional(children: list[Node], module: ModuleScope) -> Any:
    if len(children) != 3:  # noqa: PLR2004 - a condition and two branches
        return _UNKNOWN
    condition = _evaluate_node(children[0], module)
    if not isinstance(condition, bool):
        return _UNKNOWN
    return _evaluate_node(children[1] if condition else children[2], module)


def _evaluate_call(children: list[Node], module: ModuleScope) -> Any:
    name = source_text(children[0]) if children else ""
    arguments = [
        argument for inner in children[1:] for argument in inner.children if argument.type == "expression"
    ]
    if name in _PASS_THROUGH_FUNCTIONS and arguments:
        return _evaluate_node(arguments[0], module)
    values = [_evaluate_node(argument, module) for argument in arguments]
    if name == "merge" and values and all(isinstance(argument, Map) for argument in values):
        merged = Map(values[0].line)
        for argument in values:
            merged.update(argument)
            merged.lines.update(argument.lines)
        return merged
    if name == "concat" and all(isinstance(argument, Seq) for argument in values):
        joined = Seq(children[0].start_point.row + 1)
        for argument in values:
            joined.extend(argument)
            joined.lines.extend(argument.lines)
        return joined
    if name == "length" and len(values) == 1 and isinstance(values[0], Map | Seq):
        return len(values[0])
    return _UNKNOWN


def _evaluate_template(node: Node, module: ModuleScope) -> Any:
    """Evaluate a string template. Return an ``Expression`` if an interpolated value is unknown."""
    source, begin = node.text or b"", node.start_byte
    is_known, parts, offset = True, list[str](), 0
    for interpolation in (
        child
        for child in node.children
        if child.type.startswith("template_") and child.type != "template_literal"
    ):
        value: Any = _UNKNOWN
        if interpolation.type == "template_interpolation":
            inner = next((child for child in interpolation.children if child.type == "expression"), None)
            value = _evaluate_node(inner, module) if inner is not None else _UNKNOWN
        parts.append(source[offset : interpolation.start_byte - begin].decode("utf-8", "replace"))
        if isinstance(value, str | int | float) and not isinstance(value, Expression):
            parts.append(str(value).lower() if isinstance(value, bool) else str(value))
        else:
            is_known = False
            parts.append(source_text(interpolation))
        offset = interpolation.end_byte - begin
    parts.append(source[offset:].decode("utf-8", "replace"))
    text = "".join(parts)
    module.steps += len(text) // 100
    text = _parse_heredoc(text) if node.type == "heredoc_template" else _unescape_string(text[1:-1])
    return text if is_known else Expression(text)


def _unescape_markers(text: str) -> str:
    """Replace Terraform's escapes ``$${`` and ``%%{``."""
    return text.replace("$${", "${").replace("%%{", "%{")


def _parse_heredoc(text: str) -> str:
    """The text between ``<<EOT`` and ``EOT``; after ``<<-`` without the common indentation."""
    first, _, rest = text.partition("\n")
    body = rest.rpartition("\n")[0] + "\n" if "\n" in rest else ""
    return _unescape_markers(textwrap.dedent(body) if first.startswith("<<-") else body)


def _unescape_string(text: str) -> str:
    return _unescape_markers(re.sub(r"\\(.)", lambda match: _ESCAPES.get(match[1], match[0]), text))
