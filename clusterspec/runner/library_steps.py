"""Derives from a collected scenario's library steps what it can change, and which hosts and objects it names."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import cache
from urllib.parse import urlsplit

import pytest
from pytest_bdd.parser import Step
from pytest_bdd.steps import step_function_context_registry

from clusterspec.findings.ref import Ref
from clusterspec.inventory import Inventory
from clusterspec.inventory.planned import as_written
from clusterspec.inventory.write import flatten_inventory
from clusterspec.runner import scenarios
from clusterspec.steps.vocabulary.library.declaration import Arguments, Declaration, Effect, LibraryParser
from clusterspec.steps.vocabulary.library.placeholders import expand_text


@dataclass(frozen=True, slots=True)
class LibraryCall:
    """One use of a library step in a scenario."""

    step: Step
    declaration: Declaration
    arguments: Arguments

    @property
    def effect(self) -> Effect:
        """What the step can change with these arguments."""
        effect = self.declaration.effect
        return effect if isinstance(effect, Effect) else effect(self.arguments)


@cache
def _list_parsers() -> tuple[LibraryParser, ...]:
    parsers = (context.parser for context in step_function_context_registry.values())
    return tuple(parser for parser in parsers if isinstance(parser, LibraryParser))


def find_calls(steps: Iterable[Step]) -> Iterator[LibraryCall]:
    """Yield the library steps among these steps."""
    for step in steps:
        for parser in _list_parsers():
            if (groups := parser.parse_arguments(re.sub(r"^afterwards,? ", "", step.name))) is not None:
                arguments = {name: text or "" for name, text in groups.items()}
                yield LibraryCall(step, parser.declaration, arguments | {"docstring": step.docstring or ""})


def get_effect(item: pytest.Item) -> Effect:
    """Return the most that a scenario's library steps can change. Steps written in Python are not considered."""
    return max(
        (call.effect for call in find_calls(scenarios.render_scenario(item).steps)), default=Effect.READS
    )


def list_subjects(item: pytest.Item, inventory: Inventory) -> frozenset[Ref]:
    """Return the hosts (of the kind "Host") and the objects that a scenario's library steps name."""
    calls = list(find_calls(scenarios.render_scenario(item).steps))
    values = flatten_inventory(as_written(inventory)) if calls else {}
    subjects: set[Ref] = set()
    for call in calls:
        arguments = {
            group: expand_text(text, lambda name: values.get(name, f"{{{name}}}"))
            for group, text in call.arguments.items()
        }
        with contextlib.suppress(ValueError):  # The step itself reports an invalid argument.
            if host := urlsplit(arguments.get("url", "")).hostname:
                subjects.add(Ref("Host", "", host))
            subjects.update(call.declaration.subjects(arguments) if call.declaration.subjects else ())
    return frozenset(subject for subject in subjects if "{" not in subject)
