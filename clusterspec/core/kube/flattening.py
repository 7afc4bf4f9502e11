"""Flattens fields into paths and values that can be compared, and hides the values that may be secret.

Names and counts in known API fields are kept, as are keywords such as `debug`.
"""

import json
import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from functools import lru_cache
from typing import Any, cast

from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.redaction.names import may_be_secret

HIDDEN_PREFIX = "#"
PRESENCE_MARKER = "+"
_FREE_FORM = frozenset(
    {
        "annotations",
        "args",
        "binaryData",
        "command",
        "config",
        "data",
        "env",
        "httpHeaders",
        "options",
        "parameters",
    }
    | {"patches", "plugin", "substitute", "values", "valuesObject", "volumeAttributes"}
)
"""Fields with arbitrary user-defined content."""
_NAMING_FIELD = re.compile(
    r"(?:name|namespace|kind|path|host|hostnames?|hosts|chart|branch|semver|controller|provisioner|protocol|type|cpu"
    r"|memory|storage|schedule|interval|timeout|operator|effect|addresses|cidr|\w+(?:Name|Policy|Class|Path|Type|Mode))"
)
_NAMING_VALUE = re.compile(r"[\w./*:, -]{1,120}", re.ASCII)
_VERSION_FIELD = re.compile(r"tag|\w*[vV]ersion")
_VERSION = re.compile(r"v?\d+(?:\.[\dx]+){1,3}(?:[-+][\w.+-]{1,30})?", re.ASCII)
_IMAGE = re.compile(r"[a-z0-9][\w./:-]{0,200}(?:@sha256:[0-9a-f]{64})?", re.ASCII)
_KEYWORD_VALUE = re.compile(
    r"(?i)true|false|yes|no|on|off|(?:en|dis)abled|none|always|never|trace|debug|info|warn(?:ing)?|error|fatal"
)
_COUNT = re.compile(r"\d{1,5}(?:m|[KMGT]i?|ms|s|h)?")
_ENUM_OR_QUANTITY_FIELD = re.compile(
    r"(?i).*(?:policy|mode|level|format|strategy|interval|timeout|replicas|(?<!ac)count|memory|cpu)\]?"
)
_ENUM_OR_QUANTITY = re.compile(rf"[a-zA-Z]{{1,12}}(?:-[a-z]{{1,12}})?|{_COUNT.pattern}")
# Matches options such as --policy=sync and Go-style -remoteWrite.url=…, but not -pWORD, which passes a password to a
# database client.
_OPTION = re.compile(r"((?:--|-(?!p\w*(?:=|$))(?=[\w.]{3,}=))[a-z][a-zA-Z.-]{0,60})(?:=(.*))?", re.DOTALL)
_IDENTIFIER_WORD = re.compile(r"[A-Z]?[a-z]{1,20}\d{0,4}|[A-Z]{1,20}\d{0,4}(?![a-z])|\d{1,5}")
_NAME = re.compile(r"[\w./-]{1,100}", re.ASCII)
_LETTERS_PER_WORD = 3
"""The minimum average word length of an identifier. Random text, such as a token, splits into shorter words."""


@lru_cache(maxsize=16384)
def is_name(word: str) -> bool:
    """Whether a map key looks like an identifier rather than a token or an email address."""
    if not _NAME.fullmatch(word):
        return False
    parts = (part for part in re.split(r"[._/-]", word) if len(part) > 2 * _LETTERS_PER_WORD)
    return all(len(part) >= _LETTERS_PER_WORD * len(_IDENTIFIER_WORD.findall(part)) for part in parts)


def _is_sensitive_name(name: str) -> bool:
    # A map of users has logins as its keys, and `--user` may be followed by "name:password".
    return may_be_secret(name) or name.lower().endswith(("user", "users"))


class Flattener:
    """Yields (path, value) pairs. `names` holds the keys leading to a value; list keys are in brackets.

    `digest` receives the path and the text of each hidden value. Anything nested deeper than `depth` is hidden.
    """

    def __init__(self, digest: Callable[[str, str], str], depth: int) -> None:
        self._digest, self._depth = digest, depth

    def mapping(self, names: tuple[str, ...], mapping: JsonObject) -> Iterator[tuple[str, str]]:
        """Yield the path and value of each field of a mapping."""
        entries_with_unsafe_keys = {
            str(name): value for name, value in mapping.items() if not is_name(str(name))
        }
        for name, value in mapping.items():
            if str(name) not in entries_with_unsafe_keys:
                yield from self._flatten_value((*names, str(name)), value)
        if entries_with_unsafe_keys:
            yield self._hash_value((*names, "(other keys)"), entries_with_unsafe_keys)

    def _flatten_value(self, names: tuple[str, ...], value: object) -> Iterator[tuple[str, str]]:
        if value is None or value == [] or (names[0] == "metadata" and value == {}):
            return
        if not isinstance(value, dict | list):
            yield self._flatten_scalar(names, value)
        elif not value:
            yield _join_path(names), PRESENCE_MARKER
        elif len(names) >= self._depth or self._may_have_secret_keys(names):
            yield self._hash_value(names, cast("object", value))
        elif isinstance(value, dict):
            yield from self.mapping(names, cast("JsonObject", value))
        elif names[-1] in {"args", "command"}:
            yield from self._flatten_arguments(names, [str(word) for word in cast("list[Any]", value)])
        else:
            yield from self._flatten_list(names, cast("list[Any]", value))

    @staticmethod
    def _may_have_secret_keys(names: tuple[str, ...]) -> bool:
        is_free_form = not _FREE_FORM.isdisjoint(names[:-1]) and not names[-1].endswith(("]", "Ref"))
        holds_secrets = names[-1] in {"encryptedData", "stringData", "sops"}
        return holds_secrets or (is_free_form and _is_sensitive_name(names[-1]))

    def _flatten_list(self, names: tuple[str, ...], entries: list[Any]) -> Iterator[tuple[str, str]]:
        """Flatten a list. Entries are keyed by name if possible, so an insertion does not shift the rest."""
        entry_names = [str(mapping_or_empty(entry).get("name", "")) for entry in entries]
        if all(map(is_name, entry_names)) and len({*entry_names}) == len(entries):
            for name, entry in zip(entry_names, entries, strict=True):
                rest = {field: value for field, value in entry.items() if field != "name"}
                yield from self._flatten_value((*names, f"[{name}]"), rest)
        elif not any(isinstance(entry, dict | list) for entry in entries):
            yield self._flatten_scalar(names, ", ".join(map(str, entries)))
        elif names == ("rules",):  # RBAC rules are numerous and unnamed
            yield self._hash_value(names, entries)
        else:
            for number, entry in enumerate(entries):
                yield from self._flatten_value((*names, f"[{number}]"), entry)

    def _flatten_arguments(self, names: tuple[str, ...], words: Sequence[str]) -> Iterator[tuple[str, str]]:
        """Yield one field per long option, and one hashed field for all remaining arguments."""
        options: list[tuple[str, str | None]] = []
        others: list[str] = []
        for previous_word, word in zip(("", *words), words, strict=False):
            may_be_value = (
                previous_word.startswith("-")
                and "=" not in previous_word
                and _is_sensitive_name(previous_word)
            )
            if (option := _OPTION.fullmatch(word)) and is_name(option[1]) and not may_be_value:
                options.append((option[1], option[2]))
            else:
                others.append(f"{previous_word if previous_word.startswith('--') else ''} {word}")
        option_counts = Counter(name for name, _ in options)
        for name in option_counts:
            values = [value for other, value in options if other == name and value is not None]
            option_path = (*names, f"[{name}]")
            if values:
                yield self._flatten_scalar(option_path, ", ".join(values))
            else:
                yield _join_path(option_path), PRESENCE_MARKER
        if others:
            yield self._hash_value(names, others)

    def _flatten_scalar(self, names: tuple[str, ...], value: object) -> tuple[str, str]:
        value_text = json.dumps(value) if isinstance(value, bool) else str(value)
        if not value_text:
            return _join_path(names), '""'
        if _is_public(names, value, value_text):
            return _join_path(names), value_text
        return self._hash_value(names, value)

    def _hash_value(self, names: tuple[str, ...], value: object) -> tuple[str, str]:
        path = _join_path(names)
        serialized = value if isinstance(value, str) else json.dumps(value, sort_keys=True, default=str)
        return path, HIDDEN_PREFIX + self._digest(path, serialized)


def _join_path(names: tuple[str, ...]) -> str:
    return ".".join(names).replace(".[", "[")


def _is_public(names: tuple[str, ...], value: object, value_text: str) -> bool:
    """Return whether a value is safe to store in plain text."""
    field = names[-1]
    if isinstance(value, bool):
        return True
    if not _FREE_FORM.isdisjoint(names) or field == "value":
        return _is_harmless_setting(names[-2] if field == "value" and names[1:] else field, value_text)
    if field == "image":
        return _IMAGE.fullmatch(value_text) is not None
    if _NAMING_FIELD.fullmatch(field) or names[-2:-1] in {("labels",), ("matchLabels",), ("selector",)}:
        # The path of a webhook may be its secret.
        is_plain = field != "path" or all(is_name(part) for part in value_text.split("/") if part)
        return is_plain and _NAMING_VALUE.fullmatch(value_text) is not None and "//" not in value_text
    if isinstance(value, int):
        return not _is_sensitive_name(field) and _COUNT.fullmatch(value_text) is not None
    return _is_harmless_setting(field, value_text)


def _is_harmless_setting(name: str, value: str) -> bool:
    if _is_sensitive_name(name.rstrip("]")):
        return False
    is_version = _VERSION_FIELD.fullmatch(name) and _VERSION.fullmatch(value)
    return bool(
        _KEYWORD_VALUE.fullmatch(value)
        or is_version
        or (_ENUM_OR_QUANTITY_FIELD.fullmatch(name) and _ENUM_OR_QUANTITY.fullmatch(value))
    )
