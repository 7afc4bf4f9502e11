"""Patterns that detect secrets whose values are not known in advance.

Plain text is matched with regular expressions. In parsed JSON, field names also identify secrets: cookies and headers
in a HAR file or browser trace, and the data of a Kubernetes Secret.
"""

import base64
import binascii
import re
from collections.abc import Callable, Collection, Iterable, Mapping
from typing import Any, cast

from clusterspec.core.redaction import connections, names

_COOKIES = (
    r"AUTH_SESSION_ID(?:_LEGACY)?|KEYCLOAK_[A-Z_]+|KC_(?:RESTART|AUTH_SESSION_HASH|STATE_CHECKER)|"
    r"authentik_(?:session|csrf)|sessionid|_csrf"
)
"""Session cookies of identity providers; a ``Redactor`` also has those of the applications."""
_FIELD = rf"(?!pass\b)(?:[\w.-]{{0,80}}{names.SECRET_PATTERN}|cookie)"
"""The name of a secret in free text. Alone, "pass" is a verdict."""
_WEBHOOKS = (
    r"\bdiscord(?:app)?\.com/api/(?:v\d+/)?webhooks/|"  # …/webhooks/ID/TOKEN
    r"\bhooks\.slack\.com/(?:services|workflows|triggers)/|"  # …/services/T0/B0/TOKEN
    r"\bapi\.telegram\.org/bot|"  # …/bot123:TOKEN/sendMessage
    r"\.office(?:365)?\.com/webhook(?:b2)?/|"  # Teams
    r"\bchat\.googleapis\.com/\S{1,200}?[?&]key=|"
    r"\bmaker\.ifttt\.com/\S{1,200}?/key/|"
    r"\b(?:hc-ping\.com|ntfy\.sh|nosnch\.in|hooks\.zapier\.com/hooks/catch)/|"
    # On any host: Mattermost and Rocket.Chat, Flux, Home Assistant and n8n, Uptime Kuma.
    r"/(?:hooks?|webhook|api/push)/(?=[\w-]{0,99}\d)(?=[\w-]{0,99}[A-Za-z0-9]{10})(?=[\w-]{10})|"
    # Shoutrrr and Apprise: discord://TOKEN@ID
    r"\b(?:discord|slack|telegram|tgram|teams|msteams|pushover|pover|pushbullet|pbul)://"
)
"""Prefixes of webhook URLs whose path is the credential."""
_ESCAPED_LINE_START = r"(?<=\\n)"
"""In a quoted text, the `n` of an escaped line break is not part of the next word."""
_VALUE = (
    r"(?:(?<=\\')(?!\[redacted)(?:[^'\\]|\\++(?!'))+"
    r"|(?<=\")(?!\[redacted)(?:[^\"\\]|\\.)+|(?<=')(?<!\\')(?!\[redacted)(?:[^'\\]|\\.)+"
    r"|(?![\[{\"']|\(not shown\))[^\s\"',;&)}\\]+)"
)
"""The value after the name of a secret: up to the closing quotation mark, or one word."""
_VALUE_KEY = r"(?:[\"']value[\"']\s*:\s*)?+"
"""The key between the name and the value in `{"name": "cookie", "value": "a=b"}`."""
_NAMED_COOKIE = (
    rf"(?P<keep>(?:(?<![\w-])|{_ESCAPED_LINE_START})(?:{{}})(?:=|[\"']\s*[:,]\s*{_VALUE_KEY}[\"']))"
    r"(?!\[redacted|\(not shown\))[^;\s\"'&,]+"
)

PATTERNS: tuple[tuple[str, re.Pattern[str], str], ...] = (
    (
        "private key",
        re.compile(
            r"-----BEGIN (?P<kind>[A-Z0-9 ]{0,40})PRIVATE KEY-----"
            r"(?:(?!-----BEGIN ).)*?(?:-----END (?P=kind)PRIVATE KEY-----|(?=-----BEGIN )|\Z)",
            re.DOTALL,
        ),
        "",
    ),
    ("JWT", re.compile(r"(?<![A-Za-z0-9_])eyJ[\w-]{8,}\.[\w-]{8,}(?:\.[\w-]*){0,3}"), ""),
    (
        "authorization",
        re.compile(
            rf"(?i)(?P<keep>(?:\b|{_ESCAPED_LINE_START})(?:proxy-)?authorization\b[\"'\\]*\s*[:=]\s*[\"'\\]*"
            r"(?:(?:basic|bearer|digest|negotiate|ntlm|token|(?:api-?|sso-)?key)\s+)?+)"
            r"(?!\[redacted|\(not shown\))[^\s\"'\\,}]+"
        ),
        r"\g<keep>",
    ),
    (
        "bearer token",
        re.compile(r"(?i)(?P<keep>\bbearer\s+)(?=[^\s\d]*\d|\S{20})[\w.~+/-]{8,}=*"),
        r"\g<keep>",
    ),
    (
        "cookie",
        re.compile(
            rf"(?i)(?P<keep>(?:(?<![-\w])|{_ESCAPED_LINE_START})cookie[\"']?\s*:\s*[\"']?)"
            r"(?!\[redacted|\s)[^\r\n\"']*=[^\r\n\"']*"
        ),
        r"\g<keep>",
    ),
    (
        "cookie",
        re.compile(
            rf"(?i)(?P<keep>(?:\b|{_ESCAPED_LINE_START})set-cookie[\"']?\s*:\s*[\"']?[^\s=;\"']+=)"
            r"(?!\[redacted|\(not shown\))[^;\s\"']+"
        ),
        r"\g<keep>",
    ),
    (
        "cookie",
        re.compile(_NAMED_COOKIE.format(_COOKIES)),
        r"\g<keep>",
    ),
    (
        "credential",
        re.compile(
            rf"(?im)(?P<keep>(?:^[E>+?|\s-]*|[{{,(]\s*|\\n\s*|[\"']\s+)(?:export\s+)?\\*[\"']?{_FIELD}\\*[\"']?\s*[:=]\s*(?:\"|\\*')?)"
            rf"(?!\[redacted|(?:null|none|true|false)\b){_VALUE}"
        ),
        r"\g<keep>",
    ),
    (
        "TOTP seed",
        re.compile(r"(?P<keep>otpauth(?::|%3A)\S{1,300}?secret(?:=|%3D))[A-Za-z2-7]{8,}(?:=|%3D)*"),
        r"\g<keep>",
    ),
    ("webhook", re.compile(rf"(?P<keep>{_WEBHOOKS})(?!\[redacted)[\w@%:=+~/-]{{8,}}"), r"\g<keep>"),
    (
        "token",
        re.compile(
            r"\b(?:hv[sbr]\.[\w-]{20,}|gh[pousr]_\w{30,}|glpat-[\w-]{20,}|sy[tlr]_[\w+/=-]+_\w{6,}_\w{6}"
            r"|[sbr]\.[A-Za-z0-9]{24}(?:[A-Za-z0-9]{60,})?)(?![\w.])"
        ),
        "",
    ),
)
"""Each entry has the label for "[redacted: LABEL]", the pattern, and a template for the matched prefix to keep."""
_KEYWORDS = {
    "JWT": ("eyj",),
    "authorization": ("authorization",),
    "bearer token": ("bearer",),
    "cookie": ("cookie", "session", "keycloak_", "kc_", "_csrf"),
}
"""The patterns with these labels are slow, and only match text that has one of these words. See also `_COOKIES`."""

_PAIR = re.compile(
    rf"[\"'](?P<name>[\w-]{{1,80}})(?=[\"']\s*,\s*{_VALUE_KEY}[\"'](?P<value>(?:[^\"'\\]|\\.)+))"
)
"""A header as a pair: ('Cookie', 'a=b') or {"name": "cookie", "value": "a=b"}."""
_PARAMETER = re.compile(
    r"(?i)(?:&amp;|[?&]|\\u0026|%3F|%26|%253F|%2526)(?P<name>[\w.-]{1,80})(?:=|%3D|%253D)"
    r"(?=(?P<value>[^&\s\"'<>#%\\]+(?:%(?!26|23|2526)[0-9A-Fa-f]{2}[^&\s\"'<>#%\\]*)*))"
)
_BASE64_PEM = re.compile(r"LS0tLS1CRUdJTi[A-Za-z0-9+/]{20,}={0,2}")
_KIND_SECRET = re.compile(r"\bkind\\*[\"']?:\s*\\*[\"']?Secret\b")
_YAML_SECRET_DATA = re.compile(
    r"(?m)(?P<keep>(?:^[E>+?|\s-]*\s|\\n\s+)[\w.-]+:\s+)(?!\[redacted)[A-Za-z0-9+/]{8,}={0,2}(?=\s*$|\\n|[\"'])"
)
_JSON_SECRET_DATA = re.compile(r"(?P<keep>[\"'](?:data|stringData)\\*[\"']:\s*)\{[^{}]*\}")
_INPUT = re.compile(r"(?i)<input\b[^>]*>")
_INPUT_NAME = re.compile(r"(?i)(?:type=[\"']?(?=password)|name=[\"']?)([\w.\[\]-]+)")
_INPUT_VALUE = re.compile(r"(?i)(?P<keep>\b__playwright_value_=|\bvalue=)(?:\"[^\"]*\"|'[^']*'|[^\s>]+)")
_FIELD_NAME = re.compile(_FIELD, re.IGNORECASE)
_HEADER = re.compile(r"(?i)(?:x|set|proxy|private)-")
_COOKIE_NAME = re.compile(_COOKIES, re.IGNORECASE)
_SECRET_DATA_KEYS = frozenset({"data", "stringData"})


def redact_patterns(text: str) -> str:
    """Replace everything that looks like a secret, preserving line breaks and quotation marks."""
    lower_case = text.lower()
    text = connections.redact_passwords(text, "[redacted: credential]")
    text = _redact_named_values(text, _PAIR, _is_secret_header, "header")
    for name, pattern, keep in PATTERNS:
        if name not in _KEYWORDS or any(map(lower_case.__contains__, _KEYWORDS[name])):
            text = pattern.sub(f"{keep}[redacted: {name}]", text)
    text = _redact_named_values(text, _PARAMETER, names.is_secret_parameter, "credential")
    if "<input" in lower_case:
        text = _INPUT.sub(_redact_input_value, text)
    if _KIND_SECRET.search(text):
        text = _JSON_SECRET_DATA.sub(
            r'\g<keep>"[redacted: a Secret]"', _YAML_SECRET_DATA.sub(r"\g<keep>[redacted: a Secret]", text)
        )
    return _BASE64_PEM.sub(_redact_private_pem, text)


def compile_cookie_pattern(names: Iterable[str]) -> re.Pattern[str]:
    """Return a pattern that matches cookies with these names. Its ``keep`` group is the text before the value."""
    alternatives = "|".join(map(re.escape, names)) or r"(?!)"
    return re.compile(_NAMED_COOKIE.format(alternatives))


def redact_document(value: Any, text: Callable[[str], str], cookies: Collection[str] = ()) -> Any:
    """Return parsed JSON with ``text`` applied to every string and the values of secret fields replaced."""
    if isinstance(value, str):
        return text(value)
    if isinstance(value, list):
        return [redact_document(child, text, cookies) for child in cast("list[Any]", value)]
    if not isinstance(value, Mapping):
        return value
    mapping = cast("Mapping[str, Any]", value)
    is_secret_object = mapping.get("kind") == "Secret"
    entry_name = mapping.get("name")
    cleaned: dict[str, Any] = {}
    for key, child in mapping.items():
        if is_secret_object and key in _SECRET_DATA_KEYS:
            cleaned[key] = "[redacted: a Secret]"
        elif key == "value" and isinstance(entry_name, str) and isinstance(child, str) and child:
            # A header, a cookie, a field of a form or of a store: {"name": ..., "value": ...}
            is_sensitive = (
                _is_secret_field(entry_name)
                or entry_name in cookies
                or "expires" in mapping
                or "httpOnly" in mapping
            )
            cleaned[key] = "[redacted: value]" if is_sensitive else redact_document(child, text, cookies)
        elif isinstance(child, str) and child and (_is_secret_field(key) or key in cookies):
            cleaned[key] = child if child.startswith("[redacted") else "[redacted: value]"
        else:
            cleaned[text(key)] = redact_document(child, text, cookies)
    return cleaned


def _redact_named_values(
    text: str, pattern: re.Pattern[str], is_secret: Callable[[str], bool], label: str
) -> str:
    """Replace the group `value` where the group `name` is a secret's.

    The value is in a lookahead, since the value of an ordinary name, such as a return URL, may hold a secret one.
    """
    parts: list[str] = []
    position = 0
    for match in pattern.finditer(text):
        start, end = match.span("value")
        is_hidden = start < position or text.startswith(("[redacted", "(not shown)"), start)
        if not is_hidden and is_secret(match["name"]):
            parts += text[position:start], f"[redacted: {label}]"
            position = end
    return "".join((*parts, text[position:]))


def _is_secret_header(name: str) -> bool:
    # A list of words, such as ["password", "username"], is not a pair.
    return names.is_secret(name) and (
        name.lower() in {"authorization", "cookie"} or _HEADER.match(name) is not None
    )


def _is_secret_field(name: str) -> bool:
    return bool(_FIELD_NAME.fullmatch(name) or _COOKIE_NAME.fullmatch(name)) or _is_secret_header(name)


def _redact_input_value(match: re.Match[str]) -> str:
    if not any(map(names.may_be_secret_parameter, _INPUT_NAME.findall(match[0]))):
        return match[0]
    return _INPUT_VALUE.sub(r'\g<keep>"[redacted: field]"', match[0])


def _redact_private_pem(match: re.Match[str]) -> str:
    complete_groups = match[0][: len(match[0]) // 4 * 4]
    try:
        is_private = b"PRIVATE KEY" in base64.b64decode(complete_groups)
    except binascii.Error, ValueError:
        is_private = True
    return "[redacted: private key]" if is_private else match[0]
