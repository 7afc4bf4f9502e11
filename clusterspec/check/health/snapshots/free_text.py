"""Redacts likely secrets in free text, such as commit subjects, URLs and routing rules."""

import re

from clusterspec.check.health.snapshots import tokens
from clusterspec.core.redaction import shapes
from clusterspec.core.redaction.names import SECRET_PATTERN

REDACTED = "[redacted]"
_SECRET_ASSIGNMENT = re.compile(
    rf"(?i)(?P<keep>{SECRET_PATTERN}(?:[-_]?(?:id|key))?[\"']?(?:\s*=\s*|:\s*(?=[\"']|\S*[\d_!@#$%-]))[\"']?"
    rf"|--[\w-]*{SECRET_PATTERN}\s+|{SECRET_PATTERN} is (?=\S*\d))(?!\[redacted|[/\s])[^\s\"',;&]+"
)
_ABOUT_A_SECRET = re.compile(rf"(?i)(?:{SECRET_PATTERN}|key|licen[cs]e)s?(?![a-z])")
# The prefix of a commit subject, such as "secrets: " in "secrets: rotate all".
_COMPONENT = re.compile(r"[\w()/!-]+: (?=[a-z]+ )")
_QUERY = re.compile(r"\?[\w.%\[\]-]+=[^\s\"'`]*")
_URL_USER_INFO = re.compile(r"(?<=://)(?P<user>[^\s/@:]*)(?P<password>:(?!\d+/)[^\s@]+)?@(?!sha\d+:)")
# Traefik: Header(`X-Key`, `…`), Query(`key`, `…`), and before version 3 Query(`key=…`)
_ROUTE_MATCHER_VALUE = re.compile(
    r"(?P<keep>\b(?:Headers?|Query)(?:Regexp)?\([`\"][\w.-]+(?:[`\"],\s*[`\"]|=))[^`\"]+"
)
_LONG_WORD = re.compile(r"[A-Za-z0-9]{16,}|(?:[0-9a-f]{4,}-){4}[0-9a-f]{12}")
_DIGEST = re.compile(r"[0-9a-f]+")


def redact_assignments(text: str) -> str:
    """Redact the values in assignments such as `token=…` and `--password …`."""
    return _SECRET_ASSIGNMENT.sub(rf"\g<keep>{REDACTED}", text)


def redact_field(value: str) -> str:
    """Remove credentials, query strings and header values from a field, keeping its host and path."""
    value = _URL_USER_INFO.sub(_strip_credentials, _QUERY.sub("", value))
    return shapes.redact_patterns(_ROUTE_MATCHER_VALUE.sub(rf"\g<keep>{REDACTED}", value))


def redact_long_tokens(text: str) -> str:
    """Redact the long words that look like random tokens."""
    return _LONG_WORD.sub(lambda word: REDACTED if is_token(word[0]) else word[0], text)


def redact_git_text(text: str) -> str:
    """Redact the secrets in a commit subject or other text from Git. Commit hashes are kept."""
    component = match[0] if (match := _COMPONENT.match(text)) else ""
    rest = redact_assignments(redact_field(text[len(component) :]))
    if _ABOUT_A_SECRET.search(text):
        for token in sorted(tokens.find_leaked_tokens(rest, [rest], ()), key=len, reverse=True):
            rest = rest.replace(token, REDACTED)
    return component + _LONG_WORD.sub(
        lambda word: word[0] if _DIGEST.fullmatch(word[0]) else redact_long_tokens(word[0]), rest
    )


def is_token(word: str) -> bool:
    """Whether a word looks like a random token."""
    return any(tokens.find_leaked_tokens(word, [word], ()))


def _strip_credentials(user_info: re.Match[str]) -> str:
    """Drop a URL's user info if it has a password or token. Keep plain names such as `git@`."""
    return (
        ""
        if user_info["password"] or redact_long_tokens(user_info["user"]) != user_info["user"]
        else user_info[0]
    )
