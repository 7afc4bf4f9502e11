"""Lists and explains rules, for ``check --rules`` and ``explain REASON``.

A finding's reason is usually the name of its rule. Generic ("quoting") rules instead copy the reason from an object's
own status or Event.
"""

import sys

from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.check.health.settings.reasons import (
    RULES_WITH_CONTROLLER_REASONS,
    find_quoting_rules,
    may_be_controller_reason,
)
from clusterspec.cli.output import CommandResult
from clusterspec.cli.results import reference
from clusterspec.core.findings import catalogue
from clusterspec.core.findings.rule import Rule
from clusterspec.core.text import join_with_and as in_a_list
from clusterspec.reports.text.console import Style


def list_rules(expectations: Expectations) -> CommandResult:
    """List all rules by topic. Rules that the user's settings (`expectations`) disable are shown as "off"."""
    lines: list[str] = []
    all_rules = catalogue.all_rules()
    disabled = {rule for rule in all_rules.values() if expectations.is_disabled(rule.reason, rule)}
    width = max(map(len, all_rules))
    for topic, rules in catalogue.group_rules_by_topic().items():
        lines += ("", topic)
        for rule in rules:
            level = "off" if rule in disabled else reference.get_rule_level(rule)
            lines.append(f"  {rule.reason:<{width}}  {level:<9}  {rule.summary}")
    lines += ("", "`clusterspec explain REASON` shows examples and how to fix the problem.")
    data = [{**_serialize_rule(rule), "disabled": rule in disabled} for rule in all_rules.values()]
    return CommandResult("\n".join(lines[1:]), {"rules": data})


def explain_reason(reason: str) -> CommandResult | None:
    """Explain every rule that reports, or used to report, a reason. Return None if there is none.

    Matching ignores case, except that an all-lowercase word is treated as another kind of id.
    """
    if reason.islower():
        return None
    rules = [*dict.fromkeys((*catalogue.find_rules_by_name(reason), *_find_generic_rules(reason)))]
    if not rules:
        return None
    first, *others = rules
    parts = [
        "\n".join(filter(None, (_describe_relation(reason, rule), *_format_rule(rule)))) for rule in rules
    ]
    return CommandResult(
        "\n\n".join(parts), {**_serialize_rule(first), "other_rules": [*map(_serialize_rule, others)]}
    )


def format_reason_hint(reason: str) -> str:
    """Return a hint for an unknown reason that may come from a product's own status, or else ""."""
    if not may_be_controller_reason(reason):
        return ""
    rules = in_a_list([*(rule.reason for rule in RULES_WITH_CONTROLLER_REASONS), "AlertFiring"])
    return (
        "\nIf this name comes from an object's status or from an alert, run `clusterspec explain` with one "
        f"of these general rules instead: {rules}."
    )


def _find_generic_rules(reason: str) -> tuple[Rule, ...]:
    """Return the generic rules that can pass a reason through, unless a specific rule has that reason."""
    return () if catalogue.find_rule(reason) else find_quoting_rules(reason)


def _describe_relation(reason: str, rule: Rule) -> str:
    if reason.lower() == rule.reason.lower():
        return ""
    if reason.lower() in map(str.lower, rule.former_reasons):
        return f"Earlier releases printed {reason} for this rule:"
    return f"{reason} comes from Kubernetes or an operator; clusterspec reports it under this rule:"


def _format_rule(rule: Rule) -> list[str]:
    return [
        f"{rule.reason}: {rule.summary}",
        *Style.for_stream(sys.stdout).fields(reference.describe_rule(rule)),
    ]


def _serialize_rule(rule: Rule) -> dict[str, object]:
    return {
        "reason": rule.reason,
        "summary": rule.summary,
        "level": rule.level,
        "scenario": reference.get_rule_scenario(rule) or None,
        "remediation": rule.remediation,
        "grace_seconds": rule.grace,
        "needs": rule.needs,
        "failing": rule.failing,
        "harmless": rule.harmless,
        "own_reasons": rule.own_reasons,
        "former_reasons": rule.former_reasons,
    }
