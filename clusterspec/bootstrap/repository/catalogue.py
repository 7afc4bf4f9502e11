"""Read the title and rationale of each repository rule from its Gherkin scenario."""

import re
from collections.abc import Mapping
from functools import cache

from clusterspec.core import paths

STAGING_LABEL = "staged"
FEATURES = paths.FEATURES / "decisions/repository"
_RULE_SCENARIO = re.compile(r"Scenario: (.+)\n +(.+)\n +Then the repository has no violation of (\S+)")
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


@cache
def _read_features() -> tuple[str, ...]:
    return tuple(file.read_text(encoding="utf-8") for file in sorted(FEATURES.glob("*.feature")))


@cache
def read_rule_descriptions() -> Mapping[str, tuple[str, str]]:
    """Map each rule name to the title and description of its scenario."""
    return {
        rule: (title, rationale)
        for text in _read_features()
        for title, rationale, rule in _RULE_SCENARIO.findall(text)
    }


def describe_rule(rule: str) -> tuple[str, str]:
    """Return the title and rationale of a rule, including the rules of ``--against``."""
    return CHANGE_RULES.get(rule) or read_rule_descriptions()[rule]


def read_not_covered_note(rule: str) -> str:
    """Return the "Not covered" note from a rule's feature file."""
    text = next(feature for feature in _read_features() if f"no violation of {rule}\n" in feature)
    return match[1] if (match := _NOT_COVERED.search(text)) else ""
