"""Loads ``signatures.toml``: known log phrases that indicate a kind of failure or a harmless event."""

import re
import tomllib
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from clusterspec.check.health.logs import rules
from clusterspec.core.findings.rule import Rule

_RULES = {rule.reason: rule for rule in vars(rules).values() if isinstance(rule, Rule)}


@dataclass(frozen=True, slots=True)
class Signature:
    """A known log phrase: one entry of ``signatures.toml``.

    Attributes:
        means: the name of the rule that reports the phrase, or a category such as "inbound" or "routine".
        pattern: a case-insensitive regular expression.
        source: the programs that log the phrase.
        matches: an example line that the pattern must match.
        harmless: a similar line that the pattern must not match.
        visitors: whether a server may also log the phrase about one of its clients.
        incurable: whether retrying cannot fix the failure, so that one occurrence is significant.
        unresolved: whether the phrase reports a failed DNS lookup.

    """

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


def combine_patterns(signatures: Iterable[Signature]) -> re.Pattern[str]:
    """Return a pattern that matches any of the signatures."""
    return re.compile("(?i)" + "|".join(signature.pattern for signature in signatures))


def compile_pattern(what: Rule | str) -> re.Pattern[str]:
    """Return a pattern that matches all phrases of the rule or category `what`."""
    return combine_patterns(
        signature for signature in SIGNATURES if what in (signature.rule, signature.means)
    )


PERMANENT_ERROR_PATTERN = combine_patterns(signature for signature in SIGNATURES if signature.incurable)
UNRESOLVED_HOST_PATTERN = combine_patterns(signature for signature in SIGNATURES if signature.unresolved)


@cache
def _compile_failures() -> list[tuple[Signature, re.Pattern[str]]]:
    return [(signature, combine_patterns([signature])) for signature in SIGNATURES if signature.rule]


def match_failure(text: str) -> Signature | None:
    """Return the first failure signature that matches the text; None if none does."""
    return next((signature for signature, pattern in _compile_failures() if pattern.search(text)), None)
