"""Looks up the Gherkin scenario behind a collected pytest item: its name, Examples row, tags and phase.

The phases of a run are repository checks (``decision``), provisioning (``bootstrap``), non-disruptive tests
(``conformance``) and tests that break and restore something (``disruptive``).
"""

from collections.abc import Iterable, Mapping
from pathlib import Path

import pytest
from pytest_bdd.parser import Scenario, ScenarioTemplate
from pytest_bdd.scenario import scenario_wrapper_template_registry
from pytest_bdd.utils import registry_get_safe

from clusterspec.check.diagnosis.scenario import Name
from clusterspec.journeys.features.loading import ID_TAG_PREFIX, get_table_tags
from clusterspec.reports.evaluation.run_evaluation import BUILT_TAG, PLANNED, profiles_for_tags
from clusterspec.runner.collection import layout
from clusterspec.runner.scheduling.restart_check import PHASE_HERE

PHASES = ("decision", "bootstrap", "conformance", "disruptive")
"""The phases of a run, in order: each scenario belongs to exactly one."""
MUTATING_PHASES = frozenset({"bootstrap", "disruptive"})
"""Phases whose scenarios change the target itself, not only objects of their own."""
TOUCHES, BROWSER = "touches", "browser"
LOCKABLE_RESOURCES = frozenset(
    {"checkout", "etcd", "ingress", "powerdns", "registry", "services-pool", "tailnet", "vault"}
)
"""The resources that a disruptive scenario can reserve for exclusive use with a ``@touches:`` tag."""
PLANNED_HERE = pytest.StashKey[bool]()
"""Whether the inventory's ``cluster.planned`` names a scenario. It then has the tag ``planned``, but not the marker,
so that it stays in its profile."""
BUILT_HERE = pytest.StashKey[bool]()
"""Whether ``cluster.built`` but not ``cluster.planned`` names a scenario, which adds the tag ``built``."""


def template(item: pytest.Item) -> ScenarioTemplate | None:
    """The scenario or outline of a collected test; None for any other test."""
    return registry_get_safe(scenario_wrapper_template_registry, getattr(item, "function", None))


def filter_scenarios(items: Iterable[pytest.Item]) -> list[pytest.Item]:
    """Return the collected tests that are scenarios."""
    return [item for item in items if template(item) is not None]


def get_example_row(item: pytest.Item) -> Mapping[str, str]:
    """The test's row of a scenario outline; empty for a plain scenario."""
    callspec = getattr(item, "callspec", None)
    return callspec.params.get("_pytest_bdd_example", {}) if callspec else {}


def render_scenario(item: pytest.Item) -> Scenario:
    """The scenario with the values of its row. Raises LookupError for another test."""
    scenario = template(item)
    if scenario is None:
        raise LookupError(f"{item.nodeid} is not a scenario")
    return scenario.render(get_example_row(item))


def get_title(item: pytest.Item) -> str:
    """The scenario's name, with the values of its row that the name does not contain."""
    scenario = render_scenario(item)
    values = [value for value in get_example_row(item).values() if value not in scenario.name]
    return f"{scenario.name} ({', '.join(values)})" if values else scenario.name


def get_name(item: pytest.Item) -> Name:
    """Return the stable name by which injected faults, known issues and expected results refer to a scenario.

    The name's id is empty if the scenario has no ``@id:…`` tag.
    """
    scenario = render_scenario(item)
    feature = get_feature_path(item).removeprefix("features/").removesuffix(".feature")
    ids = [tag.removeprefix(ID_TAG_PREFIX) for tag in scenario.tags if tag.startswith(ID_TAG_PREFIX)]
    return Name(feature, min(ids, default=""), ", ".join(get_example_row(item).values()))


def get_tags(item: pytest.Item) -> frozenset[str]:
    """The tags of a scenario, its feature, its rule and its row's table, without the leading ``@``."""
    scenario = template(item)
    if scenario is None:
        return frozenset()
    rule_tags = scenario.rule.tags if scenario.rule is not None else set[str]()
    table_tags = {
        tag
        for table in scenario.examples
        if dict(get_example_row(item)) in table.as_contexts()
        for tag in get_table_tags(table)
    }
    stash_keys = {PLANNED: PLANNED_HERE, BUILT_TAG: BUILT_HERE}
    inventory_tags = {tag for tag, key in stash_keys.items() if item.stash.get(key, False)}
    tags = frozenset(scenario.tags | scenario.feature.tags | rule_tags | table_tags | inventory_tags)
    # Otherwise a user's check of the bootstrap would pass on a cluster that was never rebuilt.
    return tags | {"requires:rebuild"} if "bootstrap" in tags else tags


def get_phase(item: pytest.Item) -> str:
    """Return the phase of a scenario. A scenario without a phase marker belongs to "conformance"."""
    marked = (phase_name for phase_name in PHASES if item.get_closest_marker(phase_name))
    return item.stash.get(PHASE_HERE, "") or next(marked, "conformance")


def get_profile(item: pytest.Item) -> str:
    """Return the profile under which the scenario's expected result is stored; "planned" takes precedence."""
    return next(iter(profiles_for_tags(mark.name for mark in item.iter_markers())), "")


def get_exclusive_resources(phase: str, tags: Iterable[str]) -> frozenset[str] | None:
    """Return the resources that a scenario needs exclusively, or None for the whole cluster.

    A disruptive scenario without a ``@touches:`` tag needs the whole cluster.
    """
    if phase not in MUTATING_PHASES:
        # A browser page uses a whole CPU. Concurrent pages load so slowly that OIDC authorization codes expire.
        return frozenset({BROWSER}).intersection(tags)
    touched = (tag.removeprefix(f"{TOUCHES}:") for tag in tags if tag.startswith(f"{TOUCHES}:"))
    return (frozenset(touched) or None) if phase == "disruptive" else None


def is_planned(item: pytest.Item) -> bool:
    """Return whether the scenario tests a roadmap item that is not built yet on this cluster."""
    has_planned_tag = item.get_closest_marker(PLANNED) is not None and not item.stash.get(BUILT_HERE, False)
    return has_planned_tag or item.stash.get(PLANNED_HERE, False)


def get_feature_path(item: pytest.Item) -> str:
    """The path of a scenario's feature below the root of its suite."""
    scenario = template(item)
    if scenario is None:
        raise LookupError(f"{item.nodeid} is not a scenario")
    return feature_file(scenario, layout.root_of(item.config, Path(scenario.feature.filename)))


def feature_file(scenario: ScenarioTemplate | Scenario, root: Path) -> str:
    """The feature's path below the root, with forward slashes."""
    path = Path(scenario.feature.filename)
    return path.relative_to(root).as_posix() if path.is_relative_to(root) else path.as_posix()
