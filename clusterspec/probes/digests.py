"""Digests of secrets, which can be compared and printed."""

import hashlib

_LENGTH = 12


def short_sha256(value: str | bytes) -> str:
    """Return the first 12 hexadecimal digits of the value's SHA-256."""
    data = value.encode() if isinstance(value, str) else value
    return hashlib.sha256(data).hexdigest()[:_LENGTH]
