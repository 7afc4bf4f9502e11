"""Extract the selectors of a PromQL expression, and disable its thresholds."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

_STRING_LITERAL = r""""(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`"""
_MATCHERS = rf"""\{{(?:{_STRING_LITERAL}|[^}}"'`])*\}}"""
_TOKEN = re.compile(
    rf"""(?P<other>{_STRING_LITERAL}|\#[^\n]*|\[[^\]]*\]|\d[\w.]*|{_MATCHERS}
        |(?i:by|without|on|ignoring|group_left|group_right)\s*\([^)]*\))
    |(?P<comparison>==|!=|>=|<=|>|<)(?P<bool>\s*bool\b)?
    |(?P<name>[A-Za-z_:][\w:]*)(?:(?P<call>(?=\s*(?:\(|(?:by|without)\b)))|\s*(?P<matchers>{_MATCHERS}))?""",
    re.VERBOSE,
)
_KEYWORDS = frozenset({"and", "or", "unless", "offset", "atan2", "group_left", "group_right", "inf", "nan"})
_JOB = re.compile(r'[{,]\s*job\s*=\s*"([^"\\]+)"')


@dataclass(frozen=True, slots=True)
class Selector:
    """A PromQL selector with a metric name. `job` is the value of its `job="…"` matcher, or "" if it has none."""

    metric: str
    job: str = ""


def extract_selectors(expression: str) -> Iterator[Selector]:
    """Yield the selectors that begin with the name of a metric."""
    for token in _TOKEN.finditer(expression):
        if token["name"] and token["call"] is None and token["name"].lower() not in _KEYWORDS:
            job = _JOB.search(token["matchers"] or "")
            yield Selector(token["name"], job[1] if job else "")


def without_thresholds(expression: str) -> str:
    """Return the expression with comparisons that keep every series, including healthy ones."""
    return _TOKEN.sub(
        lambda token: f"{token[0]} bool " if token["comparison"] and not token["bool"] else token[0],
        expression,
    )
