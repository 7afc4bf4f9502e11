"""The rules in words. ``python -m clusterspec.health.reference`` writes them to ``docs/findings.md``."""

from __future__ import annotations

from clusterspec import paths, text
from clusterspec.findings.rule import Rule
from clusterspec.health import catalogue
from clusterspec.health.scenarios.definitions import scenario_of as subject_of

PAGE = paths.ROOT / "docs/findings.md"
_INTRODUCTION = """\
# Findings

<!-- `make reference` generates this page from clusterspec/health/rules/. -->

Every rule about objects, by the reason that its findings have. `clusterspec explain REASON` prints one,
`clusterspec check --rules` lists them, and `--disable REASON` switches one off.

| level | means |
|---|---|
| problem | Something fails, and the objects or an observation confirm it. It is red. |
| warning | A log or a heuristic alone says so. It is red with `--strict`, or if a second fact confirms it. |
| on a path | It may be meant, so it counts only as the cause of another failure. |

A finding with a word that is not listed here has it from the object's own condition, status or Event: see
[ConditionFailed](#conditionfailed), [StatusFailed](#statusfailed) and [EventRepeats](#eventrepeats).
"""


def scenario_of(rule: Rule) -> str:
    """Return the id of the scenario that reports its findings; "" if they count only on a path."""
    return "" if rule.check == "other" else subject_of(rule.check).id


def level_of(rule: Rule) -> str:
    """Return "problem", "warning" or "on a path"."""
    return rule.level if scenario_of(rule) else "on a path"


def facts(rule: Rule) -> dict[str, str]:
    """Return what is declared of a rule beside its summary, by label."""
    declared = {
        "Level": level_of(rule),
        "Scenario": scenario_of(rule),
        "Reported": rule.failing,
        "Not reported": rule.harmless,
        "To do": rule.remediation,
        "Counts after": _duration(rule.grace),
        "Needs": ", ".join(rule.needs),
        "Also called": ", ".join(rule.own_reasons),
    }
    return {label: words for label, words in declared.items() if words}


def _duration(seconds: float) -> str:
    for unit, length in (("day", 86400), ("hour", 3600), ("minute", 60), ("second", 1)):
        if seconds and not seconds % length:
            return text.counted(int(seconds // length), unit)
    return ""


def page() -> str:
    """Return the text of the page."""
    parts = [_INTRODUCTION]
    for topic, rules in catalogue.by_topic().items():
        parts.append(f"## {topic}\n")
        for rule in rules:
            items = "".join(f"* {label}: {words}\n" for label, words in facts(rule).items())
            parts.append(f"### {rule.reason}\n\n{rule.summary}\n\n{items}")
    return "\n".join(parts)


if __name__ == "__main__":
    PAGE.write_text(page(), encoding="utf-8")
