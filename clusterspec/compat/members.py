"""Backward compatibility: keeps the old names of renamed methods and properties working.

Callers can use either name, and a subclass that overrides one name overrides the other as well. If old() was renamed to
new(), the base class gets an `Alias` from old to new. A subclass that still defines old() gets one from new to old.
"""

from collections.abc import Callable, Mapping
from functools import partial
from typing import Any, cast

__tracebackhide__ = True


class Alias:
    """A descriptor that forwards access from the attribute `name` to the attribute `target`."""

    def __init__(self, name: str, target: str) -> None:
        self.name = name
        self.target = target

    def __get__(self, instance: object, owner: type) -> Any:
        holders = [base for base in owner.__mro__ if self.name in vars(base)]
        holder = next(base for base in holders if vars(base)[self.name] is self)
        if holder is holders[0]:  # no subclass overrides this name, so this is an ordinary access
            return getattr(owner if instance is None else instance, self.target)
        # An override has called super(). Dispatching through the instance would call that override again.
        for base in owner.__mro__[owner.__mro__.index(holder) :]:
            if self.target in vars(base):
                return bind(vars(base)[self.target], instance, owner)
        raise AttributeError(self.name)

    def __set__(self, instance: object, value: object) -> None:
        setattr(instance, self.target, value)

    def __delete__(self, instance: object) -> None:
        delattr(instance, self.target)


def bind(attribute: Any, instance: object, owner: type) -> Any:
    """Return a class attribute as attribute access would: a bound method, a property's value or a constant."""
    return attribute.__get__(instance, owner) if hasattr(attribute, "__get__") else attribute


def find_attribute(cls: type, name: str) -> Any:
    """Return an own or inherited class attribute without binding it; None if there is none."""
    return next((vars(base)[name] for base in cls.__mro__ if name in vars(base)), None)


def resolve_name(cls: type, name: str) -> str:
    """Return the name under which a class implements a member."""
    while isinstance(alias := find_attribute(cls, name), Alias):
        name = alias.target
    return name


def defines(cls: type, name: str) -> bool:
    """Tell whether a class itself implements a member under this name."""
    return name in vars(cls) and not isinstance(vars(cls)[name], Alias)


def add_former_names(cls: type, renames: Mapping[str, str]) -> None:
    """Let class members be accessed and overridden by their old names.

    `renames` maps each old name to its replacement, which may itself have been renamed later.
    """
    for former, target in renames.items():
        setattr(cls, former, Alias(former, target))
    synonyms: dict[str, list[str]] = {}
    for former in renames:
        present = resolve_name(cls, former)
        synonyms.setdefault(present, [present]).append(former)
    apply_to_subclasses(cls, partial(_link_overrides, list(synonyms.values())))


def _link_overrides(synonyms: list[list[str]], subclass: type) -> None:
    """Make an override in a subclass, or in one of its mixins, apply under all names of the member.

    Each list in `synonyms` holds the current name and the old names of one member.
    """
    for names in synonyms:
        for base in subclass.__mro__:
            if implemented := next((name for name in names if defines(base, name)), None):
                for name in names:
                    if name not in vars(base):
                        setattr(subclass, name, Alias(name, implemented))
                break


def apply_to_subclasses(cls: Any, adapt: Callable[[type], None]) -> None:
    """Call `adapt` with every existing and future subclass."""
    previous_hook = cls.__dict__.get("__init_subclass__")

    def init_subclass(subclass: Any, /, **kwargs: Any) -> None:
        if previous_hook:
            bind(previous_hook, None, subclass)(**kwargs)
        else:
            parent = cast("Any", super(cls, subclass))
            parent.__init_subclass__(**kwargs)
        adapt(subclass)

    cls.__init_subclass__ = classmethod(init_subclass)
    pending = cls.__subclasses__()
    while pending:
        subclass = pending.pop(0)
        adapt(subclass)
        pending += subclass.__subclasses__()
