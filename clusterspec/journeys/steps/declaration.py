"""Declares a library step together with what is known about it before it runs: examples, effect and subjects."""

import enum
import inspect
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Literal

from pytest_bdd import parsers, step

from clusterspec.core.findings.ref import Ref

type Arguments = Mapping[str, str]
"""A step's named groups, its "docstring", and its "datatable" as tab-separated lines. An omitted one is empty."""
type Area = Literal[
    "Browser", "HTTP", "Network", "Kubernetes", "Nodes", "Vault and metrics", "Existing data", "Clean-up"
]

ACTOR = r'(?:she|he|they|the user|the client|"(?P<user>[^"]+)")'
"""The subject of a step: a user's name, or a word that refers to the current user."""
AFTERWARDS = "afterwards,? "
"""The prefix that defers a step to the scenario's clean-up."""
LIBRARY: dict[LibraryParser, Callable[..., object]] = {}
"""The function of each library step whose module has been imported."""
QUOTED_TEXT = r'(?:[^"\\]|\\.)*'
"""The text between two double quotes, in which a quote is escaped with a backslash."""


class Effect(enum.IntEnum):
    """The largest side effect that a step can have."""

    READS = 0
    WRITES = 1
    DISRUPTS = 2


def capture_quoted(name: str) -> str:
    """Return a pattern that captures a double-quoted argument, which may be empty or contain escaped quotes."""
    return f'"(?P<{name}>{QUOTED_TEXT})"'


@dataclass(frozen=True, slots=True)
class Declaration:
    """The static description of a library step. `library_step` explains the fields."""

    area: Area
    summary: str
    examples: Sequence[str]
    effect: Effect | Callable[[Arguments], Effect]
    subjects: Callable[[Arguments], Iterable[Ref]] | None
    validate: Callable[[Arguments], object] | None
    literal: Sequence[str]


class LibraryParser(parsers.re):
    """Parses a library step, and carries its declaration."""

    def __init__(self, pattern: str, declaration: Declaration) -> None:
        super().__init__(pattern)
        self.declaration = declaration

    def parse_arguments(self, name: str) -> dict[str, str] | None:
        """Return the arguments, with the escaped quotes of `capture_quoted` arguments restored."""
        if (arguments := super().parse_arguments(name)) is None:
            return None
        return {
            group: unescape_quotes(text) if text and capture_quoted(group) in self.name else text
            for group, text in arguments.items()
        }


def unescape_quotes(text: str) -> str:
    """Remove the backslash before each double quote. Other backslashes stay, for regular expressions."""
    return re.sub(r"\\.", lambda match: '"' if match[0] == '\\"' else match[0], text)


def library_step[Function: Callable[..., object]](
    pattern: str,
    *,
    area: Area,
    examples: Sequence[str],
    effect: Effect | Callable[[Arguments], Effect],
    subjects: Callable[[Arguments], Iterable[Ref]] | None = None,
    validate: Callable[[Arguments], object] | None = None,
    literal: Sequence[str] = (),
) -> Callable[[Function], Function]:
    """Define a step for Given, When and Then. The function's docstring becomes its text in docs/journeys/steps.md.

    Three group names have a fixed meaning: `url` names a host, `user` is a name from the inventory's `[users]`, and
    `save_as` is the name of a value that the step saves.

    Args:
        pattern: A regular expression for the whole step.
        area: The section of the reference.
        examples: Steps with their keyword. Further lines hold a table or a doc string.
        effect: What the step can change, or a function that derives it from the arguments.
        subjects: Returns the objects and hosts that the step names. Inventory keys are already substituted.
        validate: Raises ValueError for invalid arguments, before anything runs. It receives them as written.
        literal: The arguments in which braces are not placeholders.

    """

    def define(function: Function) -> Function:
        summary = inspect.getdoc(function) or ""
        declaration = Declaration(area, summary, examples, effect, subjects, validate, literal)
        parser = LibraryParser(pattern, declaration)
        LIBRARY[parser] = step(parser, stacklevel=2)(function)
        return function

    return define
