"""The rules about objects, for ``check --rules`` and ``explain REASON``."""

from __future__ import annotations

import textwrap

from clusterspec.cli.answer import Answer
from clusterspec.diagnosis import website_rules
from clusterspec.findings import catalogue as findings_catalogue
from clusterspec.findings.rule import Rule
from clusterspec.health import catalogue, reference
from clusterspec.health.settings.expectations import Expectations

_WIDTH = 110
_LABEL_WIDTH = 15


def reasons() -> list[str]:
    """Return every reason that a rule is known to give."""
    return [reason for rule in catalogue.all_rules().values() for reason in (rule.reason, *rule.own_reasons)]


def listed(expectations: Expectations) -> Answer:
    """Return a line for each rule, under its topic."""
    lines: list[str] = []
    width = max(map(len, catalogue.all_rules()))
    for topic, rules in catalogue.by_topic().items():
        lines += ("", topic)
        for rule in rules:
            level = "off" if expectations.is_disabled(rule.reason) else reference.level_of(rule)
            lines.append(f"  {rule.reason:<{width}}  {level:<9}  {rule.summary}")
    lines += ("", "Websites, with --network")
    lines += (f"  {rule.reason:<{width}}  {rule.level:<9}  {rule.summary}" for rule in website_rules.ALL)
    lines += ("", "`clusterspec explain REASON` has examples and what to do.")
    data = [
        {**_document(rule), "disabled": expectations.is_disabled(rule.reason)}
        for rule in catalogue.all_rules().values()
    ]
    return Answer("\n".join(lines[1:]), {"rules": data})


def explanation(reason: str) -> Answer | None:
    """Return all that is declared of the rule with a reason, in any case; None if there is none."""
    spelt = next(
        (known for known in reasons() if known.lower() == reason.lower() and not reason.islower()), reason
    )
    rule = findings_catalogue.rule_of(spelt)
    if rule is None and not reason.islower():
        from clusterspec.diagnosis.request_rules import BY_REASON

        rule = BY_REASON.get(reason)
    if rule is None:
        return None
    lines = [f"{rule.reason}: {rule.summary}"]
    for label, words in reference.facts(rule).items():
        start = f"{label}:".ljust(_LABEL_WIDTH)
        lines.append(textwrap.fill(words, _WIDTH, initial_indent=start, subsequent_indent=" " * len(start)))
    return Answer("\n".join(lines), _document(rule))


def _document(rule: Rule) -> dict[str, object]:
    return {
        "reason": rule.reason,
        "summary": rule.summary,
        "level": rule.level,
        "scenario": reference.scenario_of(rule) or None,
        "remediation": rule.remediation,
        "grace_seconds": rule.grace,
        "needs": rule.needs,
        "failing": rule.failing,
        "harmless": rule.harmless,
        "own_reasons": rule.own_reasons,
    }
