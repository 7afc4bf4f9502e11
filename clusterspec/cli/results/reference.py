"""The rule reference. ``python -m clusterspec.cli.results.reference`` writes it to ``docs/check/findings.md``."""

import re

from clusterspec.check.health.scenarios import definitions
from clusterspec.core import paths, text
from clusterspec.core.findings import catalogue, slugs
from clusterspec.core.findings.rule import Rule
from clusterspec.core.state import atomic
lazy from clusterspec.bootstrap.repository.catalogue import read_rule_scenarios

PAGE = paths.ROOT / "docs/check/findings.md"
_INTRODUCTION = """\
# Findings

<!-- `make reference` generates this page from the rules, each of which is defined next to the code that applies it. -->

This page lists every rule by name (the `reason` of its findings). `clusterspec explain REASON` prints one,
`clusterspec check --rules` lists them, and `--disable REASON` switches one off.

| level | means |
|---|---|
| problem | Something fails, and the objects or an observation confirm it. The result is red. |
| warning | Based only on a log or a heuristic. Red with `--strict`, or if other evidence confirms it. |
| on a path | The state may be intended, so it is reported only as the root cause of another failure. |

If a finding's reason is not listed here, it was copied from the object's own condition, status or Event (see
[ConditionFailed](#conditionfailed), [StatusFailed](#statusfailed) and [EventRepeats](#eventrepeats)),
or it is the name of an alert (see [AlertFiring](#alertfiring)).

A former reason still matches in `[[accepted]]` and `--disable`. So does the slug of a known issue, which JSON output
and saved runs contain. A slug under "Known issues" matches only that special case of its rule.
"""
_OBJECTS_TITLE = "Objects"
_SCENARIOS_TITLE = "Requests, probes and scenarios"


def get_rule_scenario(rule: Rule) -> str:
    """Return the id of the scenario that reports a rule's findings, or "" if they are only root causes."""
    return "" if rule.check == "other" else definitions.scenario_of(rule.check).id


def get_rule_level(rule: Rule) -> str:
    """Return the rule's level: "problem", "warning" or "on a path".

    "On a path" means that the rule is reported only as the root cause of another failure.
    """
    is_root_cause_only = not get_rule_scenario(rule) and rule.reason in catalogue.load_snapshot_rules()
    return "on a path" if is_root_cause_only else rule.level


def describe_rule(rule: Rule) -> dict[str, str]:
    """Return a rule's attributes other than its summary, keyed by label."""
    attributes = {
        "Level": get_rule_level(rule),
        "Scenario": get_rule_scenario(rule),
        "Reported": rule.failing,
        "Not reported": rule.harmless,
        "To do": rule.remediation,
        "Counts after": _format_duration(rule.grace),
        "Needs": ", ".join(rule.needs),
        "Also called": ", ".join(rule.own_reasons),
        "Formerly": ", ".join(filter(None, (*rule.former_reasons, slugs.ALIASES.get(rule.reason)))),
        "Known issues": ", ".join(slugs.CASES.get(rule.reason, ())),
    }
    return {label: value for label, value in attributes.items() if value}


def _format_duration(seconds: float) -> str:
    count, unit = text.find_exact_unit(seconds, {86400: "day", 3600: "hour", 60: "minute", 1: "second"})
    return text.pluralize(int(count), unit) if count else ""


def render_page() -> str:
    """Render the reference page as Markdown."""
    other_packages = [package for package in catalogue.PACKAGES if package not in catalogue.SNAPSHOT_PACKAGES]
    parts = [_INTRODUCTION]
    for title, packages in (
        (_OBJECTS_TITLE, catalogue.SNAPSHOT_PACKAGES),
        (_SCENARIOS_TITLE, other_packages),
    ):
        topics = catalogue.group_rules_by_topic(packages)
        parts += (f"## {title}\n", "".join(f"* [{topic}](#{_make_anchor(topic)})\n" for topic in topics))
        for topic, rules in topics.items():
            parts.append(f"### {topic}\n")
            if short_rules := [rule for rule in rules if not rule.failing]:
                parts.append(
                    "".join(["| reason | means | to do |\n|---|---|---|\n", *map(_format_row, short_rules)])
                )
            parts += (_format_section(rule) for rule in rules if rule.failing)
    return "\n".join((*parts, _format_repository_checks()))


def _format_repository_checks() -> str:
    rows = (
        f"| `{name}` | {title} | {', '.join(slugs.CASES.get(name, ()))} |\n"
        for name, (title, *_) in sorted(read_rule_scenarios().items())
    )
    return "".join(("## Repository checks\n\n| rule | requirement | known issues |\n|---|---|---|\n", *rows))


def _make_anchor(heading: str) -> str:
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def _format_section(rule: Rule) -> str:
    items = "".join(f"* {label}: {value}\n" for label, value in describe_rule(rule).items())
    return f"#### {rule.reason}\n\n{rule.summary}\n\n{items}"


def _format_row(rule: Rule) -> str:
    """Format a rule without examples as a table row. Its scenario documents the expected behaviour."""
    notable = describe_rule(rule).items() - {("Level", "problem"), ("To do", rule.remediation)}
    meaning = " ".join([rule.summary, *(f"{label}: {value}." for label, value in sorted(notable))])
    cells = (cell.replace("|", r"\|") for cell in (f"`{rule.reason}`", meaning, rule.remediation))
    return f"| {' | '.join(cells)} |\n"


if __name__ == "__main__":
    from clusterspec.cli.results import step_reference
    from clusterspec.runner.loading import modules, plugin_table

    atomic.save(plugin_table.FILE, plugin_table.render_table(modules.ALL_MODULES).encode())
    atomic.save(step_reference.PAGE, step_reference.render_page().encode())
    atomic.save(PAGE, render_page().encode())
