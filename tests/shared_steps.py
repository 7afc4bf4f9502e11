"""Finds the definitions of the steps that `clusterspec explain --steps` lists."""

from pytest_bdd.steps import step_function_context_registry

from clusterspec.cli import explanations

# This also imports the modules that define the steps.
EXAMPLES = [line.partition(" ")[2] for line in explanations.list_shared_steps().data["examples"]]


def find_step(text):
    """Return the only shared step definition that matches a text."""
    (step,) = {
        context.step_func: context
        for context in step_function_context_registry.values()
        if context.step_func.__module__.startswith("clusterspec.steps.vocabulary.")
        and context.parser.is_matching(text)
    }.values()
    return step
