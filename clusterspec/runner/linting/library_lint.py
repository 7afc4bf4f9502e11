"""Lints the use of library steps before anything runs, and prevents retries of scenarios that can write.

A step is recognized by the named groups of its pattern: "body_format" marks a step that sends an HTTP request,
"response_part" one that reads the response, and "save_as" one that saves a value.
"""

import difflib
import inspect
import re
from collections.abc import Collection, Iterable, Iterator, Sequence

import pytest
from pytest_bdd.parser import Step

from clusterspec.journeys.shared import sentences
from clusterspec.journeys.steps import placeholders
from clusterspec.journeys.steps.comparisons import parse_comparison
from clusterspec.journeys.steps.declaration import AFTERWARDS, Effect, LibraryParser
from clusterspec.journeys.steps.http_responses import CANNOT_REPEAT_MESSAGE
from clusterspec.journeys.steps.journey import get_credential_name
from clusterspec.runner import options, verdicts
from clusterspec.runner.collection import scenarios
from clusterspec.runner.collection.definitions import StepDefinition, StepDefinitions
from clusterspec.runner.linting import library_steps, suggestions
from clusterspec.runner.linting.library_steps import LibraryCall
from clusterspec.runner.linting.specification import LintProblem
from clusterspec.runner.loading import builtin_steps
from clusterspec.target.inventory import LeftOut, ParsedInventory, needs

_READ_ONLY_TAGS = frozenset({"readonly", "health", "decision", "next-node"})
_TYPO_SIMILARITY = 0.75
_Mistakes = Iterator[tuple[Step, str]]


def check_scenarios(
    items: Iterable[pytest.Item], definitions: StepDefinitions, *, is_own: bool
) -> list[LintProblem]:
    """Report the mistakes in a suite. Only the user's own suite is compared with the inventory."""
    problems: dict[LintProblem, None] = {}
    for item in items:
        for step, message in _check_scenario(item, definitions, is_own=is_own):
            problem = LintProblem(
                f"{scenarios.get_feature_path(item)}:{step.line_number}", f"“{step.name}”: {message}"
            )
            problems[problem] = None
            item.stash[verdicts.NOT_RUN] = problem.sentence  # for --continue-on-collection-errors
    return list(problems)


def _check_scenario(item: pytest.Item, definitions: StepDefinitions, *, is_own: bool) -> _Mistakes:
    steps, tags = scenarios.render_scenario(item).steps, scenarios.get_tags(item)
    defined = [
        (step, definition) for step in steps for definition in definitions.find_matching(item, step)[:1]
    ]
    library_step_uses = [step for step, definition in defined if definition.is_library_step]
    calls = list(library_steps.find_calls(library_step_uses))
    for step in library_step_uses:
        if not any(call.step is step for call in calls):
            yield step, f"`afterwards` needs a library step; {_suggest_library_step(item, step, definitions)}"
    yield from _check_effects(calls, tags)
    for step, definition in defined if is_own else ():
        if definition.is_builtin_step and (message := _check_borrowed_step(definition, tags)):
            yield step, message
    yield from check_arguments(calls)
    # An undefined step, or one written in Python, may be the one that sends a request or saves a value.
    functions = [definition.function for _, definition in defined if not definition.is_library_step]
    uses_journey = (("journey" in inspect.signature(function).parameters) for function in functions)
    if len(defined) == len(steps) and not any(uses_journey):
        yield from _check_saved_values(calls)
        yield from _check_request_order(calls)
    yield from _check_outcome(steps, calls)
    if is_own and _has_prerequisites(inventory := options.get_inventory(item.config), tags):
        yield from _check_inventory_names(calls, inventory)
        for step, definition in defined:
            if definition.is_shared_step and not definition.is_library_step:
                keys = sentences.INVENTORY_REFERENCE.findall(step.name)
                yield from ((step, message) for key in keys for message in _check_key(key, inventory))


def _suggest_library_step(item: pytest.Item, step: Step, definitions: StepDefinitions) -> str:
    library = [context for context in definitions.visible(item) if isinstance(context.parser, LibraryParser)]
    deferred = Step(re.sub(f"^{AFTERWARDS}", "", step.name), step.type, 0, step.line_number, step.keyword)
    return suggestions.suggest_step(deferred, library)


def _check_effects(calls: Sequence[LibraryCall], tags: frozenset[str]) -> _Mistakes:
    for call in calls:
        if call.effect > Effect.READS and (read_only := tags & _READ_ONLY_TAGS):
            yield call.step, f"this step can write, so its scenario cannot be @{min(read_only)}"
        elif call.effect is Effect.DISRUPTS and tags.isdisjoint(scenarios.MUTATING_PHASES):
            yield (
                call.step,
                "this step interrupts a service; tag its scenario @disruptive instead of @conformance",
            )


def _check_borrowed_step(definition: StepDefinition, tags: frozenset[str]) -> str:
    """Refuse a built-in step in a safer profile than that of any built-in scenario that uses it."""
    uses = builtin_steps.list_tags_of_uses(definition.function.__module__, definition.context.parser)
    if not uses:
        return "the inventory does not describe what this step needs"
    for tag in ("bootstrap", "destroys"):
        if tag not in tags and all(tag in use for use in uses):
            return f"this step is part of a rebuild; tag its scenario @{tag}"
    if all(use & scenarios.MUTATING_PHASES for use in uses) and tags.isdisjoint(scenarios.MUTATING_PHASES):
        return "this step may interrupt a service; tag its scenario @disruptive instead of @conformance"
    if not any(use & _READ_ONLY_TAGS for use in uses) and (read_only := tags & _READ_ONLY_TAGS):
        return f"this step may write, so its scenario cannot be @{min(read_only)}"
    return ""


def check_arguments(calls: Iterable[LibraryCall]) -> _Mistakes:
    """Report the arguments that are invalid whatever the values of their placeholders are."""
    for call in calls:
        try:
            if call.declaration.validate:
                call.declaration.validate(call.arguments)
            parse_comparison(call.arguments.get("comparison", ""), lambda _name: "1")
        except ValueError as error:
            yield call.step, str(error)
        name = call.arguments.get("save_as")
        if name and (name == "unique" or not re.fullmatch(placeholders.VALUE_NAME, name)):
            yield call.step, 'the name of a saved value must be one word without dots, and not "unique"'
        url = call.arguments.get("url")
        if url and not url.lower().startswith(("http://", "https://", "/", "{")):
            yield call.step, "a URL must begin with http://, https:// or /"
        names = placeholders.list_names(f"{url} {call.arguments.get('comparison')}")
        if any(map(get_credential_name, names)):
            yield call.step, "use a credential only in a header, a request body or a form field"


def _check_saved_values(calls: Sequence[LibraryCall]) -> _Mistakes:
    saved = {"unique"}
    for call in sorted(calls, key=lambda call: call.is_deferred):
        for name in call.placeholders:
            if "." not in name and name not in saved:
                hint = _suggest(name, saved) or f"; for literal braces, write {{{{{name}}}}}"
                yield call.step, f"no earlier step saves {{{name}}}{hint}"
        saved.add(call.arguments.get("save_as", ""))


def _check_request_order(calls: Sequence[LibraryCall]) -> _Mistakes:
    last_request: LibraryCall | None = None
    for call in sorted(calls, key=lambda call: call.is_deferred):
        if "body_format" in call.arguments:
            last_request = call
        elif "response_part" in call.arguments:
            if last_request is None:
                yield call.step, "no earlier step sends a request"
            elif call.arguments.get("within") and last_request.effect > Effect.READS:
                yield call.step, CANNOT_REPEAT_MESSAGE


def _check_outcome(steps: Sequence[Step], calls: Sequence[LibraryCall]) -> _Mistakes:
    actions = [
        call.step
        for call in calls
        if call.is_deferred or (call.declaration.area == "HTTP" and "response_part" not in call.arguments)
    ]
    outcomes = [step for step in steps if step.type == "then"]
    if outcomes and all(step in actions for step in outcomes):
        yield outcomes[0], "this step checks nothing; add a Then step that checks the result"


def _has_prerequisites(inventory: ParsedInventory, tags: Iterable[str]) -> bool:
    try:
        required = [tag.removeprefix(needs.TAG_PREFIX) for tag in tags if tag.startswith(needs.TAG_PREFIX)]
        return not needs.explain_first_unmet(inventory, required)
    except needs.UnknownNeed:  # The lint of the tags reports this.
        return False


def _check_inventory_names(calls: Sequence[LibraryCall], inventory: ParsedInventory) -> _Mistakes:
    for call in calls:
        messages = list(_check_table("users", call.arguments.get("user", ""), inventory.users))
        for name in call.placeholders:
            if credential := get_credential_name(name):
                messages += _check_table("credentials", credential, inventory.credentials)
                if credential in inventory.credentials and not inventory.credentials[credential].hosts:
                    messages.append(f'[{name}] needs `hosts = ["…"]`, the hosts that may receive the secret')
            elif "." in name:
                messages += _check_key(name, inventory)
                if name.startswith("extra.") and name.count(".") > 1:
                    messages += _check_table("extra", name.split(".")[1], inventory.extra)
        yield from ((call.step, message) for message in messages)


def _check_table(section: str, name: str, known: Collection[str]) -> Iterator[str]:
    """Report a likely typo. Any other missing table makes the scenario unsupported, as clusters may differ."""
    if name and name not in known and (hint := _suggest(name, known)):
        yield f"the inventory has no [{section}.{name}]{hint} If it is optional, add @needs:{section}.{name}"


def _check_key(key: str, inventory: ParsedInventory) -> Iterator[str]:
    try:
        sentences.get_inventory_value(inventory, key)
    except LeftOut:
        return
    except needs.UnknownNeed as error:
        yield f"the inventory has no key {key}; {str(error).partition('; ')[2].replace(f'@{needs.TAG_PREFIX}', '')}"
    except LookupError as error:
        yield str(error)


def _suggest(name: str, known: Iterable[str]) -> str:
    matches = difflib.get_close_matches(name.lower(), sorted(known), n=1, cutoff=_TYPO_SIMILARITY)
    return f"; did you mean {matches[0]}?" if matches else ""


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Prevent a plugin such as pytest-rerunfailures from retrying a scenario that can write."""
    if scenarios.template(item) is not None and library_steps.get_effect(item) > Effect.READS:
        item.stash[verdicts.NOT_RUN] = (
            "the scenario has already run once, and a scenario that can write is never retried"
        )
