"""Backward compatibility: wrappers that keep renamed keyword arguments, fields and methods working.

Throughout this module, `names` maps each old name to the name that replaced it.
"""

import functools
from collections.abc import Callable, Generator, Mapping
from types import FunctionType
from typing import Any, cast

from clusterspec.compat import members

__tracebackhide__ = True
# These code flags are copied from `inspect`, which is too slow to import at every start.
_CO_GENERATOR = 0x20
_CO_COROUTINE = 0x80


def formerly[T: Callable[..., Any]](**names: str) -> Callable[[T], T]:
    """Return a decorator that keeps old names working: ``@formerly(old_name="new_name")``.

    A decorated function accepts the old names as keyword arguments. A decorated class accepts them in its
    constructor and also exposes them as attributes.
    """

    def decorate(subject: T) -> T:
        if not isinstance(subject, type):
            return cast("T", _translate_keywords(subject, names))
        decorated_class = cast("Any", subject)
        for old, new in names.items():
            if old not in vars(decorated_class):
                setattr(decorated_class, old, _make_alias_property(new))
        if "__init__" in vars(decorated_class):
            decorated_class.__init__ = _translate_keywords(decorated_class.__init__, names)
        elif "__new__" in vars(decorated_class):
            decorated_class.__new__ = _translate_keywords(vars(decorated_class)["__new__"], names)
        return cast("T", decorated_class)

    return decorate


def adapt_method(cls: type, name: str, names: Mapping[str, str]) -> None:
    """Let a method accept former keywords, and let overrides that still declare them accept the present ones."""
    original = members.find_attribute(cls, name) or getattr(cls, name)
    setattr(cls, name, _translate_keywords(original, names))

    def adapt_override(subclass: type) -> None:
        override_name = members.resolve_name(subclass, name)
        override = vars(subclass).get(override_name)
        outdated = names.keys() & _list_parameters(override)
        if outdated:
            reverse = {resolve_keyword(original, names, former): former for former in outdated}
            setattr(subclass, override_name, _translate_keywords(override, reverse))

    if name != "__init__":
        members.apply_to_subclasses(cls, adapt_override)


def resolve_keyword(function: object, names: Mapping[str, str], keyword: str) -> str:
    """Return the current name of a keyword argument, following successive renames.

    A name that is still a parameter of `function` is not translated further.
    """
    parameters = _list_parameters(function)
    for _ in names:
        if keyword not in parameters:
            keyword = names.get(keyword, keyword)
    return keyword


def _list_parameters(function: Any) -> tuple[str, ...]:
    while hasattr(function, "__wrapped__"):
        function = function.__wrapped__
    code = getattr(function, "__code__", None)
    return code.co_varnames[: code.co_argcount + code.co_kwonlyargcount] if code else ()


def returning_a_wait(make: Callable[..., Any]) -> Callable[..., Any]:
    """Wrap the factory behind the polling fixtures ``eventually`` and ``holds``.

    The polling functions that `make` returns then accept ``patience``, the old name of ``timeouts``.
    """
    return lambda *given: _translate_keywords(make(*given), {"patience": "timeouts"})


def method(implementation: object, name: str, former: str) -> Callable[..., Any]:
    """Return the object's method with the old name `former` if it exists, and otherwise the method `name`."""
    return getattr(implementation, former, None) or getattr(implementation, name)


def _make_alias_property(name: str) -> property:
    return property(lambda self: getattr(self, name), lambda self, value: setattr(self, name, value))


def _translate_keywords(function: Any, names: Mapping[str, str]) -> Any:
    """Wrap a function so that old keyword names are translated before each call."""
    descriptor: Any = function.__class__
    if descriptor in {staticmethod, classmethod}:
        return function.__class__(_translate_keywords(function.__func__, names))
    # Nobody passes keywords to a property or a fixture, and a wrapper would turn it into a plain function.
    if not callable(cast("object", function)) or descriptor.__module__.startswith("_pytest."):
        return function
    renames: dict[str, str] = {**getattr(function, "former_names", {}), **names}
    former_keywords = frozenset(renames)

    def call(*args: Any, **kwargs: Any) -> Any:
        if not kwargs:
            return function(*args)
        # The former name wins: ``dataclasses.replace`` passes the present one too.
        for former in former_keywords.intersection(kwargs):
            kwargs[resolve_keyword(function, renames, former)] = kwargs.pop(former)
        return function(*args, **kwargs)

    wrapper = copy_interface(function, call)
    wrapper.former_names = renames
    return wrapper


def copy_interface(function: Any, call: Callable[..., Any]) -> Any:
    """Return `call` with the metadata and cache methods of `function`, and as the same kind of function.

    pytest and asyncio decide how to run a function by whether it is a generator or coroutine function.
    """

    def generate(*args: Any, **kwargs: Any) -> Any:
        generator: Generator[Any, Any, Any] = call(*args, **kwargs)
        return (yield from generator)

    async def await_call(*args: Any, **kwargs: Any) -> Any:
        return await call(*args, **kwargs)

    flags = function.__code__.co_flags if isinstance(function, FunctionType) else 0
    wrapper = call
    if flags & _CO_GENERATOR:
        wrapper = generate
    elif flags & _CO_COROUTINE:
        wrapper = await_call
    if hasattr(function, "cache_clear"):
        vars(wrapper).update({name: getattr(function, name) for name in ("cache_clear", "cache_info")})
    return functools.update_wrapper(wrapper, function)
