"""Recognise values that refer to a secret instead of containing one.

The check for plaintext secrets uses these heuristics to avoid false positives.
"""

import re
from collections.abc import Mapping
from typing import Any

from clusterspec.bootstrap.repository.analysis import applied_objects
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import get

_LOOKUP = re.compile(
    r"(?:os\.environ|process\.env|env|file|secret|vault|ssm|sm|bao|bws|ENV|FILE)[:/.\[({][\w/.#:@'\"-]+[\])}]?"
    r"|[^\w\s]{1,2}(?:__\w+\{[^}]+|[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+)[^\w\s]{1,2}s?"
    r"|[a-z_.]+[:/][A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+"
    r"|[a-z]+:[a-z0-9.-]+/[a-z0-9.-]+(?:#[\w.-]+)?"
    r"|arn:aws:\S+|projects/[^/]+/secrets/\S+"
)
"""Matches, in this order: ``vault:path``, ``%DB_PASS%``, ``config:DB_PASS``, ``op:team/db``, AWS and GCP secret ids."""
_SEALED = re.compile(r"A[gQ][A-Za-z0-9+/]{300,}={0,2}")
"""Matches SealedSecret ciphertext, whose first bytes encode the length of its RSA block."""
_SECRET_NAME_FIELD = re.compile(r"existing\w*secret\w*|\w*secret_?(?:name|ref)|secret", re.IGNORECASE)
_VALID_SECRET_KEY = re.compile(r"[\w.-]{1,63}")
_RANDOM_LOOKING = re.compile(r"(?=.*\d.*\d)[A-Za-z0-9+/=]{16,}|.*[A-Za-z0-9+/]{32}")


def is_reference(value: str) -> bool:
    """Whether a value is a secret lookup or a ciphertext."""
    return bool(_LOOKUP.fullmatch(value) or _SEALED.fullmatch(value))


def is_map_of_keys(values: Any, path: tuple[str | int, ...]) -> bool:
    """Whether a Helm value is in a mapping of key names, such as ``secretKeys`` next to ``existingSecret``."""
    siblings = get(values, *path[:-2], default={})
    is_key_mapping = len(path) > 1 and re.search(r"keys?$|mapping$", str(path[-2]), re.IGNORECASE) is not None
    return is_key_mapping and any(
        _SECRET_NAME_FIELD.fullmatch(key) and isinstance(siblings[key], str) for key in siblings
    )


def is_key_in_git(repo: Repository, value: str) -> bool:
    """Whether a value is the name of a key in one of the repository's Secrets.

    A plain lower-case word, such as "password", does not count, because it could also be a weak password.
    """
    keys = repo.once(
        "keys of Secrets",
        lambda: {
            key
            for _, keys in filter(None, map(applied_objects.get_created_secret, repo.written))
            for key in keys or ()
        },
    )
    return value in keys and not (value.isalpha() and value.islower())


def may_be_name(key: str, value: str) -> bool:
    """Whether a Helm value could be the name of a Secret or key. Charts call both "secret", "token" or "key".

    Passwords, environment variables and random-looking values are never names.
    """
    is_generated = sum(map(str.isdigit, value)) > 1 or _RANDOM_LOOKING.match(value) is not None
    return not (is_generated or key.isupper() or "pass" in key.lower())


def is_name(key: str, value: str, siblings: Mapping[str, Any]) -> bool:
    """Whether a setting holds a user name, a Secret name or a Secret key name, judging by its sibling fields."""
    # If both "authSecret" and "authSecretKey" are set, they name a Secret and one of its keys.
    if key.endswith("Secret") and siblings.get(f"{key}Key"):
        return True
    if (
        not key.lower().endswith("key")
        or _RANDOM_LOOKING.match(value)
        or not _VALID_SECRET_KEY.fullmatch(value)
    ):
        return False
    # An S3 access key is a user name.
    is_user = re.search(r"(?<!secret)(?<!secret_)access[_-]?key$", key, re.IGNORECASE) is not None
    if is_user or (key.endswith("SecretKey") and siblings.get(key.removesuffix("Key"))):
        return True
    # Next to a Secret name field, the value is a key name, even if the Secret name is empty.
    if f"{key.removesuffix('Key')}Name" in siblings:
        return True
    return any(_SECRET_NAME_FIELD.fullmatch(other) and siblings[other] for other in siblings if other != key)
