"""Former names of parameters, fields and methods."""

from __future__ import annotations

import functools
from collections.abc import Callable, Mapping
from typing import Any, TypeVar, cast

T = TypeVar("T", bound=Callable[..., Any])


def formerly(**names: str) -> Callable[[T], T]:
    """Let a function or class accept former names: ``@formerly(hopeless="abort_if")``.

    A function accepts them as keywords. A class does so when it is called, and has them as attributes.
    """

    def decorate(subject: T) -> T:
        if not isinstance(subject, type):
            return cast("T", _accepting(subject, names))
        kind = cast("Any", subject)
        for old, new in names.items():
            setattr(kind, old, _alias(new))
        if "__init__" in vars(kind):
            kind.__init__ = _accepting(kind.__init__, names)
        return cast("T", kind)

    return decorate


def returning_a_wait(make: Callable[..., Any]) -> Callable[..., Any]:
    """Let the waits that the fixtures ``eventually`` and ``holds`` give accept ``patience``."""
    return lambda *given: _accepting(make(*given), {"patience": "timeouts"})


def method(implementation: object, name: str, former: str) -> Callable[..., Any]:
    """Return a method of an object that may implement a protocol by its former names."""
    return getattr(implementation, former, None) or getattr(implementation, name)


def _alias(name: str) -> property:
    return property(lambda self: getattr(self, name), lambda self, value: setattr(self, name, value))


def _accepting(function: Callable[..., Any], names: Mapping[str, str]) -> Callable[..., Any]:
    @functools.wraps(function)
    def call(*given: Any, **named: Any) -> Any:
        # The former name wins: ``dataclasses.replace`` passes the present one too.
        for old in names.keys() & named.keys():
            named[names[old]] = named.pop(old)
        return function(*given, **named)

    vars(call)["former_names"] = names
    return call
