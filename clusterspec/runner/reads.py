"""What a function reads of the inventory whenever it is called, as expressions of its source text.

``inventory.services['vault'].namespace`` is one. Its evaluation raises ``LeftOut`` if the inventory omits it.
"""

from __future__ import annotations

import ast
import inspect
import textwrap
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache
from types import FunctionType
from typing import Any

from clusterspec import aliases

_ROOMS = frozenset({"fixtures", "steps", "workbench"})
"""The packages whose functions are followed."""


class Expression(str):
    """An expression that begins with ``inventory``."""

    __slots__ = ()


@dataclass(frozen=True, slots=True)
class _Instance:
    """An object of which only the class is known."""

    of: Any


_UNKNOWN = _Instance(None)
_GIVEN = {
    "inventory": Expression("inventory"),
    "acme": Expression("inventory.acme"),
    "address_of": Expression("inventory.address_of"),
    "credential": Expression("inventory.credentials.__getitem__"),
}
"""Fixtures whose value follows from the inventory, also as attributes of objects that keep them."""


@dataclass(frozen=True, slots=True)
class Reads:
    """What functions read.

    called: the names of all methods that they call. functions: the project's functions and classes that they call, as
    "probes.dns.query".
    """

    expressions: dict[Expression, None] = field(default_factory=dict[Expression, None])
    called: set[str] = field(default_factory=set[str])
    functions: set[str] = field(default_factory=set[str])
    _followed: set[object] = field(default_factory=set[object])

    def follow(self, function: object, owner: object = None) -> None:
        """Add what a function reads, and the project's functions that it calls. owner: its class."""
        code = inspect.unwrap(function) if callable(function) else None
        if not isinstance(code, FunctionType) or code in self._followed:
            return
        self._followed.add(code)
        scope = _scope(code, owner)
        for node in _evaluated(code):
            value = _value(node, scope)
            if isinstance(value, Expression):
                self.expressions[value] = None
            if isinstance(node, ast.Call):
                self._call(node.func, scope)

    def _call(self, called: ast.expr, scope: Mapping[str, Any]) -> None:
        function, owner = _value(called, scope), None
        if isinstance(called, ast.Attribute):
            self.called.add(called.attr)
            owner = getattr(_value(called.value, scope), "of", None)
        if isinstance(function, FunctionType | type):
            self.functions.add(f"{aliases.stored(function.__module__)}.{function.__qualname__}")
        if isinstance(function, _Instance):
            function, owner = getattr(function.of, "__call__", None), function.of  # noqa: B004 - not called here
        elif isinstance(function, type):
            function, owner = vars(function).get("__init__"), function
        if aliases.stored(str(getattr(function, "__module__", ""))).partition(".")[0] in _ROOMS:
            self.follow(function, owner)


@cache
def of(function: Callable[..., object]) -> Reads:
    """Return what a step or a fixture reads."""
    found = Reads()
    found.follow(function)
    return found


def _scope(code: FunctionType, owner: object) -> dict[str, Any]:
    """The values of the names in a function, as far as they are known."""
    local = {*code.__code__.co_varnames, *code.__code__.co_cellvars}
    known = {name: value for name, value in code.__globals__.items() if name not in local}
    hints = {name: code.__globals__.get(str(hint)) for name, hint in code.__annotations__.items()}
    typed = {name: _Instance(hint) for name, hint in hints.items() if isinstance(hint, type)}
    given = {name: value for name, value in _GIVEN.items() if name in local}
    return {**known, "self": _Instance(owner), **typed, **given}


def _value(node: ast.AST, scope: Mapping[str, Any]) -> Any:
    """An expression of the inventory, or a value that follows from the names of modules."""
    found: Any = _UNKNOWN
    match node:
        case ast.Constant(value=value):
            found = value
        case ast.Name(id=name):
            found = scope.get(name, _UNKNOWN)
        case ast.Attribute(value=inner, attr=name):
            found = _attribute(_value(inner, scope), name)
        case ast.Subscript(value=inner, slice=key):
            found = _applied("{}[{}]", inner, [key], scope)
        case ast.Call(func=inner, args=arguments, keywords=[]):
            found = _applied("{}({})", inner, arguments, scope)
        case ast.BoolOp(op=ast.Or(), values=[first, ast.Call(func=ast.Name(id="unsupported"), args=[why])]):
            found = _applied("{} or unsupported({})", first, [why], scope)
        case _:
            pass
    return found


def _attribute(base: Any, name: str) -> Any:
    if isinstance(base, Expression):
        # The fixture `credential` returns the path of a file, not the table that the inventory has.
        return _UNKNOWN if base.startswith(f"{_GIVEN['credential']}(") else Expression(f"{base}.{name}")
    if isinstance(base, _Instance):
        return _GIVEN.get(name.lstrip("_"), getattr(base.of, name, _UNKNOWN))
    return getattr(base, name, _UNKNOWN)


def _applied(form: str, inner: ast.expr, arguments: list[ast.expr], scope: Mapping[str, Any]) -> Any:
    base, values = _value(inner, scope), [_value(each, scope) for each in arguments]
    known = isinstance(base, Expression) and all(type(each) in {str, int} for each in values)
    return Expression(form.format(base, ", ".join(map(repr, values)))) if known else _UNKNOWN


@cache
def _evaluated(function: FunctionType) -> tuple[ast.AST, ...]:
    """The parts of a function that every call evaluates; functions inside it are taken as called."""
    try:
        (tree,) = ast.parse(textwrap.dedent(inspect.getsource(function))).body
    except (OSError, SyntaxError, ValueError):  # it is generated, or a lambda within a line
        return ()
    return tuple(_certain(tree))


def _certain(node: ast.AST) -> Iterator[ast.AST]:
    yield node
    for child in _children(node):
        yield from _certain(child)


def _children(node: ast.AST) -> Iterable[ast.AST]:
    found = ast.iter_child_nodes(node)
    match node:
        case ast.FunctionDef(body=body) | ast.Try(body=body):
            found = _until_return(body)
        case ast.If(test=first) | ast.While(test=first) | ast.IfExp(test=first) | ast.Assert(test=first):
            found = iter([first])
        case (
            ast.Match(subject=first)
            | ast.BoolOp(values=[first, *_])
            | ast.AnnAssign(value=ast.expr() as first)
        ):
            found = iter([first])
        case ast.ListComp() | ast.SetComp() | ast.GeneratorExp() | ast.DictComp():
            if any(each.ifs for each in node.generators):
                found = iter([node.generators[0].iter])
        case _:
            pass
    return found


def _until_return(body: list[ast.stmt]) -> Iterator[ast.stmt]:
    for statement in body:
        yield statement
        if isinstance(statement, ast.If) and any(
            isinstance(each, ast.Return) for each in ast.walk(statement)
        ):
            return
