"""Finds all step definitions that match a step, not only the one that pytest-bdd would call.

pytest-bdd silently uses the last matching definition: a module that redefines a shared step, a second definition
in one module or a broad pattern beside an exact one each shadow another.
"""

import ast
import inspect
import re
from collections.abc import Callable, Iterable, Iterator
from collections.abc import Set as AbstractSet
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import pytest
from pytest_bdd.compat import get_fixture_names, getfixturedefs
from pytest_bdd.parser import Step
from pytest_bdd.scenario import STEP_ARGUMENT_DATATABLE, STEP_ARGUMENT_DOCSTRING
from pytest_bdd.steps import StepFunctionContext, StepNamePrefix, step_function_context_registry
from pytest_bdd.utils import get_required_args

from clusterspec.journeys.steps.declaration import AFTERWARDS, LibraryParser
from clusterspec.runner.linting.step_analysis import can_fail
from clusterspec.runner.loading import builtin_steps
from clusterspec.runner.loading.plugin_table import BUILTIN_PREFIX

_RESERVED = (STEP_ARGUMENT_DATATABLE, STEP_ARGUMENT_DOCSTRING)


@dataclass(frozen=True, slots=True)
class StepDefinition:
    """One step definition and its location."""

    context: StepFunctionContext
    function: Callable[..., object]

    def matches(self, step: Step) -> bool:
        """Return whether this definition matches the step."""
        return self.context.type in (None, step.type) and self.context.parser.is_matching(step.name)

    def place(self, root: Path) -> str:
        """Format the location and pattern: ``steps/dns/zone.py:41 "the zone holds {count} records"``."""
        code = inspect.unwrap(self.function).__code__
        file = Path(code.co_filename)
        display_path = file.relative_to(root).as_posix() if file.is_relative_to(root) else file.as_posix()
        return f'{display_path}:{code.co_firstlineno} "{self.context.parser.name}"'

    @property
    def is_library_step(self) -> bool:
        """Whether the step belongs to the step library."""
        return isinstance(self.context.parser, LibraryParser)

    @property
    def is_shared_step(self) -> bool:
        """Whether clusterspec defines the step for all features."""
        return self.function.__module__.startswith(("clusterspec.journeys.", "clusterspec.runner."))

    @property
    def is_builtin_step(self) -> bool:
        """Whether the step module of a built-in feature defines the step."""
        return self.function.__module__.startswith(BUILTIN_PREFIX)

    @property
    def has_assertion(self) -> bool:
        """Whether the step function contains an assertion or a wait that can fail."""
        if self.is_library_step:  # An action, such as a click or a clean-up, may follow a Then step.
            return True
        code = inspect.unwrap(self.function).__code__
        body = parse_functions(code.co_filename).get(code.co_firstlineno)
        return body is not None and can_fail(body)


class StepDefinitions:
    """The step definitions that are visible to the tests of a session."""

    def __init__(self, session: pytest.Session) -> None:
        self._manager = session._fixturemanager  # noqa: SLF001 - pytest has no public list of fixtures
        prefix = StepNamePrefix.step_def.value
        self._names = [name for name in get_fixture_names(self._manager) if name.startswith(prefix)]
        self._visible_by_scope: dict[object, tuple[StepDefinition, ...]] = {}
        self._matching: dict[tuple[object, str, str], tuple[StepDefinition, ...]] = {}

    def find_matching(self, item: pytest.Item, step: Step) -> tuple[StepDefinition, ...]:
        """Every visible definition that matches this step; there should be exactly one."""
        key = (_get_scope(item), step.type, step.name)
        if key not in self._matching:
            visible_definitions = self._get_visible(item)
            matching = [definition for definition in visible_definitions if definition.matches(step)]
            # A suite's own step takes precedence, so that a new library step cannot break the suite.
            if not all(definition.is_shared_step for definition in matching):
                matching = [definition for definition in matching if not definition.is_library_step]
            self._matching[key] = tuple(matching)
        return self._matching[key]

    def visible(self, item: pytest.Item) -> list[StepFunctionContext]:
        """Every definition that the steps of a test can use."""
        return [definition.context for definition in self._get_visible(item)]

    def missing(self, item: pytest.Item, steps: Iterable[Step]) -> Iterator[tuple[Step, str, StepDefinition]]:
        """Parameters of step functions that no fixture, step text or earlier step provides."""
        provided: set[str] = set(_RESERVED)
        for step in steps:
            for definition in self.find_matching(item, step)[:1]:
                parsed_arguments = definition.context.parser.parse_arguments(step.name) or {}
                for name in get_required_args(definition.function):
                    if (
                        name not in provided
                        and name not in parsed_arguments
                        and not self._is_fixture(item, name)
                    ):
                        yield step, name, definition
                if definition.context.target_fixture:
                    provided.add(definition.context.target_fixture)

    def uses(self, item: pytest.Item, step: Step, fixture: str) -> bool:
        """Whether a definition of this step uses the fixture, directly or through another one."""
        return any(
            self._depends_on(item, name, fixture, frozenset())
            for definition in self.find_matching(item, step)
            for name in inspect.signature(definition.function).parameters
        )

    def needs(self, item: pytest.Item, steps: Iterable[Step]) -> dict[str, Callable[..., object]]:
        """The step functions of these steps and all fixtures that they use, directly or not, by name."""
        functions: dict[str, Callable[..., object]] = {}
        for step in steps:
            for definition in self.find_matching(item, step):
                functions[definition.function.__qualname__] = definition.function
                for name in inspect.signature(definition.function).parameters:
                    self._add_dependencies(item, name, functions)
        return functions

    def _add_dependencies(
        self, item: pytest.Item, name: str, functions: dict[str, Callable[..., object]]
    ) -> None:
        if name in functions:
            return
        for fixture_def in getfixturedefs(self._manager, name, item) or ():
            functions[name] = fixture_def.func
            for dependency in fixture_def.argnames:
                self._add_dependencies(item, dependency, functions)

    def _is_fixture(self, item: pytest.Item, name: str) -> bool:
        return name == "request" or bool(getfixturedefs(self._manager, name, item))

    def _get_visible(self, item: pytest.Item) -> tuple[StepDefinition, ...]:
        if (scope := _get_scope(item)) not in self._visible_by_scope:
            self._visible_by_scope[scope] = tuple(self._find_visible(item))
        return self._visible_by_scope[scope]

    def _find_visible(self, item: pytest.Item) -> Iterator[StepDefinition]:
        for name in self._names:
            for fixture in getfixturedefs(self._manager, name, item) or ():
                if (context := step_function_context_registry.get(fixture.func)) is not None:
                    yield StepDefinition(context, context.step_func)

    def _depends_on(self, item: pytest.Item, name: str, wanted: str, seen: frozenset[str]) -> bool:
        if name == wanted:
            return True
        fixture_defs = () if name in seen else getfixturedefs(self._manager, name, item) or ()
        return any(
            self._depends_on(item, dependency, wanted, seen | {name})
            for fixture_def in fixture_defs
            for dependency in fixture_def.argnames
        )


def _get_scope(item: pytest.Item) -> object:
    """Return the node whose tests all see the same definitions as this one."""
    return item if builtin_steps.has_borrowed(item) else item.parent


def find_requiring_step(
    definitions: StepDefinitions,
    item: pytest.Item,
    steps: Iterable[Step],
    fixture: str,
    ignored: frozenset[str],
) -> int | None:
    """Return the index of the first step that runs this fixture of clusterspec, other than through `ignored` ones.

    A parameter does not count if the step's text, an earlier step or a user's fixture provides its value.
    """
    provided: set[str] = set()
    for index, step in enumerate(steps):
        for definition in definitions.find_matching(item, step):
            parsed = definition.context.parser.parse_arguments(step.name) or {}
            names = inspect.signature(definition.function).parameters.keys() - parsed.keys()
            if fixture in _list_builtin_fixtures(item, names, provided, ignored):
                return index
            provided.add(definition.context.target_fixture or "")
    return None


def _list_builtin_fixtures(
    item: pytest.Item, names: Iterable[str], provided: AbstractSet[str], ignored: frozenset[str]
) -> set[str]:
    """Return the fixtures of clusterspec that pytest runs to provide `names`."""
    manager = item.session._fixturemanager  # noqa: SLF001 - pytest has no public list of fixtures
    pending, seen, builtin = [*names], {*provided}, set[str]()
    while pending:
        if (name := pending.pop()) in seen:
            continue
        seen.add(name)
        # The last definition wins. It runs the overridden one only if it requests its own name.
        for fixture_def in reversed(getfixturedefs(manager, name, item) or ()):
            if fixture_def.func.__module__.startswith("clusterspec."):
                if name in ignored:
                    break
                builtin.add(name)
            pending += fixture_def.argnames
            if name not in fixture_def.argnames:
                break
    return builtin


def is_defined(sentence: str) -> bool:
    """Whether any step definition in the session matches this step text."""
    # The clean-up step matches any text after its prefix, including the prose of a description.
    sentence = re.sub(f"^(?:{AFTERWARDS})+", "", sentence)
    return any(context.parser.is_matching(sentence) for context in step_function_context_registry.values())


@cache
def parse_functions(file: str) -> dict[int, ast.FunctionDef]:
    """The functions of a file by their first line, decorators included, as in code objects."""
    tree = ast.parse(Path(file).read_text(encoding="utf-8"))
    functions: dict[int, ast.FunctionDef] = {}
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef):
            functions[min([node.lineno, *(decorator.lineno for decorator in node.decorator_list)])] = node
    return functions
