"""Recognise secrets in text by their format."""

import re

from clusterspec.core.redaction.names import CREDENTIAL_PATTERN

NON_SECRET_VALUE = re.compile(
    r"|(/[\w.@-]+)+/?|true|false|yes|no|on|off|none|basic|bearer|ldap|login|oidc|plain|\d{1,7}[a-z]*"
    r"|.*\$[({]?\w.*|https?://[^@]*",
    re.IGNORECASE | re.DOTALL,
)
"""Matches values that are not secrets, even in a setting that is named like one.

These are the empty string, paths, booleans, authentication method names, numbers, references to other variables,
and URLs without credentials.
"""
SECRET_IN_URL = re.compile(r"//[^\s:/@]*:([^\s/@]+)@|//([^\s:/@]{16,})@|^[^\s:/@]+:([^\s/@]+)@[\w.-]*[(:/]")
"""The password or token in "postgres://user:PASSWORD@host", "user:PASSWORD@tcp(host)" or "https://TOKEN@host"."""
_IN_TEXT = re.compile(
    CREDENTIAL_PATTERN + r"(?:\\?[\"']\s*:\s*\\?[\"']|=[\"']?)([^\s\"'&;,}\\]+)",
    re.IGNORECASE,
)
"""The secret in "?password=VALUE", "Password=VALUE;" or '{"password": "VALUE"}'."""
_TOKENS = re.compile(
    r"-----BEGIN [A-Z ]*PRIVATE KEY|\b(?:gh[pousr]_|github_pat_|glpat-|hv[sbr]\.|xox[abp]-)[\w-]{16}"
)


def holds_secret(value: str) -> bool:
    """Return whether a text contains a secret in a recognisable format, such as the password in a URL."""
    candidates = (
        candidate for pattern in (SECRET_IN_URL, _IN_TEXT) for candidate in find_captures(pattern, value)
    )
    return bool(_TOKENS.search(value)) or any(
        not NON_SECRET_VALUE.fullmatch(candidate) for candidate in candidates
    )


def find_captures(pattern: re.Pattern[str], value: str) -> list[str]:
    """Return the first nonempty group of each match of a pattern."""
    return [next(filter(None, match.groups())) for match in pattern.finditer(value)]
