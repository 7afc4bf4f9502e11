"""Lets step functions and constructors be called with the parameter lists of earlier releases.

The ``[signatures]`` section of ``former.toml`` holds the old lists. A wrapper matches each call against the current
list and the old ones. If several fit, it picks the list for which it recognizes the most argument values, and
prefers the current list in a tie. Arguments that an old call lacks usually come from pytest fixtures.
"""

import re
import sys
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cache
from typing import Any, NamedTuple

from clusterspec.compat import keywords

__tracebackhide__ = True
active_requests: list[Any] = []
"""The `FixtureRequest` of the running test, if there is one."""


class _Signature(NamedTuple):
    """One current or old parameter list of a function.

    Attributes:
        required: The parameters that have no default.
        implementation: The "module:function" that handles such calls, or "" if the current function does.
    """

    parameters: list[str]
    required: set[str]
    implementation: str = ""

    def bind(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> dict[str, Any] | None:
        """Return the arguments by name; None if the call does not fit."""
        arguments = {**dict(zip(self.parameters, args, strict=False)), **kwargs}
        has_all = len(arguments) == len(args) + len(kwargs)
        return arguments if has_all and self.required <= set(arguments) <= set(self.parameters) else None


def accept_signatures(function: Any, entries: Sequence[str], load_target: Callable[[str], Any]) -> Any:
    """Wrap a function so that it also accepts the parameter lists in its ``[signatures]`` entry.

    Each of `entries` is a comma-separated parameter list, in which a trailing "=" marks an optional parameter. The
    list may be followed by " -> module:function", a separate implementation that `load_target` imports.
    """

    def rename(keyword: str) -> str:
        return keywords.resolve_keyword(function, getattr(function, "former_names", {}), keyword)

    @cache
    def list_signatures() -> list[_Signature]:
        signatures = [_read_signature(function)]
        for entry in entries:
            listed, _, implementation = entry.partition(" -> ")
            names = listed.split(",")
            required = {rename(name) for name in names if not name.endswith("=")}
            signatures.append(
                _Signature([rename(name.rstrip("=")) for name in names], required, implementation)
            )
        return signatures

    def call(*args: Any, **kwargs: Any) -> Any:
        current, *former = list_signatures()
        positional = current.parameters[: len(args)]
        has_same_positions = all(old.parameters[: len(args)] == positional for old in former)
        if function.__name__ == "__init__" and has_same_positions:
            return function(*args, **kwargs)
        renamed = {rename(keyword): value for keyword, value in kwargs.items()}
        best = _choose_signature([current, *former], args, renamed, rename)
        if best is None or best[0] is current:
            return function(*args, **kwargs)
        signature, arguments = best
        if signature.implementation:
            return load_target(signature.implementation)(*(arguments[name] for name in signature.parameters))
        return function(**_complete_arguments(function, arguments, load_target))

    wrapper = keywords.copy_interface(function, call)
    wrapper.former_signatures = entries
    return wrapper


def _choose_signature(
    signatures: list[_Signature], args: Sequence[Any], kwargs: Mapping[str, Any], rename: Callable[[str], str]
) -> tuple[_Signature, dict[str, Any]] | None:
    """Return the first fitting signature with the most recognized arguments, and those arguments by name."""
    best_score, best = -1, None
    for signature in signatures:
        arguments = signature.bind(args, kwargs)
        if arguments is not None and (score := _count_recognized(arguments, rename)) > best_score:
            best_score, best = score, (signature, arguments)
    return best


def _read_signature(function: Any) -> _Signature:
    import inspect  # noqa: PLC0415 - slow to load, and every command imports this module

    parameters = inspect.signature(function).parameters
    required = {name for name, parameter in parameters.items() if parameter.default is parameter.empty}
    return _Signature(list(parameters), required)


def _matches(pattern: str) -> Callable[[Any], bool]:
    return lambda value: isinstance(value, str) and re.fullmatch(pattern, value) is not None


def _is_instance(*types: type) -> Callable[[Any], bool]:
    return lambda value: isinstance(value, types)


def _has_strings(values: Iterable[object]) -> bool:
    return any(isinstance(value, str) for value in values)


_RECOGNIZERS: dict[str, Callable[[Any], bool]] = {
    **dict.fromkeys(("seconds", "minutes", "per_night"), _is_instance(int, float)),
    **dict.fromkeys(("mended", "still_there", "pending", "running", "disks"), _is_instance(tuple, list)),
    **dict.fromkeys(("answers", "senders", "targets"), _is_instance(dict)),
    **dict.fromkeys(("unpinned", "vanished"), _has_strings),
    "applications": lambda values: bool(values) and not _has_strings(values),
    "revision": _matches(r"[0-9a-f]{4,64}"),
    "compared_with": _matches(r"\d{8}T\d{6}Z-\w+"),
    "listing": lambda value: hasattr(value, "may_list"),
    "person": lambda value: hasattr(value, "username"),
    "late": lambda value: not hasattr(value, "answers"),
}
"""Tells by parameter name whether a non-fixture value fits. Used to choose between signatures of equal length."""


def _count_recognized(arguments: Mapping[str, Any], rename: Callable[[str], str]) -> int:
    """Count the arguments that pass their `_RECOGNIZERS` test or are the fixture of the same name."""
    recognized = {
        rename(name)
        for name, recognizes in _RECOGNIZERS.items()
        if rename(name) in arguments and recognizes(arguments[rename(name)])
    }
    for request in active_requests[-1:]:
        # `getfixturevalue` would set up fixtures that the scenario has not requested.
        fixtures = request._fixture_defs  # noqa: SLF001
        for name in fixtures.keys() & arguments.keys():
            if (result := fixtures[name].cached_result) and result[0] is arguments[name]:
                recognized.add(name)
    return len(recognized)


def _complete_arguments(
    function: Any, arguments: Mapping[str, Any], load_target: Callable[[str], Any]
) -> dict[str, Any]:
    """Drop the arguments that the function no longer takes, and supply those that it has gained."""
    signature = _read_signature(function)
    completed = {name: arguments[name] for name in signature.parameters if name in arguments}
    for name in signature.parameters:
        if name in signature.required and name not in completed:
            completed[name] = _supply_argument(function, name, arguments, load_target)
    return completed


def _supply_argument(
    function: Any, name: str, arguments: Mapping[str, Any], load_target: Callable[[str], Any]
) -> Any:
    """Return a value for the new parameter `name`, derived from the old arguments or taken from a fixture."""
    if name == "api" and "listing" in arguments:
        return arguments["listing"].api
    if name == "timeouts" and arguments.keys() & {"seconds", "minutes"}:
        seconds = arguments["seconds"] if "seconds" in arguments else 60 * arguments["minutes"]
        return load_target("compat.former_steps:build_timeouts")(seconds)
    # A fixture in the step's own module is not visible to the scenarios of another module.
    local_fixture: Any = vars(sys.modules[function.__module__]).get(name)
    if hasattr(local_fixture, "_fixture_function_marker"):
        factory = local_fixture.__wrapped__
        return factory(**_complete_arguments(factory, arguments, load_target))
    if not active_requests:
        raise TypeError(
            f"{function.__name__}() now needs the fixture {name!r}: pass it, or call it in a test"
        )
    return active_requests[-1].getfixturevalue(name)
