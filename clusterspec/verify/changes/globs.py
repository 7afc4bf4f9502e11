"""Glob matching compatible with Go's doublestar library."""

import re
from functools import lru_cache

_GLOB_TOKEN = re.compile(r"\*\*/|/\*\*$|\*\*|\[[^\]]+\]|\{[^{}]*\}|\\?.", re.DOTALL)
_WILDCARD_REGEXES = {"**/": "(?:.*/)?", "/**": "(?:/.*)?", "**": ".*", "*": "[^/]*", "?": "[^/]"}


def has_wildcard(pattern: str) -> bool:
    """Whether a pattern can match more than one path."""
    return any(mark in pattern for mark in "*?[{")


def matches(pattern: str, path: str) -> bool:
    """Whether a pattern matches a whole path."""
    return bool(re.fullmatch(_translate_glob(pattern), path, re.DOTALL))


def matches_path_or_parent(pattern: str, path: str) -> bool:
    """Whether a pattern matches a path, or a folder above it."""
    return pattern in {".", path} or path.startswith(f"{pattern}/") or matches(f"{pattern}/**", path)


@lru_cache(maxsize=1024)
def _translate_glob(pattern: str) -> str:
    return "".join(map(_translate_token, _GLOB_TOKEN.findall(pattern)))


def _translate_token(token: str) -> str:
    if token in _WILDCARD_REGEXES:
        return _WILDCARD_REGEXES[token]
    if len(token) > 1 and token[0] == "{":
        return f"(?:{'|'.join(map(_translate_glob, token[1:-1].split(',')))})"
    if len(token) > 1 and token[0] == "[":
        members = token[1:-1].lstrip("!^")
        ranges = re.findall(r"(.)(?:-(.))?", members, re.DOTALL)
        character_class = "".join(f"{re.escape(low)}-{re.escape(max(low, high))}" for low, high in ranges)
        return f"[{'' if members == token[1:-1] else '^/'}{character_class}]"
    return re.escape(token[-1])
