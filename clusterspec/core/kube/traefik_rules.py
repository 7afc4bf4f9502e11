"""Parses hosts and paths from a Traefik rule such as Host(`wiki.example.org`) && PathPrefix(`/api`)."""

import re
from collections import deque
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Literal

_QUOTED = r'`[^`]*`|"[^"]*"'
_TOKEN = re.compile(rf"\w+\(\s*(?:(?:{_QUOTED})\s*,?\s*)*\)|&&|\|\||[!()]")
_PATH_MATCHERS: Mapping[str, Literal["prefix", "exact", "pattern"]] = {
    "PathPrefix": "prefix",
    "Path": "exact",
    "PathRegexp": "pattern",
}
_NEGATED = "!"
_MAX_ALTERNATIVES = 200
_Terms = tuple[tuple[str, str], ...]
"""The (matcher, argument) pairs that a request must all satisfy, such as ("PathPrefix", "/api")."""


@dataclass(frozen=True, slots=True)
class Alternative:
    """One of the alternatives, joined by ||, by which a request can match a rule.

    `how` is the match type of `path`. `conditional` means that another matcher, such as a header, must match too.
    """

    host: str
    path: str = "/"
    how: Literal["prefix", "exact", "pattern"] = "prefix"
    conditional: bool = False


def parse_alternatives(rule: str) -> Iterator[Alternative]:
    """Yield the alternatives of a rule that name a host. An invalid rule yields nothing."""
    try:
        branches = _parse_or(deque(_TOKEN.findall(rule)))
    except IndexError, RecursionError:
        return
    for terms in branches:
        hosts = {value for matcher, value in terms if matcher in {"Host", "HostHeader"}}
        paths = [(value, matcher) for matcher, value in terms if matcher in _PATH_MATCHERS]
        other_matchers = {matcher for matcher, _ in terms} - {"Host", "HostHeader", _NEGATED, *_PATH_MATCHERS}
        if len(hosts) == 1:
            path, matcher = max(paths, key=lambda entry: len(entry[0]), default=("/", "PathPrefix"))
            yield Alternative(hosts.pop(), path, _PATH_MATCHERS[matcher], conditional=bool(other_matchers))


def _parse_or(tokens: deque[str]) -> list[_Terms]:
    branches = _parse_and(tokens)
    while tokens and tokens[0] == "||":
        tokens.popleft()
        branches += _parse_and(tokens)
    return branches


def _parse_and(tokens: deque[str]) -> list[_Terms]:
    branches = _parse_operand(tokens)
    while tokens and tokens[0] == "&&":
        tokens.popleft()
        right = _parse_operand(tokens)
        branches = [(*first, *second) for first in branches for second in right][:_MAX_ALTERNATIVES]
    return branches


def _parse_operand(tokens: deque[str]) -> list[_Terms]:
    token = tokens.popleft()
    if token == _NEGATED:
        # A negated matcher contributes no host or path.
        _parse_operand(tokens)
        return [((_NEGATED, ""),)]
    if token == "(":  # noqa: S105 - a token of the grammar
        inner = _parse_or(tokens)
        tokens.popleft()
        return inner
    # Traefik 2 takes several arguments, of which one must match.
    matcher = token.partition("(")[0]
    return [((matcher, argument[1:-1]),) for argument in re.findall(_QUOTED, token)]
