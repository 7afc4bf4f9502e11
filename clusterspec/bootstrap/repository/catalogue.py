"""Read the title, rationale and statement of each repository rule from its Gherkin scenario."""

import re
from collections.abc import Mapping
from functools import cache
from typing import NamedTuple

from clusterspec.core import paths

STAGING_LABEL = "staged"
FEATURES = paths.FEATURES / "decisions/repository"
_RULE_SCENARIO = re.compile(r"@rule:(\S+).*\n +Scenario: (.+)\n +(.+)\n +Then (.+)")
_NOT_COVERED = re.compile(r"Not covered: (.+)")
CHANGE_RULES = {
    "data-is-kept": (
        "A change deletes no PVC, database or namespace",
        "Flux, Argo CD and Helm delete objects that are removed from Git, and a revert does not restore the data.",
    ),
    "fields-can-change": (
        "A change leaves immutable fields alone",
        "The API server rejects the update, which also blocks everything that is applied with it.",
    ),
}
"""The title and rationale of the rules that compare two commits (``clusterspec decisions --against``).

These rules have no scenario, because a test run has no earlier commit to compare with.
"""


class RuleScenario(NamedTuple):
    """The scenario that is tagged ``@rule:NAME``. ``statement`` is its only step, and ``not_covered`` its feature's."""

    title: str
    rationale: str
    statement: str
    not_covered: str


@cache
def read_rule_scenarios() -> Mapping[str, RuleScenario]:
    """Map each rule name to its scenario."""
    scenarios: dict[str, RuleScenario] = {}
    for file in sorted(FEATURES.glob("*.feature")):
        text = file.read_text(encoding="utf-8")
        not_covered = match[1] if (match := _NOT_COVERED.search(text)) else ""
        for rule, title, rationale, statement in _RULE_SCENARIO.findall(text):
            scenarios[rule] = RuleScenario(title, rationale, statement, not_covered)
    return scenarios


def describe_rule(rule: str) -> tuple[str, str]:
    """Return the title and rationale of a rule, including the rules of ``--against``."""
    return CHANGE_RULES.get(rule) or read_rule_scenarios()[rule][:2]
