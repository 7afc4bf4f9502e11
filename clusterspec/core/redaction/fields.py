"""Finds the passwords inside a credential that is a file of settings, since a server may repeat one alone."""

import json
import re
from collections.abc import Iterator
from contextlib import suppress

from clusterspec.core.redaction import names
from clusterspec.core.redaction.secret_forms import MIN_STRONG_LENGTH

_JSON_MEMBER = re.compile(r'"([\w.-]++)"\s*+:\s*+("(?:[^"\\]|\\.)*")')
_SETTING = re.compile(r"(?m)^[ \t]*+(?:export )?([\w.-]++)[ \t]*+[=:][ \t]*+(.+)")
_QUOTED = re.compile(r"""("(?:[^"\\]|\\.)*"|'(?:[^']|'')*')\s*+(?:#.*)?""")
_REFERENCE = re.compile(r"\$\{.*\}|\$[A-Z_]+|\{\{.*\}\}|(?:/[a-z][a-z\d_.-]*){2,}")
"""A variable, a template or a path."""
_WORDS = re.compile(r"[a-z_-]+")
_MIN_PASSPHRASE_LENGTH = 16


def list_secret_values(content: str) -> Iterator[str]:
    """Yield the values of secret keys in JSON, and in lines such as `password=…` or `token: …`."""
    for key, raw_value in (*_JSON_MEMBER.findall(content), *_SETTING.findall(content)):
        if names.is_credential(key):
            value = _unquote(raw_value.strip())
            if len(value) >= MIN_STRONG_LENGTH and not _is_ordinary(key, value):
                yield value


def _unquote(raw_value: str) -> str:
    if not (match := _QUOTED.fullmatch(raw_value)):
        return raw_value
    if raw_value.startswith("'"):
        return match[1][1:-1].replace("''", "'")
    with suppress(ValueError):
        return json.loads(match[1])
    return match[1][1:-1]


def _is_ordinary(key: str, value: str) -> bool:
    """Return whether a value would hide other text, as `postgres` or the name of a Secret would."""
    if _WORDS.fullmatch(value):
        return len(value) < _MIN_PASSPHRASE_LENGTH or key.lower().endswith("secret")
    return _REFERENCE.fullmatch(value) is not None
