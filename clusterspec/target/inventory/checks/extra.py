"""Checks of the free-form `[extra]` table. Its values appear in reports, so secrets are rejected."""

import re
from collections.abc import Iterator, Mapping
from typing import Any

from clusterspec.core.jsonobjects import walk_strings
from clusterspec.target.inventory.errors import looks_secret
from clusterspec.target.inventory.mistake import Check, Mistake

_REFERENCE_SUFFIX = re.compile(r"(name|namespace|path|url|file|endpoint|credential|auth)s?$", re.IGNORECASE)
"""Matches keys that only refer to a secret, such as `secret_name`."""
_PASSWORD_IN_URL = re.compile(r"://[^/@\s:]*:[^/@\s]+@")


def _check_no_secrets(extra: Mapping[str, Any]) -> Iterator[Mistake]:
    for path, value in walk_strings(dict(extra), ("extra",)):
        key = ".".join(step for step in path if isinstance(step, str))
        name = key.rpartition(".")[2]
        if (looks_secret(name) and not _REFERENCE_SUFFIX.search(name)) or _PASSWORD_IN_URL.search(value):
            allowed = "no secret: define it in [credentials] and refer to it with a key that ends in _name"
            yield Mistake(key, "a literal secret (not shown)", allowed)


CHECKS = (Check(_check_no_secrets, ("extra",)),)
