"""Adapters for functions and classes that took a reason string and now take a `Rule`.

``former.toml`` installs these adapters for older callers.
"""

import functools
import inspect
from collections.abc import Callable, Mapping
from typing import Any

from clusterspec.findings import catalogue
from clusterspec.findings.rule import Rule

# The `reason` attribute of classes that now store a `rule` instead.
reason = property(lambda self: self.rule.reason)


def by_reason(function: Callable[..., Any]) -> Callable[..., Any]:
    """Let the parameter ``rule`` accept a reason string, including a custom one."""

    @functools.wraps(function)
    def call(*given: Any, **named: Any) -> Any:
        rule_index = _place(function)
        if rule_index < len(given):
            given = (*given[:rule_index], _rule(given[rule_index]), *given[rule_index + 1 :])
        named.update({key: _rule(named[key]) for key in ("rule", "reason") if key in named})
        return function(*given, **named)

    return call


@functools.cache
def _place(function: Callable[..., Any]) -> int:
    """Return the position of the function's ``rule`` parameter."""
    return list(inspect.signature(function).parameters).index("rule")


def _rule(given: Rule | str) -> Rule:
    """Convert a reason string to the catalogue's rule of that exact name, or else to a new, empty rule."""
    if isinstance(given, Rule):
        return given
    declared_rule = catalogue.find_rule(given)
    return declared_rule if declared_rule and declared_rule.reason == given else Rule(given, "", "")


def rules_about_objects() -> Mapping[str, Rule]:
    """Return the snapshot rules by reason. Formerly ``health.catalogue.all_rules``."""
    return catalogue.load_snapshot_rules()


def topics_about_objects() -> Mapping[str, tuple[Rule, ...]]:
    """Return the snapshot rules by topic. Formerly ``health.catalogue.by_topic``."""
    return catalogue.group_rules_by_topic(catalogue.SNAPSHOT_PACKAGES)


def reasons_about_objects() -> list[str]:
    """Return the reasons of all snapshot rules. Formerly ``cli.rules.reasons``."""
    return [
        name for rule in catalogue.load_snapshot_rules().values() for name in (rule.reason, *rule.own_reasons)
    ]
