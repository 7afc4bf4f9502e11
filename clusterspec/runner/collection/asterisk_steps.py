"""Gives each `*` step the type of its definition, because Gherkin allows `*` in place of any keyword."""

import copy

import pytest
from pytest_bdd.parser import Step

from clusterspec.journeys.features.gherkin import ASTERISK
from clusterspec.runner.collection import scenarios
from clusterspec.runner.collection.definitions import StepDefinitions

_TYPES = ("given", "when", "then")


def pytest_itemcollected(item: pytest.Item) -> None:
    """Set the types of a scenario's `*` steps, and of the And and But steps that continue them."""
    template = scenarios.template(item)
    if template is None or all(step.keyword != ASTERISK for step in template.steps):
        return
    definitions = StepDefinitions(item.session)
    is_type_undecided, previous_type = False, ""
    for step, rendered in zip(template.steps, scenarios.render_scenario(item).steps, strict=True):
        # The parser's type is stored, because every row of an outline shares these steps.
        parsed_type: str = vars(step).setdefault("parsed_type", step.type)
        # And and But inherit the previous parsed type, so a `*` stays in effect until that type changes.
        is_type_undecided = step.keyword == ASTERISK or (is_type_undecided and parsed_type == previous_type)
        previous_type = parsed_type
        if is_type_undecided:
            step.type = _choose_type(item, rendered, parsed_type, definitions)


def _choose_type(item: pytest.Item, step: Step, parsed_type: str, definitions: StepDefinitions) -> str:
    """Return the step's type: "then" if its untyped definition has an assertion, else preferably `parsed_type`."""
    step, defined_types = copy.copy(step), list[str]()
    for step.type in (parsed_type, *_TYPES):  # try each type on the copy
        if matching := definitions.find_matching(item, step):
            defined_types.append(step.type)
            if step.type == "then" and matching[0].context.type is None and matching[0].has_assertion:
                return "then"
    return next(iter(defined_types), parsed_type)
