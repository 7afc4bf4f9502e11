"""The decisions in words: the title and the reason of each rule's scenario."""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import cache

from clusterspec import paths

FEATURES = paths.FEATURES / "decisions/repository"
_DECISION = re.compile(r"Scenario: (.+)\n +(.+)\n +Then the repository has no violation of (\S+)")
_NOT_COVERED = re.compile(r"Not covered: (.+)")


@cache
def _texts() -> tuple[str, ...]:
    return tuple(file.read_text(encoding="utf-8") for file in sorted(FEATURES.glob("*.feature")))


@cache
def decisions() -> Mapping[str, tuple[str, str]]:
    """The decision and its rationale, by the rule that checks it: title and description of its scenario."""
    return {rule: (title, why) for text in _texts() for title, why, rule in _DECISION.findall(text)}


def not_covered(rule: str) -> str:
    """What the feature of a rule leaves out."""
    text = next(each for each in _texts() if f"no violation of {rule}\n" in each)
    return found[1] if (found := _NOT_COVERED.search(text)) else ""
