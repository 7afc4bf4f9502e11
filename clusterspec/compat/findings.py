"""Backward compatibility: older ways to construct a `Finding`.

Earlier releases built findings from plain strings, from the output of `dataclasses.asdict`, and through the
`Defect` class. ``former.toml`` applies the decorators in this module to the methods of `Finding`.
"""

import functools
import importlib
from collections.abc import Callable
from dataclasses import asdict, replace
from typing import Any

# The old positional parameters of `Finding` that follow `object` and `reason`, in order.
_AFTER_REASON = (
    "message",
    "remediation",
    "evidence",
    "suspect",
    "warning",
    "latent",
    "since",
    "affects",
    "effects",
)
_DEFECT_PARAMETERS = (
    *("object", "reason", "message", "evidence", "remediation", "check", "related", "because", "needed_by"),
    *("latent", "young", "suspect", "since", "aside", "rule", "level", "permanent", "outdated"),
)


@functools.cache
def _import_lazily(name: str) -> Any:
    """Import a `findings` module lazily, because this module is loaded while `Finding` is being defined."""
    return importlib.import_module(f"clusterspec.findings.{name}")


def from_strings(initialise: Callable[..., None]) -> Callable[..., None]:
    """Wrap `Finding.__init__` so that it accepts strings and dicts in place of typed values.

    An example is ``Finding("Deployment wiki/wiki", "IndexStale", warning=True)``.
    """

    def accept(self: Any, object: str, reason: str, *given: Any, **named: Any) -> None:  # noqa: A002 - public name
        if len(given) > len(_AFTER_REASON):
            raise TypeError("Finding() has too many positional arguments")
        named.update(zip(_AFTER_REASON, given, strict=False))
        # `dataclasses.replace` on a former `Candidate` passes `subject`.
        object = named.pop("subject", object)  # noqa: A001
        if "warning" in named:
            named["level"] = "warning" if named.pop("warning") else "problem"
        named["evidence"] = tuple(map(_restore_evidence, named.get("evidence", ())))
        if _is_dict(object):
            named = _restore_tuples(named)
        for name in ("related", "because", "needed_by", "path"):
            if named.get(name) and any(map(_is_dict, named[name])):
                named[name] = tuple(map(_restore_link if name == "path" else _restore_ref, named[name]))
        if _is_dict(named.get("rule")):
            named["rule"] = _restore_rule(_restore_tuples(named["rule"]))
        initialise(self, _restore_ref(object), reason, **named)

    return accept


def _is_dict(value: object) -> bool:
    return isinstance(value, dict)


def _is_list(value: object) -> bool:
    return isinstance(value, list)


def _restore_tuples(fields: dict[str, Any]) -> dict[str, Any]:
    """Convert list values back to tuples, which a round trip through JSON or YAML turns into lists."""
    return {name: tuple(value) if _is_list(value) else value for name, value in fields.items()}


def _restore_ref(value: Any) -> Any:
    ref = _import_lazily("ref").Ref
    if isinstance(value, ref):
        return value
    return ref(**value) if _is_dict(value) else ref.read(value)


def _restore_evidence(value: Any) -> Any:
    evidence = _import_lazily("finding").Evidence
    if isinstance(value, evidence):
        return value
    return evidence(**value) if _is_dict(value) else evidence("", value)


def _restore_link(value: Any) -> Any:
    if not _is_dict(value):
        return value
    return _import_lazily("path").Link(**value | {"subject": _restore_ref(value["subject"])})


def _restore_rule(fields: dict[str, Any]) -> Any:
    """Rules are compared by identity, so return the declared rule if it has these fields."""
    declared = _import_lazily("catalogue").rule_of(fields["reason"])
    return declared if declared and asdict(declared) == fields else _import_lazily("rule").Rule(**fields)


def about_text(of: Any) -> Any:
    """Wrap the class method `Finding.of` so that it accepts the affected object as a string or a `Ref`."""
    make = of.__func__

    @functools.wraps(make)
    def accept(cls: Any, rule: Any, subject: str, *given: Any, **named: Any) -> Any:
        ref = _import_lazily("ref").Ref
        return make(cls, rule, subject if isinstance(subject, ref) else ref.read(subject), *given, **named)

    return classmethod(accept)


def by_all_words(equals: Callable[[Any, Any], Any]) -> Callable[[Any, Any], Any]:
    """Wrap `Finding.__eq__` so that findings from users' own steps are compared by all their old fields.

    Such findings have no rule. The stricter comparison lets a set keep findings that differ only in their message.
    """

    def compare(self: Any, other: Any) -> Any:
        is_equal = equals(self, other)
        if is_equal is not True or self.rule or other.rule or self.slug:
            return is_equal
        return all(getattr(self, name) == getattr(other, name) for name in _AFTER_REASON)

    return compare


class _LikeFinding(type):
    """A metaclass that delegates construction, `isinstance` and class attributes to `Finding`."""

    def __call__(cls, *given: Any, **named: Any) -> Any:
        named.update(zip(_DEFECT_PARAMETERS, given, strict=False))
        named["rule"] = named.get("rule") or _import_lazily("catalogue").rule_of(named["reason"])
        return _import_lazily("finding").Finding(**named)

    def __instancecheck__(cls, instance: object) -> bool:
        return isinstance(instance, _import_lazily("finding").Finding)

    def __getattr__(cls, name: str) -> Any:
        if name.startswith("__") and name != "__dataclass_fields__":
            raise AttributeError(name)
        return getattr(_import_lazily("finding").Finding, name)


class Defect(metaclass=_LikeFinding):
    """The old class for health findings. Calling it returns a `Finding`.

    Positional arguments follow the old order. If `rule` is omitted, it is looked up in the catalogue by `reason`.
    """


def stated(self: Any, *, suspect: bool = False) -> Any:
    """Return a copy of the finding for a step to report. Formerly the method `Defect.stated`.

    With `suspect`, the copy is marked as a possible cause rather than a confirmed one.
    """
    return replace(self, suspect=suspect or self.suspect)
