"""Lints feature files and step definitions for scenarios that could pass without checking anything.

Each check yields a `LintProblem` per error, with its location and a message that suggests the fix.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import pytest
from pytest_bdd import exceptions
from pytest_bdd.gherkin_parser import ExamplesTable, GherkinDocument, Scenario, Tag, get_gherkin_document
from pytest_bdd.parser import PARAM_RE, Step

from clusterspec.core.suites import list_files
from clusterspec.journeys.features import feature_files, rows
from clusterspec.journeys.features.gherkin import ASTERISK, suggest_language
from clusterspec.reports.evaluation.run_evaluation import PLANNED
from clusterspec.reports.record.model import Pin
from clusterspec.runner.collection import scenarios
from clusterspec.runner.collection.definitions import StepDefinitions
from clusterspec.runner.collection.scenarios import PHASES
from clusterspec.runner.linting import descriptions, suggestions
from clusterspec.target.inventory import needs

_SLUG = re.compile(r"[a-z0-9]+(-[a-z0-9]+)*")
_QUOTED_CHARACTERS = 100


@dataclass(frozen=True, slots=True)
class LintProblem:
    """A lint error. `place` is ``file`` or ``file:line``, and `sentence` is the message."""

    place: str
    sentence: str


def check_feature_files(
    features: Path,
    root: Path,
    places: dict[str, str] | None = None,
    is_step: Callable[[str], bool] | None = None,
) -> Iterator[LintProblem]:
    """Yield the errors in the text of the feature files.

    ``places`` maps the scenario ids of other suites to their locations, and is extended with this suite's ids.
    ``is_step`` tells whether a text has a step definition, which reveals steps that were parsed as a description.
    """
    places = {} if places is None else places
    for file, name in feature_files.find_misnamed_files(features):
        yield LintProblem(
            file.relative_to(root).as_posix(),
            f"this file is ignored because of its extension: rename it to {name}",
        )
    for file in list_files(features):
        place = file.relative_to(root).as_posix()
        try:
            source = file.read_text(encoding=feature_files.encoding_of(file))
        except UnicodeError:
            yield LintProblem(place, "the file is not UTF-8: save it as UTF-8")
            continue
        try:
            document = _parse_document(file, source)
        except exceptions.GherkinParseError as error:
            yield _describe_parse_error(place, source, error)
            continue
        except KeyError:
            # pytest-bdd raises it for a file with only comments.
            yield LintProblem(place, "there is no feature in it")
            continue
        if not any(_iter_scenarios(document)) and (advice := suggest_language(source)):
            yield LintProblem(place, f"the feature has no scenario; {advice}")
            continue
        for line in descriptions.find_dropped_lines(document, source, is_step or (lambda _sentence: False)):
            yield LintProblem(f"{place}:{line.line}", str(line))
        yield from _check_document(place, document)
        yield from _check_ids(place, document, places)


def _describe_parse_error(feature_path: str, source: str, error: exceptions.GherkinParseError) -> LintProblem:
    line = "".join(source.split("\n")[error.line - 1 : error.line])
    advice = (
        f"write “{keyword}”" if (keyword := descriptions.guess_keyword(line)) else str(error).splitlines()[0]
    )
    if keyword and not keyword.endswith(":"):
        advice += " and an ordinary space"
    advice = suggest_language(source) or advice
    quoted = f"“{descriptions.normalize_text(line)[:_QUOTED_CHARACTERS]}”: " if line.strip() else ""
    return LintProblem(f"{feature_path}:{error.line}", f"it cannot be read as Gherkin: {quoted}{advice}")


@cache
def _parse_document(file: Path, _content: str) -> GherkinDocument:
    """Parse a file once for each content, also for the processes that are forked from this one."""
    return get_gherkin_document(str(file), feature_files.encoding_of(file))


def check_step_modules(features: Path, steps: Path, root: Path) -> Iterator[LintProblem]:
    """Report feature files that have no step module of the same name."""
    for file in list_files(features):
        step_module = get_step_module(file, features, steps)
        if not step_module.is_file():
            place = file.relative_to(root).as_posix()
            yield LintProblem(
                place, f"no test is bound to it: {step_module.relative_to(root)} does not exist"
            )


def get_step_module(feature: Path, features: Path, steps: Path) -> Path:
    """The path of a feature's step module."""
    return steps / feature.relative_to(features).with_suffix(".py")


def check_bindings(
    items: Iterable[pytest.Item], features: Path, steps: Path, root: Path
) -> Iterator[LintProblem]:
    """Report scenarios that are bound to a test more than once, or outside their feature's step module."""
    bound: Counter[tuple[str, str]] = Counter()
    for item in items:
        scenario = scenarios.render_scenario(item)
        place = _get_feature_path(item, root)
        step_module = get_step_module(Path(scenario.feature.filename), features, steps)
        bound[place, scenarios.get_title(item)] += 1
        if item.path not in {step_module, Path(scenario.feature.filename)}:
            actual_module, expected_module = (
                module.relative_to(root).as_posix() for module in (item.path, step_module)
            )
            yield LintProblem(
                place, f"“{scenario.name}” is bound in {actual_module}; it belongs in {expected_module}"
            )
    for (place, name), count in bound.items():
        if count > 1:
            yield LintProblem(place, f"“{name}” is bound {count} times")


def check_unbound_scenarios(
    items: Iterable[pytest.Item], features: Path, steps: Path, root: Path
) -> Iterator[LintProblem]:
    """Report scenarios that their step module does not bind. Requires a full collection."""
    bound: dict[Path, set[str]] = {}
    declared: dict[Path, set[str]] = {}
    for template in filter(None, map(scenarios.template, items)):
        file = Path(template.feature.filename)
        bound.setdefault(file, set()).add(template.name)
        declared[file] = set(template.feature.scenarios)
    for file in list_files(features):
        step_module = get_step_module(file, features, steps)
        place, module = file.relative_to(root).as_posix(), step_module.relative_to(root)
        if file not in bound and step_module.is_file():
            yield LintProblem(place, f"no test is bound to it: {module} does not name it in scenarios(…)")
        for name in sorted(declared.get(file, set()) - bound.get(file, set())):
            yield LintProblem(place, f"no test is bound to “{name}”: {module} does not take all scenarios")


def check_step_definitions(
    items: Iterable[pytest.Item], definitions: StepDefinitions, root: Path
) -> Iterator[LintProblem]:
    """Report steps without exactly one definition, Then steps that cannot fail, and missing fixtures."""
    reported: set[LintProblem] = set()
    for item in items:
        scenario = scenarios.render_scenario(item)
        for step in scenario.steps:
            message = _describe_definition_error(item, step, definitions, root)
            problem = LintProblem(f"{_get_feature_path(item, root)}:{step.line_number}", message)
            if message and problem not in reported:
                reported.add(problem)
                yield problem
        if _has_only_setup_steps(item, definitions):
            yield LintProblem(
                f"{_get_feature_path(item, root)}:{scenario.line_number}",
                f"none of the steps of “{scenario.name}” is defined as a Then, so it always passes",
            )
        for step, name, defined in definitions.missing(item, scenario.steps):
            location = f"{_get_feature_path(item, root)}:{step.line_number}"
            problem = LintProblem(
                location,
                f"“{step.name}” needs {name!r}, which no fixture or step provides: {defined.place(root)}",
            )
            if problem not in reported:
                reported.add(problem)
                yield problem


def _describe_definition_error(
    item: pytest.Item, step: Step, definitions: StepDefinitions, root: Path
) -> str:
    defined = definitions.find_matching(item, step)
    if not defined:
        advice = suggestions.suggest_step(step, definitions.visible(item))
        return f"no step definition for: {step.type.capitalize()} {step.name}; {advice}"
    if len(defined) > 1:
        locations = " and ".join(sorted(definition.place(root) for definition in defined))
        return f"{len(defined)} definitions match “{step.name}”: {locations}"
    definition = next(iter(defined))
    if step.type == "then" and not definition.has_assertion:
        location = definition.place(root)
        return f"“{step.name}” asserts nothing: {location} has no assert statement or eventually() call"
    return ""


def _has_only_setup_steps(item: pytest.Item, definitions: StepDefinitions) -> bool:
    steps = scenarios.render_scenario(item).steps
    return any(step.keyword == ASTERISK for step in steps) and all(
        step.type != "then" and definitions.find_matching(item, step) for step in steps
    )


def check_needs_tags(items: Iterable[pytest.Item], root: Path) -> Iterator[LintProblem]:
    """Report each ``@needs:…`` tag that names an unknown inventory key."""
    problems: dict[LintProblem, None] = {}
    for item in items:
        try:
            needs.parse_needs(scenarios.get_tags(item), scenarios.get_example_row(item))
        except needs.UnknownNeed as unknown:
            problems[LintProblem(_get_feature_path(item, root), str(unknown))] = None
    yield from problems


def check_pins(items: Iterable[pytest.Item], pins: Mapping[str, Pin], source: str) -> Iterator[LintProblem]:
    """Report differences between the scenarios and the pins file.

    ``source`` is the name of that file. Requires a full collection.
    """
    profiles_by_id = {str(scenarios.get_name(item)): scenarios.get_profile(item) for item in items}
    moved = sorted(
        name for name in profiles_by_id.keys() & pins.keys() if profiles_by_id[name] != pins[name].profile
    )
    for names, problem in (
        (sorted(pins.keys() - profiles_by_id.keys()), "pinned, and there is no such scenario"),
        (sorted(profiles_by_id.keys() - pins.keys()), "not pinned"),
        (moved, "pinned in another profile"),
    ):
        if names:
            yield LintProblem(
                source, f"{problem}: {', '.join(names)}; if this is intended, run `clusterspec report pin`"
            )


def _check_document(feature_path: str, document: GherkinDocument) -> Iterator[LintProblem]:
    feature = document.feature
    all_scenarios = list(_iter_scenarios(document))
    if not all_scenarios:
        yield LintProblem(feature_path, "the feature has no scenario")
    for name, count in Counter(scenario.name for _, scenario in all_scenarios).items():
        if count > 1:
            yield LintProblem(
                feature_path, f"{count} scenarios are called “{name}”: only the last of them would run"
            )
    children = [
        inner for child in feature.children for inner in (child.rule.children if child.rule else [child])
    ]
    for section in filter(None, (child.background or child.scenario for child in children)):
        if section.steps and (first := section.steps[0]).keyword_type == "Conjunction":
            yield LintProblem(
                f"{feature_path}:{first.location.line}",
                f"the first step cannot begin with “{first.keyword}”: write Given, When, Then or *",
            )
    background = [step for child in feature.children if child.background for step in child.background.steps]
    background_placeholders = {text for step in background for text in PARAM_RE.findall(step.text)}
    for rule_tags, scenario in all_scenarios:
        yield from _check_scenario(
            feature_path, scenario, {*_get_tag_names(feature.tags), *rule_tags}, background_placeholders
        )


def _check_ids(
    feature_path: str, document: GherkinDocument, id_locations: dict[str, str]
) -> Iterator[LintProblem]:
    """Report scenarios without exactly one id, or with a duplicate id.

    ``id_locations`` maps the ids seen so far to their locations, and is extended with this document's ids.
    """
    for _, scenario in _iter_scenarios(document):
        location = f"{feature_path}:{scenario.location.line}"
        tags = sorted(_get_tag_names(scenario.tags))
        ids = [
            tag.removeprefix(scenarios.ID_TAG_PREFIX)
            for tag in tags
            if tag.startswith(scenarios.ID_TAG_PREFIX)
        ]
        if len(ids) != 1 or not _SLUG.fullmatch(ids[0]):
            actual_tags = " and ".join(f"@{scenarios.ID_TAG_PREFIX}{tag}" for tag in ids) or "none"
            yield LintProblem(
                location, f"“{scenario.name}” needs one tag @id:words-with-hyphens; it has {actual_tags}"
            )
        elif ids[0] in id_locations:
            yield LintProblem(
                location,
                f"“{scenario.name}” has the id {ids[0]}, which is already used at {id_locations[ids[0]]}",
            )
        else:
            id_locations[ids[0]] = location


def _check_scenario(
    feature_path: str, scenario: Scenario, inherited_tags: set[str], background_placeholders: set[str]
) -> Iterator[LintProblem]:
    location = f"{feature_path}:{scenario.location.line}"
    # Whether a `*` step is a Then depends on its definition, which `check_step_definitions` knows.
    if not any(step.keyword_type == "Outcome" or step.keyword == ASTERISK for step in scenario.steps):
        yield LintProblem(location, f"“{scenario.name}” has no Then, so it always passes")
    is_outline = "outline" in scenario.keyword.lower() or "template" in scenario.keyword.lower()
    if is_outline and not all(map(_has_rows, scenario.examples or [None])):
        yield LintProblem(location, f"“{scenario.name}” has a table without rows, so it would never run")
    for table in scenario.examples:
        used = {*_find_step_placeholders(scenario), *background_placeholders}
        columns = {cell.value for cell in table.table_header.cells} if table.table_header else set[str]()
        for name in sorted(used - columns):
            yield LintProblem(location, f"“{scenario.name}” uses <{name}>, which its table does not have")
        for name in sorted(columns - used - _find_title_placeholders(scenario)):
            yield LintProblem(location, f"“{scenario.name}” has the column <{name}> and never uses it")
        if error := rows.validate_table(_get_tag_names(table.tags), _cells(table)):
            yield LintProblem(location, f"“{scenario.name}”: {error}")
        tags = {*inherited_tags, *_get_tag_names(scenario.tags), *_get_tag_names(table.tags)}
        yield from _check_phase_tags(location, scenario.name, tags)
    if not scenario.examples:
        yield from _check_phase_tags(
            location, scenario.name, {*inherited_tags, *_get_tag_names(scenario.tags)}
        )


def _check_phase_tags(location: str, name: str, tags: set[str]) -> Iterator[LintProblem]:
    phases = sorted(tags & set(PHASES))
    if len(phases) > 1 or not (phases or PLANNED in tags):
        allowed_tags = ", ".join(f"@{tag}" for tag in PHASES)
        actual_tags = " and ".join(f"@{tag}" for tag in phases) or "none"
        yield LintProblem(location, f"“{name}” needs exactly one of {allowed_tags}; it has {actual_tags}")


def _iter_scenarios(document: GherkinDocument) -> Iterator[tuple[set[str], Scenario]]:
    """Every scenario with the tags of its rule."""
    for child in document.feature.children:
        if child.scenario:
            yield set(), child.scenario
        if rule := child.rule:
            yield from (
                (_get_tag_names(rule.tags), inner.scenario) for inner in rule.children if inner.scenario
            )


def _find_step_placeholders(scenario: Scenario) -> set[str]:
    texts = [step.text for step in scenario.steps]
    texts += [step.docstring.content for step in scenario.steps if step.docstring]
    texts += [
        cell.value
        for step in scenario.steps
        if step.datatable
        for row in step.datatable.rows
        for cell in row.cells
    ]
    return {name for text in texts for name in PARAM_RE.findall(text)}


def _find_title_placeholders(scenario: Scenario) -> set[str]:
    return set(PARAM_RE.findall(scenario.name))


def _has_rows(table: ExamplesTable | None) -> bool:
    return bool(table and table.table_body)


def _cells(table: ExamplesTable) -> list[list[str]]:
    return [[cell.value for cell in row.cells] for row in table.table_body or ()]


def _get_tag_names(tags: Iterable[Tag]) -> set[str]:
    return {tag.name.removeprefix("@") for tag in tags}


def _get_feature_path(item: pytest.Item, root: Path) -> str:
    return scenarios.feature_file(scenarios.render_scenario(item), root)
