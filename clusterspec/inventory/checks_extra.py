"""Checks of the free-form `[extra]` table. Its values appear in reports, so secrets are rejected."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any, cast

from clusterspec.inventory.errors import looks_secret
from clusterspec.inventory.mistake import Check, Mistake

_NAMES_ONE = re.compile(r"(name|namespace|path|url|file|endpoint|credential)s?$", re.IGNORECASE)
"""Matches keys that only refer to a secret, such as `secret_name`."""
_PASSWORD_IN_URL = re.compile(r"://[^/@\s:]*:[^/@\s]+@")


def _no_secret(extra: Mapping[str, Any]) -> Iterator[Mistake]:
    for key, value in _texts("extra", dict(extra)):
        name = key.rpartition(".")[2]
        if (looks_secret(name) and not _NAMES_ONE.search(name)) or _PASSWORD_IN_URL.search(value):
            allowed = "no secret: define it in [credentials] and refer to it with a key that ends in _name"
            yield Mistake(key, "a literal secret (not shown)", allowed)


def _texts(key: str, value: object) -> Iterator[tuple[str, str]]:
    if isinstance(value, dict):
        for name, each in cast("dict[str, object]", value).items():
            yield from _texts(f"{key}.{name}", each)
    elif isinstance(value, list):
        for each in cast("list[object]", value):
            yield from _texts(key, each)
    elif isinstance(value, str):
        yield key, value


CHECKS = (Check(_no_secret, ("extra",)),)
