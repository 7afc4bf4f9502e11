"""Collection hooks: turn tags into markers, lint the specification and apply the scenario selection.

The specification consists of suites of Gherkin features: the suite shipped with clusterspec, and optionally the
user's suite (`suite.own`).
"""

import difflib
import re
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from clusterspec.check.diagnosis.scenario import Name
from clusterspec.core import paths, suites
from clusterspec.core.former_scenarios import successors
from clusterspec.journeys.features.loading import prepare_feature
from clusterspec.reports.evaluation.run_evaluation import PLANNED
from clusterspec.runner import options, rebuilding
from clusterspec.runner.collection import (
    bootstrap_profile,
    lab_subset,
    layout,
    pins,
    refresh,
    roadmap,
    scenarios,
)
from clusterspec.runner.collection.broken_features import allow_run, drop_broken_scenarios
from clusterspec.runner.collection.definitions import StepDefinitions, find_requiring_step
from clusterspec.runner.evidence import log
from clusterspec.runner.fixtures import repository
from clusterspec.runner.linting import library_lint, specification
from clusterspec.runner.linting.specification import LintProblem
from clusterspec.runner.loading import on_demand
from clusterspec.runner.scheduling.ordering import get_shared_state
from clusterspec.runner.scheduling.shared import SelectedScenario
from clusterspec.runner.target import (
    APPLICATION_FIXTURES,
    CLUSTER_STEP,
    FIXTURE,
    ONLY_SHARED_STEPS,
    USES_TARGET,
)

TAGS_WITH_ARGUMENT = ("id", "needs", "requires", scenarios.TOUCHES)
"""The tags that take an argument, as in ``@requires:power``."""


@pytest.hookimpl(tryfirst=True)
def pytest_bdd_apply_tag(tag: str, function: Callable[..., Any]) -> bool | None:
    """``@requires:power`` becomes the marker ``requires("power")``."""
    name, colon, argument = tag.partition(":")
    if not colon:
        return None
    if name not in {*TAGS_WITH_ARGUMENT, log.INCIDENT, "rule"} or not argument:
        known_tags = " and ".join(f"@{tag_name}:…" for tag_name in TAGS_WITH_ARGUMENT)
        raise pytest.UsageError(f"the tag @{tag} is not known; tags with an argument are {known_tags}")
    if name == scenarios.TOUCHES and argument not in scenarios.LOCKABLE_RESOURCES:
        resources = ", ".join(sorted(scenarios.LOCKABLE_RESOURCES))
        raise pytest.UsageError(
            f"the tag @{tag} is not known; @touches: must be followed by one of {resources}"
        )
    if name not in {"id", "needs", "rule"}:
        getattr(pytest.mark, name)(argument)(function)
    return True


def pytest_collectstart(collector: pytest.Collector) -> None:
    """Before a module binds its feature, expand the feature's rows from the inventory."""
    config = collector.config
    suite = layout.find_suite(config, collector.path) if isinstance(collector, pytest.Module) else None
    if suite is not None:
        feature = (
            suite.feature(collector.path) if collector.path.is_relative_to(suite.steps) else collector.path
        )
        if feature.is_file():
            prepare_feature(feature, lambda: options.get_inventory(config))


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(
    session: pytest.Session, config: pytest.Config, items: list[pytest.Item]
) -> Iterator[None]:
    """Lint all scenarios before any is deselected, and then apply the selection.

    An error normally stops the run. If only the user's own files have errors, their scenarios are dropped and the rest
    run (`is_partial`). pytest applies ``-m`` and ``-k`` at the ``yield``.
    """
    if config.getoption("needs", default=None):  # nothing will run, so this would only take time
        yield
        return
    all_scenarios = scenarios.filter_scenarios(items)
    # A user's feature file with invalid Gherkin yields no test and no collection error, so lint it anyway.
    runs_user_suite = _has_user_suite(config) and options.is_specification_run(config)
    if all_scenarios or runs_user_suite or options.is_full_collection(config):
        _lint_and_annotate(session, items, all_scenarios)
    is_partial = not config.option.continue_on_collection_errors and drop_broken_scenarios(config, items)
    may_run = is_partial or not session.testsfailed
    matches_by_selector = _keep_requested(config, items, is_partial=is_partial) if may_run else {}
    if all_scenarios and may_run:
        _deselect_unpinned(config, items)
        lab_subset.deselect_unsupported(config, items, matches_by_selector)
    yield
    _require_requested(config, matches_by_selector, items)
    _deselect_repository_checks(config, items)
    if is_partial and items:
        allow_run(config)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_finish(session: pytest.Session) -> None:
    """Record the final selection. Refuse to run scenarios if no controller will evaluate the results."""
    selected, config = scenarios.filter_scenarios(session.items), session.config
    if not selected or config.option.collectonly:
        return
    if not get_shared_state(config).is_alive():
        raise pytest.UsageError(
            f"the results of these scenarios would not be evaluated: select them by a path in {options.SPECIFICATION}/"
        )
    try:
        get_shared_state(config).select([_describe_selected(item) for item in selected])
    except OSError as problem:
        raise pytest.UsageError(f"the run cannot be recorded: {problem}") from None


def _lint_and_annotate(
    session: pytest.Session, items: list[pytest.Item], all_scenarios: list[pytest.Item]
) -> None:
    """Report lint errors, write the pins file if requested, and stash what each scenario's steps use."""
    config, definitions = session.config, StepDefinitions(session)
    lint_errors = (
        *_mark_planned_and_built(config, all_scenarios),
        *_check_roadmap(config, all_scenarios),
        *_lint_suites(config, all_scenarios, definitions),
    )
    for problem in lint_errors:
        _report_collection_error(session, problem)
    if pins.is_write_requested(config):
        items.clear()  # pytest would list them
        if not lint_errors and not session.testsfailed:
            pins.write(config, all_scenarios)
    for item in all_scenarios:
        steps = scenarios.render_scenario(item).steps
        item.stash[USES_TARGET] = any(definitions.uses(item, step, FIXTURE) for step in steps)
        if (suite := layout.find_suite(config, item.path)) and suite.own:
            _note_cluster_use(item, definitions)
        item.stash[refresh.WAITS_FOR_REFRESH] = any(
            definitions.uses(item, step, refresh.FIXTURE) for step in steps
        )


def _note_cluster_use(item: pytest.Item, definitions: StepDefinitions) -> None:
    steps = scenarios.render_scenario(item).steps
    unwrapped = map(on_demand.unwrap_deferred, steps)
    index = find_requiring_step(definitions, item, unwrapped, FIXTURE, APPLICATION_FIXTURES)
    item.stash[CLUSTER_STEP] = "" if index is None else steps[index].name
    item.stash[ONLY_SHARED_STEPS] = all(
        definition.is_shared_step for step in steps for definition in definitions.find_matching(item, step)
    )


def _mark_planned_and_built(config: pytest.Config, items: list[pytest.Item]) -> list[LintProblem]:
    """Apply ``cluster.planned`` and ``cluster.built``. In a full collection, report unmatched selectors.

    These inventory keys select the scenarios whose feature is only planned, or already built, on this cluster.
    """
    if not items:
        return []
    cluster = options.get_inventory(config).cluster
    names = {item: scenarios.get_name(item) for item in items} if cluster.planned or cluster.built else {}
    for item, name in names.items():
        is_planned = any(suites.matches_selector(selector, name) for selector in cluster.planned)
        is_built = any(suites.matches_selector(selector, name) for selector in cluster.built)
        item.stash[scenarios.PLANNED_HERE] = is_planned
        item.stash[scenarios.BUILT_HERE] = is_built and not is_planned
    if not options.is_full_collection(config):
        return []
    problems: list[LintProblem] = []
    for key, selectors in (("planned", cluster.planned), ("built", cluster.built)):
        for selector in selectors:
            is_matched = any(suites.matches_selector(selector, name) for name in names.values())
            if not is_matched and not successors(selector):
                message = f"cluster.{key}: {_describe_unknown_selector(selector, names.values())}"
                problems.append(LintProblem(str(options.get_settings(config).inventory), message))
    return problems


def _check_roadmap(config: pytest.Config, items: list[pytest.Item]) -> list[LintProblem]:
    """Report the roadmap's selectors that match no scenario."""
    if not items or not options.is_full_collection(config):
        return []
    return [
        LintProblem(
            str(options.get_inventory(config).cluster.roadmap),
            f"“{line.text}”: {_describe_unknown_selector(selector, map(scenarios.get_name, items))}",
        )
        for line, selector in roadmap.find_unknown_selectors(config)
    ]


def _describe_unknown_selector(selector: str, names: Iterable[Name]) -> str:
    known = {candidate for name in names for candidate in (name.id, name.feature, name.feature.split("/")[0])}
    close_matches = difflib.get_close_matches(selector, sorted(known), n=3, cutoff=0.7)
    hint = (
        f"did you mean {' or '.join(close_matches)}?" if close_matches else "`clusterspec explain` lists them"
    )
    return f"no scenario, feature or category is called {selector}; {hint}"


def _keep_requested(
    config: pytest.Config, items: list[pytest.Item], *, is_partial: bool = False
) -> dict[str, list[pytest.Item]]:
    """Keep only the scenarios that ``--scenario`` selects, and return the matches of each selector.

    With `is_partial`, a selector may match nothing, because it can name a feature with a mistake.
    """
    selectors: list[str] = config.getoption("scenario") or []
    if not selectors:
        return {}
    names = {item: scenarios.get_name(item) for item in scenarios.filter_scenarios(items)}
    matches_by_selector: dict[str, list[pytest.Item]] = {}
    for selector in selectors:
        if matches := [item for item, name in names.items() if suites.matches_selector(selector, name)]:
            matches_by_selector[selector] = matches
        elif not is_partial:
            raise pytest.UsageError(_describe_unknown_selector(selector, names.values()))
    selected = {item for matches in matches_by_selector.values() for item in matches}
    config.hook.pytest_deselected(items=[item for item in items if item not in selected])
    items[:] = [item for item in items if item in selected]
    return matches_by_selector


def _deselect_unpinned(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect new scenarios that are not in the pins file yet."""
    if names := pins.find_postponed(config):
        postponed = {
            item: None for item in scenarios.filter_scenarios(items) if str(scenarios.get_name(item)) in names
        }
        config.hook.pytest_deselected(items=[*postponed])
        items[:] = [item for item in items if item not in postponed]


def _require_requested(
    config: pytest.Config, matches_by_selector: dict[str, list[pytest.Item]], items: list[pytest.Item]
) -> None:
    """Refuse a run whose profile excludes a requested scenario, since it would pass without testing it."""
    if not config.getoption("markexpr") or config.getoption("splits", default=None):
        return
    for selector, matches in matches_by_selector.items():
        if set(matches).isdisjoint(items):
            profile = scenarios.get_profile(matches[0])
            suggested_profile = "all" if profile == PLANNED else profile
            raise pytest.UsageError(
                f"the selection {options.describe_selection(config)} leaves out {selector}, which is @{profile}: "
                f"use --profile {suggested_profile}"
            )


def _deselect_repository_checks(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect repository checks if there is no repository. It is an error if nothing else was selected."""
    repository_checks = [item for item in items if item.get_closest_marker(repository.PROFILE)]
    # Load the inventory only for repository checks: other tests run without one.
    if (
        not repository_checks
        or config.option.collectonly
        or repository.get_repository_source(config) is not None
    ):
        return
    if len(repository_checks) == len(items):
        raise pytest.UsageError(repository.MISSING_REPOSITORY_MESSAGE)
    items[:] = [item for item in items if item not in repository_checks]
    config.hook.pytest_deselected(items=repository_checks)


def _lint_suites(
    config: pytest.Config, items: list[pytest.Item], definitions: StepDefinitions
) -> Iterable[LintProblem]:
    ids: dict[str, str] = {}
    for suite in layout.list_active_suites(config):
        features, steps, root = suite.features, suite.steps, suite.root
        suite_items = [item for item in items if layout.root_of(config, item.path) == root]
        if root in {paths.ROOT, paths.PACKAGE} and not _should_lint_shipped(config):
            # The project's tests already lint the shipped suite. Only reserve its ids against the user's scenarios.
            if _has_user_suite(config):
                ids |= _locate_ids(features, root)
            continue
        # Matching every shipped description line against every step definition would slow down each run.
        is_step = partial(on_demand.is_defined, config) if suite.own else None
        problems = specification.check_feature_files(features, root, ids, is_step)
        yield from (problem for problem in problems if not suite.own or _is_requested(config, suite, problem))
        if not suite.own:
            yield from specification.check_step_modules(features, steps, root)
        yield from specification.check_bindings(suite_items, features, steps, root)
        yield from specification.check_step_definitions(suite_items, definitions, root)
        yield from library_lint.check_scenarios(suite_items, definitions, is_own=suite.own)
        yield from specification.check_needs_tags(suite_items, root)
        if options.is_full_collection(config):
            yield from specification.check_unbound_scenarios(suite_items, features, steps, root)
    # A real run only reports outdated pins, because an upgrade must not stop nightly runs.
    only_lints = config.option.collectonly and not pins.is_write_requested(config)
    if only_lints and options.is_full_collection(config) and (pinned := pins.load_pins(config)):
        yield from specification.check_pins(items, pinned, str(pins.get_pins_path(config)))


def _is_requested(config: pytest.Config, suite: suites.Suite, problem: LintProblem) -> bool:
    """Return whether the command line selects the feature file that has this problem."""
    feature = suite.root / re.sub(r":\d+$", "", problem.place)
    return any(
        file.is_relative_to(requested)
        for file in (feature, suite.get_step_module(feature))
        for requested in options.list_requested_paths(config)
    )


def _should_lint_shipped(config: pytest.Config) -> bool:
    """Return whether to lint the shipped suite, which takes a third of startup time and so is rarely done."""
    return bool(config.option.collectonly or pins.is_write_requested(config))


def _has_user_suite(config: pytest.Config) -> bool:
    return layout.get_suites(config)[-1].own


def _locate_ids(features: Path, root: Path) -> dict[str, str]:
    return {
        match[1]: f"{file.relative_to(root)}:{number}"
        for file in features.rglob("*.feature")
        for number, line in enumerate(file.read_text(encoding="utf-8").splitlines(), start=1)
        if (match := suites.ID_TAG_PATTERN.search(line))
    }


def _report_collection_error(session: pytest.Session, problem: LintProblem) -> None:
    """Report a lint error as a collection failure, so that the feature does not run, with or without workers."""
    report = pytest.CollectReport(problem.place, "failed", problem.sentence, [])
    session.config.hook.pytest_collectreport(report=report)


def _describe_selected(item: pytest.Item) -> SelectedScenario:
    waits_for_refresh = item.stash[refresh.WAITS_FOR_REFRESH]
    return SelectedScenario(
        log.make_initial_record(item),
        scenarios.get_phase(item),
        item.stash[USES_TARGET],
        waits_for_refresh,
        bootstrap_profile.needs_new_cluster(item),
        *rebuilding.list_prerequisites(item),
    )
