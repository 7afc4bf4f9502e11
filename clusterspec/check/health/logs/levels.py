"""Parses the level of a log line. The level takes precedence over keywords in the message."""

import re
from typing import Literal

from clusterspec.core.jsonobjects import mapping_or_empty, parse_json_object

LogLevel = Literal["error", "warning", "info", ""]
"""More severe levels map to "error" and less severe ones to "info". "" means no level."""

_NAMES: dict[LogLevel, str] = {
    "error": "err erro eror error severe crit critical alert emerg emergency fatal fata ftl panic dpanic",
    "warning": "wrn warn warning",
    "info": "trc trce trace dbg dbug debu debug silly verbose inf info information notice note",
}
_BY_NAME: dict[str, LogLevel] = {name: level for level, names in _NAMES.items() for name in names.split()}
_BY_LETTER: dict[str, LogLevel] = {
    **dict.fromkeys("ECF", "error"),
    **dict.fromkeys("W#", "warning"),
    **dict.fromkeys("DINTV*.-", "info"),
}
_FATAL_NAMES = frozenset({"fatal", "fata", "ftl", "panic", "emerg", "emergency", "f", "60"})
_KEYS = (
    *("level", "lvl", "severity", "levelname", "level_name", "log.level", "loglevel", "log_level"),
    *("@level", "@l", "severitytext", "severity_text", "error_severity", "s", "l"),
)
_KEY = "|".join(map(re.escape, _KEYS))
_PINO_WARNING = 40
_PINO_LEVELS = range(10, 61)
_SYSLOG_WARNING = 4
_SYSLOG_SEVERITIES = 8
_HEADER_CHARACTERS = 160

# Finds the level in truncated or redacted JSON: {"s":"I", "c":"NETWORK", "msg":"Connection acc
_JSON_FIELD = re.compile(rf'(?i)"(?:{_KEY})": ?"?(\w+)')
_QUOTED = re.compile(r'"(?:[^"\\]|\\.)*"')
# ts=2030-01-02T03:04:05Z level=info msg="…"
_LOGFMT_FIELD = re.compile(r"(?i)(?<!\S)(?:level|lvl|severity)=\"?(\w+)")
_LEVEL_LETTERS = re.compile(
    r"^([IWEF])\d{4} \d|"  # klog: E0102 03:04:05.678901 1 main.go:3] …
    r"^([DIWEF]), \[|"  # Ruby: E, [2030-01-02T03:04:05 #1] …
    r"\[([DIWEC])[\] ]|"  # Gitea and Tornado: [E] …, [W 03:04:05 web] …
    r"(?<=[\dZ] )([DINWEC])(?:!| \|) |"  # Telegraf: …05Z E! …; capnslog: …05.678 I | embed: …
    r"^\d+:[MSCX] \d+ \w+ \d+ [\d:.]+ ([#*.-]) "  # Redis: 1:M 02 Jan 2030 03:04:05.678 # …
)
# <27>Jan  2 03:04:05 web app: …; stunnel: 2030.01.02 03:04:05 LOG3[5]: …
_SYSLOG_PRIORITY = re.compile(r"^<(\d{1,3})>|\bLOG([0-7])\[")
_WORD = "|".join(sorted(_BY_NAME, key=len, reverse=True))
_LEVEL_WORDS = re.compile(
    rf"(?<![\w/.=-])({_WORD.upper()}|LOG|DETAIL|HINT|STATEMENT)(?![\w/.=-])|"  # 03:04:05 ERROR …
    rf"(?i:(?:[\[<|\t]|\[\w+:) ?({_WORD})\d? *[\]>|\t])|"  # [error] …, [core:error] …, |info|
    rf"(?<![\w/-])(?<![a-z][. ])(?i:({_WORD}|^fail)):(?!\w)|"  # pg_dump: error: …; .NET: fail: …
    rf"(?<=[a-z]\.)({_WORD.upper()}): |"  # Monolog: production.INFO: …
    rf"(?i:\b(?:daemon|user|auth|authpriv|mail|cron|local\d)\.({_WORD}) )|"  # syslogd: daemon.err …
    rf"(?i:^[\d\s:.,/TZ+-]*?(?<!\S)({_WORD}) )"  # Error opening …; 03:04:05 info listening
)
# error count 0    "errors": 0,    error=null    failed: 0
_ZERO_AFTER = re.compile(
    r"(?i)\b\w*(?:errors?|errs?|failures?|failed|exceptions?)(?:[ _](?:count|rate|total|code|[a-z]+s))?[\"']?"
    r"(?:\s?[=:]\s?|(?<=count) |(?<=rate) | is )[\"']?"
    r"(?:0(?:\.0+)?%?|null|<?nil>?|none|false|(?<=\")(?=\"))[\"']?(?=$|[,;)}\]]|\.?\s*$|\s+[\w.\"]+[=:])"
)
# 0 corrupt blocks    no errors were found    finished without error
_ZERO_BEFORE = re.compile(
    r"(?i)(?<![\w.:/-])(?:0|no|zero|without(?: any| an)?) (?:\w+ )?"
    r"(?:errors?|fail(?:ed|ures?)|exceptions?|corrupt\w*)\b(?! to\b|:)|\bfailed 0 of \d+"
)


def parse_level(text: str) -> LogLevel:
    """Return the level of a line in JSON, logfmt, klog or syslog, or with a level's name near its beginning."""
    return _normalize_level(_extract_level_name(text))


def is_fatal(text: str) -> bool:
    """Whether a line has a fatal level, which means that the program exits."""
    return _extract_level_name(text).lower() in _FATAL_NAMES


def without_zero_counts(text: str) -> str:
    """Remove phrases such as "0 errors" from a line."""
    return _ZERO_BEFORE.sub("", _ZERO_AFTER.sub("", text))


def _extract_level_name(text: str) -> str:
    """Return the level as it is written; "" if there is none."""
    if text.startswith("{"):
        return _extract_json_level(text)
    if priority := _SYSLOG_PRIORITY.search(text[:_HEADER_CHARACTERS]):
        severity = int(priority[1] or priority[2]) % _SYSLOG_SEVERITIES
        if severity == _SYSLOG_WARNING:
            return "warning"
        return "error" if severity < _SYSLOG_WARNING else "info"
    # A message may quote another program's line.
    unquoted = _QUOTED.sub(lambda quoted: quoted[0] if _normalize_level(quoted[0][1:-1]) else '""', text)
    header = _ZERO_AFTER.sub("", unquoted[:_HEADER_CHARACTERS])
    matches = (_LEVEL_LETTERS.search(header), _LEVEL_WORDS.search(header), _LOGFMT_FIELD.search(unquoted))
    first = min(filter(None, matches), key=re.Match[str].start, default=None)
    name = first[first.lastindex or 0] if first else ""
    if name in {"LOG", "DETAIL", "HINT", "STATEMENT"}:  # PostgreSQL
        return "info"
    return "error" if name == "fail" else name  # .NET


def _extract_json_level(text: str) -> str:
    if document := parse_json_object(text.encode(errors="replace")):
        fields = {key.lower(): value for key, value in document.items()}
        fields.setdefault("log.level", mapping_or_empty(document, "log").get("level"))
        names = [str(fields[key]) for key in _KEYS if key in fields]
    else:
        names = _JSON_FIELD.findall(text)
    return next(filter(_normalize_level, names), "")


def _normalize_level(name: str) -> LogLevel:
    if name.isdecimal():
        # Below 10, a number is a severity for some libraries and a verbosity for others.
        if len(name) != len("10") or int(name) not in _PINO_LEVELS:
            return ""
        if int(name) == _PINO_WARNING:
            return "warning"
        return "error" if int(name) > _PINO_WARNING else "info"
    # MongoDB's D1 to D5.
    return _BY_NAME.get(name.lower()) or _BY_LETTER.get(name.rstrip("12345"), "")
