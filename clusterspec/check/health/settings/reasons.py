"""Validate the finding reasons that users write in settings such as `--disable`.

A reason is usually the name of a rule. Some rules instead "quote" a controller: they copy the reason, such as
BuildFailed, from an object's status or Event. Quoted reasons cannot be listed in advance.
"""

import re
from difflib import get_close_matches

from clusterspec.check.health.operators.events import EVENT_REPEATS
from clusterspec.check.health.operators.status_conditions import CONDITION_FAILED
from clusterspec.check.health.operators.status_fields import STATUS_FAILED, can_be_reason
from clusterspec.core.findings import catalogue, slugs
from clusterspec.core.findings.rule import Rule

RULES_WITH_CONTROLLER_REASONS = (STATUS_FAILED, CONDITION_FAILED, EVENT_REPEATS)
"""The rules whose findings take their reason from a controller's status or Event."""
TYPO_SIMILARITY = 0.9
"""A word at least this similar to a known reason is treated as a typo of it."""
_CAMEL_CASE = re.compile(r"[A-Z][A-Za-z0-9]{1,100}")


def may_be_controller_reason(word: str) -> bool:
    """Whether a word is CamelCase like a controller's reason, and is not a typo of a rule name."""
    return bool(_CAMEL_CASE.fullmatch(word)) and not get_close_matches(
        word, catalogue.list_reasons(), 1, TYPO_SIMILARITY
    )


def find_quoting_rules(word: str) -> tuple[Rule, ...]:
    """Return the rules that can report a controller's failure reason; empty if the word is not one."""
    return RULES_WITH_CONTROLLER_REASONS if can_be_reason(word) and may_be_controller_reason(word) else ()


def is_known(reason: str) -> bool:
    """Whether a finding can have this reason, in this or an earlier clusterspec release."""
    return (
        reason in catalogue.list_reasons()
        or reason in slugs.RULE_NAMES
        or reason in catalogue.list_repository_checks()
        or any(reason in rule.names for rule in catalogue.find_rules_by_name(reason))
        or bool(find_quoting_rules(reason))
    )
