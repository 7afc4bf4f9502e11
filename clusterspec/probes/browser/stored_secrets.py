"""Distinguish secrets from ordinary settings in a browser's cookies and web storage.

A setting that is mistaken for a secret would be redacted everywhere, and would suppress screenshots that show it.
"""

import re

lazy from playwright.sync_api import Cookie

from clusterspec.core.redaction import names

_LONG_COOKIE_LENGTH = 24
_OPAQUE_VALUE = re.compile(r"(?=.*[\dA-Z])[\w.+/=%:|~-]{16,}")
_RETURN_ADDRESS = re.compile(r"(?:/|%2F)[a-z0-9._~-]*(?:$|[/?]|%2F|%3F)|https?(?::|%3A)")
_EMBEDDED_TOKEN = re.compile(
    r'"\w*[tT]oken": ?"([^"]{8,})"|^((?:syt|mat)_\w{20,})|(eyJ[\w-]+\.[\w-]+\.[\w-]+)'
)
"""A token in a JSON field, a Matrix token, or a JWT."""


def is_secret_cookie(cookie: Cookie) -> bool:
    """Return whether a cookie may identify a session."""
    value = cookie.get("value", "")
    if _RETURN_ADDRESS.match(value):
        return False
    if cookie.get("httpOnly"):
        return len(value) >= _LONG_COOKIE_LENGTH or bool(_OPAQUE_VALUE.fullmatch(value))
    return bool(find_tokens(cookie.get("name", ""), value))


def find_tokens(name: str, value: str) -> list[str]:
    """Return the tokens in an entry of localStorage or sessionStorage."""
    unquoted = value.strip('"')
    if (
        names.may_be_secret(name)
        and _OPAQUE_VALUE.fullmatch(unquoted)
        and not _RETURN_ADDRESS.match(unquoted)
    ):
        return [unquoted]
    return ["".join(groups) for groups in _EMBEDDED_TOKEN.findall(value)]
