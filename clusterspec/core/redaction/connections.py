"""Finds the password in a connection string by its shape, for values that are not known in advance."""

import re
from collections.abc import Iterator

_NOT_DIGEST = r"(?!sha\d+:)"
_USER = r"(?<![\w.%+/:@-])[\w.%+@-]{1,80}+"
_WITH_AT_SIGN = tuple(
    re.compile(pattern)
    for pattern in (
        # postgres://app:PASSWORD@db, redis://:PASSWORD@cache. People forget to encode "@", "/" and "#" in a password.
        rf":\\?/\\?/[^\s:/\[\"']{{0,80}}+:(?!\d+[/?#,;]|\d+[\"'])(?P<password>(?:(?!://)[^\s\"]){{1,200}})@{_NOT_DIGEST}",
        # A token in place of the user, as in a Sentry DSN: https://TOKEN@host
        r"https?://(?=[A-Za-z_]*+\d)(?P<password>\w{20,200}+)@",
        # Go's MySQL driver: app:PASSWORD@tcp(db:3306)/name, app:PASSWORD@/name
        rf"{_USER}:(?!//)(?P<password>\S{{1,200}}?)@(?:(?:tcp[46]?|unix|cloudsql[\w-]*)?\(|(?:tcp)?/(?!/))",
        # app:PASSWORD@db:5432/name. The port or path distinguishes it from an email address and an scp target.
        (
            rf"(?!(?i:mailto|sips?|ssh|from|to|user|host|remote|error|warn|info):){_USER}:(?!//)(?P<password>[^\s/\"']{{1,200}})"
            rf"@{_NOT_DIGEST}[a-zA-Z\d][\w.-]*+(?::\d{{2,5}}(?![\w.-])|/\w)"
        ),
        # jdbc:oracle:thin:app/PASSWORD@db:1521/name
        r"(?:oracle:(?:thin|oci8?):|sqlplus )[\w$#]{1,80}/(?P<password>\S{1,200})@",
    )
)
_SETTING = re.compile(
    r"(?i)(?P<name>password|passwd|pwd|(?:account|sharedaccess)key)(?:=| = ?)(?:"
    r"\{(?P<braced>(?:[^}\n]|\}\}){1,200}+)\}(?=;|[\s\"']|$)"  # ODBC
    r"|'(?<![\s'\"]')(?P<single>(?:[^'\\\n]|\\.|''){1,200}+)'(?!\w)"
    r"|\\?\"(?P<double>[^\"\\\n]{1,200}+)\\?\"(?!\w)"
    r"|(?P<listed>[^;\s\"'][^;=\n\"']{0,80}+)(?=;[A-Za-z][\w ]{0,40}=|;(?:[\"'\n]|$))"  # ADO.NET allows spaces
    r"|(?P<word>(?:(?!&\w+=|\\[n\"'])[^\s;\"']){1,200}+))"
)
"""A keyword of libpq, JDBC, ADO.NET, ODBC or Azure, with its value."""
_NOT_A_PASSWORD = re.compile(
    r"(?i)\[redacted.*|\(not|[*.…]+|x{3,}|<[\w -]*>|%[sv]|\$\{?\w+\}?|\$\(.*|\{.*\}|\\+"
    r"|(?:true|false|null|none|nil|yes|no)\W*"
)
_PATH = re.compile(r"/(?:[a-z][\w.-]*/?)*")


def find_passwords(text: str) -> Iterator[tuple[int, int]]:
    """Yield the start and end of each password. The spans are unordered and may overlap."""
    for pattern in _WITH_AT_SIGN if "@" in text else ():
        for match in pattern.finditer(text):
            if not _NOT_A_PASSWORD.fullmatch(match["password"]):
                yield match.span("password")
    for match in _SETTING.finditer(text) if "=" in text else ():
        group = match.lastgroup or "word"
        is_directory = match["name"].lower() == "pwd" and _PATH.fullmatch(match[group])
        if not is_directory and not _NOT_A_PASSWORD.fullmatch(match[group]):
            yield match.span(group)


def list_passwords(text: str) -> list[str]:
    """Return the passwords of the connection strings in a text."""
    return [text[start:end] for start, end in find_passwords(text)]


def redact_passwords(text: str, marker: str) -> str:
    """Replace each password with a marker, and keep the user, the host and the other settings."""
    parts: list[str] = []
    position = 0
    for start, end in sorted(find_passwords(text)):
        if start >= position:
            parts += text[position:start], marker
        position = max(position, end)
    return "".join((*parts, text[position:]))
