"""Loads ``signatures.toml``: known log phrases that indicate a kind of failure or a harmless event."""

from __future__ import annotations

import re
import tomllib
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from clusterspec.findings.rule import Rule
from clusterspec.health.logs import rules

_RULES = {rule.reason: rule for rule in vars(rules).values() if isinstance(rule, Rule)}


@dataclass(frozen=True, slots=True)
class Signature:
    """One entry of ``signatures.toml``. The file's header explains the fields."""

    means: str
    pattern: str
    source: str
    matches: str
    harmless: str
    visitors: bool = False
    incurable: bool = False
    unresolved: bool = False

    @property
    def rule(self) -> Rule | None:
        """The rule that reports this phrase; None if the phrase is not a failure."""
        return _RULES.get(self.means)


SIGNATURES = tuple(
    Signature(**entry)
    for entry in tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))["signature"]
)


def any_of(signatures: Iterable[Signature]) -> re.Pattern[str]:
    """Return a pattern that matches any of the signatures."""
    return re.compile("(?i)" + "|".join(signature.pattern for signature in signatures))


def compile_pattern(what: Rule | str) -> re.Pattern[str]:
    """Return the pattern of all phrases with a meaning."""
    return any_of(signature for signature in SIGNATURES if what in (signature.rule, signature.means))


_FAILURES = [(signature, any_of([signature])) for signature in SIGNATURES if signature.rule]
INCURABLE = any_of(signature for signature in SIGNATURES if signature.incurable)
UNRESOLVED = any_of(signature for signature in SIGNATURES if signature.unresolved)


def failure_in(text: str) -> Signature | None:
    """Return the first phrase in a text that names a failure."""
    return next((signature for signature, pattern in _FAILURES if pattern.search(text)), None)
