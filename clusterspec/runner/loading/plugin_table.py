"""The generated table of the fixtures and steps that each plugin module defines; `make reference` rewrites it.

A module with a hook, an autouse fixture or a parametrized fixture affects every run. It is not in the table, and is
therefore imported at start-up. The table also has the step modules of the built-in features, for
`runner.loading.builtin_steps`.
"""

import importlib
import inspect
import json
import runpy
from collections.abc import Iterable, Iterator, Mapping
from functools import cache
from pathlib import Path
from types import ModuleType
from typing import Any, NamedTuple
lazy from unittest import mock

from _pytest.fixtures import FixtureFunctionDefinition
from pytest_bdd import parsers
from pytest_bdd.steps import StepFunctionContext, step_function_context_registry

from clusterspec.core import paths

BUILTIN_PREFIX = "clusterspec.steps."
FILE = Path(__file__).with_suffix(".json")
_PARSERS = {"re": parsers.re, "parse": parsers.parse, "string": parsers.string}


class FixtureEntry(NamedTuple):
    """A fixture, with everything that pytest reads before it calls the function."""

    name: str
    scope: str
    arguments: list[str]


class StepEntry(NamedTuple):
    """A step definition. `keyword` is "*" if it suits every keyword, and `parser` is a key of `_PARSERS`."""

    keyword: str
    parser: str
    pattern: str


type Entry = FixtureEntry | StepEntry


def defines_step(entries: Iterable[Entry], sentence: str) -> bool:
    """Return whether one of the entries is a step that matches this text, under any keyword."""
    steps = (entry for entry in entries if isinstance(entry, StepEntry))
    return any(_compile_pattern(step.parser, step.pattern).is_matching(sentence) for step in steps)


@cache
def _compile_pattern(parser: str, pattern: str) -> parsers.StepParser:
    return _PARSERS[parser](pattern)


def collect_definitions(module: ModuleType) -> dict[str, FixtureFunctionDefinition]:
    """Return a module's fixtures, including those that pytest-bdd makes of steps, in pytest's registration order."""
    attributes = sorted(vars(module).items())
    return {name: value for name, value in attributes if type(value) is FixtureFunctionDefinition}


def find_step(definition: FixtureFunctionDefinition) -> StepFunctionContext | None:
    """Return the step for which pytest-bdd has made this fixture, or None for an ordinary fixture."""
    return step_function_context_registry.get(definition._get_wrapped_function())  # noqa: SLF001 # pyright: ignore[reportPrivateUsage]


def describe_module(module: ModuleType) -> list[Entry] | None:
    """Return the entries of a module, or None if it must be imported at start-up."""
    if any(name.startswith("pytest_") and callable(value) for name, value in vars(module).items()):
        return None
    entries: list[Entry] = []
    for definition in collect_definitions(module).values():
        marker: Any = definition._fixture_function_marker  # noqa: SLF001 # pyright: ignore[reportPrivateUsage]
        if marker.autouse or marker.params is not None:
            return None
        if step := find_step(definition):
            kind = next(kind for kind, parser in _PARSERS.items() if isinstance(step.parser, parser))
            entries.append(StepEntry(step.type or "*", kind, step.parser.name))
        else:
            parameters = inspect.signature(definition).parameters.values()
            arguments = [parameter.name for parameter in parameters if parameter.default is parameter.empty]
            entries.append(FixtureEntry(definition.name, marker.scope, arguments))
    return entries


def load_table() -> dict[str, list[Entry]]:
    """Return the entries of each module that can be imported on demand."""
    modules: Mapping[str, list[dict[str, Any]]] = json.loads(FILE.read_text(encoding="utf-8"))
    return {
        name: [StepEntry(**fields) if "pattern" in fields else FixtureEntry(**fields) for fields in entries]
        for name, entries in modules.items()
    }


def render_table(names: Iterable[str]) -> str:
    """Return the table for these modules and the built-in steps. Each entry has its own line, which eases merges."""
    blocks: list[str] = []
    for module in (*map(importlib.import_module, sorted(names)), *_execute_builtin_modules()):
        if (entries := describe_module(module)) is not None:
            lines = ",".join(f"\n  {json.dumps(entry._asdict())}" for entry in entries)
            blocks.append(f'"{module.__name__}": [{lines}]')
    return "{\n" + ",\n".join(blocks) + "\n}\n"


def _execute_builtin_modules() -> Iterator[ModuleType]:
    """Yield a copy of each built-in step module. A real import would bind its feature, which needs a session."""
    folder = paths.ROOT / "steps"
    for file in sorted(folder.rglob("*.py")):
        module = ModuleType(BUILTIN_PREFIX + ".".join(file.relative_to(folder).with_suffix("").parts))
        with mock.patch("pytest_bdd.scenarios"):
            vars(module).update(runpy.run_path(str(file), run_name=module.__name__))
        yield module
