"""What the proof knows of the specification: its faults, its scenarios, and what connects them with the code."""

import importlib
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import cache

from pytest_bdd.gherkin_parser import get_gherkin_document
from pytest_bdd.steps import step_function_context_registry

from clusterspec.diagnosis import causes, signatures
from clusterspec.diagnosis.scenario import Name
from clusterspec.faults.catalogue import map_causes_to_scenarios
from clusterspec.findings.rule import Rule
from clusterspec.fixtures import pins
from clusterspec.health.scenarios.definitions import EXTRA_SCENARIOS
from clusterspec.health.scenarios.definitions import SCENARIOS as SUBJECTS
from clusterspec.reports.pins import UNSUPPORTED
from clusterspec.runner import rows
from tests.unit.faults.test_catalogue import FAULTS, LAB, ROOT, SCENARIOS

PINS_FILE = f"inventories/lab{pins.SUFFIX}"
PINS = pins.parse((ROOT / PINS_FILE).read_text(encoding="utf-8"))
WITHOUT_API = "sealing-key-strong"
WITNESSES = (
    "storage-class-default",
    "pools-as-planned",
    "vps-route-over-tailnet",
    "component-has-leader",
    "nodes-ready",
    WITHOUT_API,
)
"""Fast scenarios of each chapter that run with every fault: those that it does not concern must pass."""


def matching(patterns: Iterable[str]) -> list[Name]:
    """Return the scenarios that match one of these patterns."""
    return sorted({name for pattern in patterns for name in _matching(pattern)})


@cache
def _matching(pattern: str) -> frozenset[Name]:
    return frozenset(name for name in SCENARIOS if name.matches(pattern))


@cache
def turning(name: Name) -> tuple[str, ...]:
    """Return the slugs of the faults that turn a scenario red."""
    return tuple(slug for slug, fault in FAULTS.items() if fault.is_expected_to_fail(name))


def is_supported(name: Name) -> bool:
    """Whether the default lab can run a scenario; a new one may have no pin yet."""
    return str(name) not in PINS or PINS[str(name)].expected != UNSUPPORTED


def of_rule(rule: Rule) -> tuple[set[str], list[str]]:
    """Return the causes that a rule finds, and the scenario that reports its findings."""
    slugs = {sign.slug for sign in signatures.SIGNATURES if rule in sign.rules}
    subject = {**SUBJECTS, **EXTRA_SCENARIOS}.get(rule.check)
    return {rule.reason, *rule.own_reasons, *slugs}, [subject.id] if subject else []


def of_issues(chapter: str) -> tuple[set[str], list[str]]:
    """Return the causes of a chapter's known issues, and the patterns of the scenarios that they may claim."""
    known, slugs = (
        causes.link_issues_to_scenarios(map_causes_to_scenarios()),
        {issue.slug for issue in causes.load_issue_tables()[chapter]},
    )
    return slugs, [pattern for slug in slugs for pattern in known[slug].about]


def of_the_walk() -> tuple[set[str], list[str]]:
    """Return the causes that the walk through all findings may find, and the scenarios that judge findings."""
    written = {
        issue.slug for name, table in causes.load_issue_tables().items() if name != "named" for issue in table
    }
    subjects = (*SUBJECTS.values(), *EXTRA_SCENARIOS.values())
    return {fault.cause for fault in FAULTS.values()} - written, [subject.id for subject in subjects]


def understood_by(module: str, function: str) -> Callable[[Iterable[str]], bool]:
    """Return the test whether a step definition matches one of some sentences."""
    importlib.import_module(module)
    parsers = [
        step.parser
        for step in step_function_context_registry.values()
        if (step.step_func.__module__, step.step_func.__name__) == (module, function)
    ]
    return lambda sentences: any(parser.is_matching(each) for each in sentences for parser in parsers)


@cache
def sentences() -> Mapping[str, set[str]]:
    """Return the steps of each feature, with the values of every row."""
    features = {name.feature for name in SCENARIOS}
    return {each: set(_sentences(f"{ROOT}/features/{each}.feature")) for each in features}


def _sentences(file: str) -> Iterator[str]:
    children = get_gherkin_document(file).feature.children
    for child in [*children, *(one for each in children if each.rule for one in each.rule.children)]:
        steps = [step.text for each in (child.background, child.scenario) if each for step in each.steps]
        yield from steps
        for table in child.scenario.examples if child.scenario else ():
            columns = [cell.value for cell in table.table_header.cells] if table.table_header else []
            written = [[cell.value for cell in row.cells] for row in table.table_body or ()]
            for row in rows.expand([tag.name for tag in table.tags], written, lambda: LAB):
                values = dict(zip(columns, row, strict=False))
                for step in steps:
                    yield re.sub(
                        r"<(.+?)>", lambda found, values=values: values.get(found[1], found[0]), step
                    )
