"""Adapters for functions and classes that took a reason string and now take a `Rule`."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Mapping
from typing import Any

from clusterspec.findings import catalogue
from clusterspec.findings.rule import Rule

reason = property(lambda self: self.rule.reason)


def by_reason(function: Callable[..., Any]) -> Callable[..., Any]:
    """Let the parameter ``rule`` accept a reason string, including a custom one."""

    @functools.wraps(function)
    def call(*given: Any, **named: Any) -> Any:
        place = _place(function)
        if place < len(given):
            given = (*given[:place], _rule(given[place]), *given[place + 1 :])
        named.update({key: _rule(named[key]) for key in ("rule", "reason") if key in named})
        return function(*given, **named)

    return call


@functools.cache
def _place(function: Callable[..., Any]) -> int:
    return list(inspect.signature(function).parameters).index("rule")


def _rule(given: Rule | str) -> Rule:
    if isinstance(given, Rule):
        return given
    declared_rule = catalogue.rule_of(given)
    return declared_rule if declared_rule and declared_rule.reason == given else Rule(given, "", "")


def rules_about_objects() -> Mapping[str, Rule]:
    """Return the snapshot rules by reason. Formerly ``health.catalogue.all_rules``."""
    return catalogue.load_snapshot_rules()


def topics_about_objects() -> Mapping[str, tuple[Rule, ...]]:
    """Return the snapshot rules by topic. Formerly ``health.catalogue.by_topic``."""
    return catalogue.by_topic(catalogue.SNAPSHOT_PACKAGES)


def reasons_about_objects() -> list[str]:
    """Return the reasons of all snapshot rules. Formerly ``cli.rules.reasons``."""
    return [
        name for rule in catalogue.load_snapshot_rules().values() for name in (rule.reason, *rule.own_reasons)
    ]
