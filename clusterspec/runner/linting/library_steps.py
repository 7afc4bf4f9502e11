"""Analyses a scenario's library steps: whether they read, write or disrupt, and which hosts and objects they name."""

import contextlib
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from urllib.parse import urlsplit

import pytest
from pytest_bdd.parser import Step

from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.steps.declaration import AFTERWARDS, LIBRARY, Arguments, Declaration, Effect
from clusterspec.journeys.steps.placeholders import expand_text, list_names
from clusterspec.runner.collection import scenarios
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.views import to_plain_inventory
from clusterspec.target.inventory.write import flatten_inventory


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

    @property
    def is_deferred(self) -> bool:
        """Whether the step runs during the clean-up."""
        return re.match(AFTERWARDS, self.step.name) is not None

    @property
    def placeholders(self) -> list[str]:
        """The names of the placeholders in the step's arguments."""
        texts = (text for group, text in self.arguments.items() if group not in self.declaration.literal)
        return [name for text in texts for name in list_names(text)]


def find_calls(steps: Iterable[Step]) -> Iterator[LibraryCall]:
    """Yield the library steps among these steps."""
    for step in steps:
        text = re.sub(f"^{AFTERWARDS}", "", step.name)
        for parser in LIBRARY:
            if (groups := parser.parse_arguments(text)) is not None and "deferred_step" not in groups:
                rows = step.datatable.raw() if step.datatable else ()
                table = "\n".join("\t".join(re.sub(r"\s", " ", str(cell)) for cell in row) for row in rows)
                arguments = {**groups, "docstring": step.docstring, "datatable": table}
                yield LibraryCall(
                    step, parser.declaration, {name: value or "" for name, value in arguments.items()}
                )


def get_effect(item: pytest.Item) -> Effect:
    """Return the strongest effect of a scenario's library steps. Steps written in Python are not considered."""
    return max(
        (call.effect for call in find_calls(scenarios.render_scenario(item).steps)), default=Effect.READS
    )


def list_subjects(item: pytest.Item, inventory: ParsedInventory) -> frozenset[Ref]:
    """Return the hosts (of the kind "Host") and the objects that a scenario's library steps name."""
    calls = list(find_calls(scenarios.render_scenario(item).steps))
    values = flatten_inventory(to_plain_inventory(inventory)) if calls else {}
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
