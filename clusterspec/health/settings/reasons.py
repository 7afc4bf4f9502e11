"""The words by which an owner may name findings: the reasons of rules, and the products' words that rules quote."""

from __future__ import annotations

import re
from difflib import get_close_matches

from clusterspec.findings import catalogue, slugs
from clusterspec.findings.rule import Rule
from clusterspec.health.operators.events import EVENT_REPEATS
from clusterspec.health.operators.status_conditions import CONDITION_FAILED
from clusterspec.health.operators.status_fields import STATUS_FAILED, is_quoted

QUOTING = (STATUS_FAILED, CONDITION_FAILED, EVENT_REPEATS)
"""The rules whose findings have whatever word a controller has written."""
A_SLIP = 0.9
"""A word that is so similar to a reason is taken to be that reason, misspelt."""
_CAMEL_CASE = re.compile(r"[A-Z][A-Za-z0-9]{1,100}")


def may_be_quoted(word: str) -> bool:
    """Whether it has the form of a reason, and is no slip of a rule's."""
    return bool(_CAMEL_CASE.fullmatch(word)) and not get_close_matches(word, catalogue.reasons(), 1, A_SLIP)


def quoting(word: str) -> tuple[Rule, ...]:
    """Return the rules that may have quoted a word, if it is one by which controllers name a failure."""
    return QUOTING if is_quoted(word) and may_be_quoted(word) else ()


def is_known(reason: str) -> bool:
    """Whether findings have this reason, or had it in a release."""
    return (
        reason in catalogue.reasons()
        or reason in slugs.RULE_NAMES
        or reason in catalogue.list_repository_checks()
        or any(reason in rule.names for rule in catalogue.called(reason))
        or bool(quoting(reason))
    )
