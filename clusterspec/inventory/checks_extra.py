"""Checks of the free-form `[extra]` table. Its values appear in reports, so secrets are rejected."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any, cast

from clusterspec.inventory.errors import looks_secret
from clusterspec.inventory.mistake import Check, Mistake

_REFERENCE_SUFFIX = re.compile(r"(name|namespace|path|url|file|endpoint|credential)s?$", re.IGNORECASE)
"""Matches keys that only refer to a secret, such as `secret_name`."""
_PASSWORD_IN_URL = re.compile(r"://[^/@\s:]*:[^/@\s]+@")


def _check_no_secrets(extra: Mapping[str, Any]) -> Iterator[Mistake]:
    for key, value in _walk_strings("extra", dict(extra)):
        name = key.rpartition(".")[2]
        if (looks_secret(name) and not _REFERENCE_SUFFIX.search(name)) or _PASSWORD_IN_URL.search(value):
            allowed = "no secret: define it in [credentials] and refer to it with a key that ends in _name"
            yield Mistake(key, "a literal secret (not shown)", allowed)


def _walk_strings(key: str, value: object) -> Iterator[tuple[str, str]]:
    if isinstance(value, dict):
        for name, child in cast("dict[str, object]", value).items():
            yield from _walk_strings(f"{key}.{name}", child)
    elif isinstance(value, list):
        for child in cast("list[object]", value):
            yield from _walk_strings(key, child)
    elif isinstance(value, str):
        yield key, value


CHECKS = (Check(_check_no_secrets, ("extra",)),)
