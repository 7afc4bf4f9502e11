"""Finds the definitions of the shared steps outside the step library."""

from pytest_bdd.steps import step_function_context_registry

from clusterspec.cli.results import step_reference

# This also imports the modules that define the steps.
EXAMPLES = [line.partition(" ")[2] for line in step_reference.list_docstring_examples()]


def find_step(text):
    """Return the only shared step definition that matches a text."""
    (step,) = {
        context.step_func: context
        for context in step_function_context_registry.values()
        if context.step_func.__module__.startswith("clusterspec.journeys.shared.")
        and context.parser.is_matching(text)
    }.values()
    return step
