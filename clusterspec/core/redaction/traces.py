"""Removes secrets from a Playwright trace (a zip), which records all network traffic.

Cookies, headers with credentials, submitted forms and field values are always removed. All other text is
redacted. Scripts are left out for their size: the trace viewer shows snapshots without running them.
"""

# The records of a trace are JSON of any shape, without types.
# pyright: basic

import io
import json
import re
import zipfile
from typing import Any

from clusterspec.core.redaction.redactor import Redactor

_JSON_LINES_SUFFIXES = (".trace", ".network", ".stacks")
_TEXT_SUFFIXES = (".html", ".css", ".json", ".txt", ".svg", ".xml")
_IMAGE_SUFFIXES = (".png", ".jpeg", ".jpg", ".gif", ".ico", ".webp")
_MAX_MEMBER_BYTES = 512 * 1024
_SENSITIVE_HEADERS = re.compile(r"(?i)cookie|authorization|token|location|referer|csrf")
_SENSITIVE_LIST_FIELDS = frozenset({"cookies", "queryString"})
_ACTION_DATA_FIELDS = frozenset({"arg", "postData", "storageState", "text", "value"})
"""Arguments and results of actions: typed text, script arguments, return values."""
_REMOVED = "[removed]"


def redact_trace(trace: bytes, redactor: Redactor) -> bytes:
    """Return a copy of the trace without secrets. Raises ValueError if it is not a zip file."""
    buffer = io.BytesIO()
    try:
        with (
            zipfile.ZipFile(io.BytesIO(trace)) as old,
            zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED) as new,
        ):
            for member in old.infolist():
                content = _redact_member(member, old.read(member), redactor)
                if content is not None:
                    new.writestr(member.filename, content)
    except zipfile.BadZipFile as error:
        raise ValueError(str(error)) from error
    return buffer.getvalue()


def _redact_member(member: zipfile.ZipInfo, content: bytes, redactor: Redactor) -> bytes | None:
    name = member.filename.lower()
    if name.endswith(_JSON_LINES_SUFFIXES):
        lines = content.decode("utf-8", "replace").splitlines()
        return "\n".join(filter(None, (_redact_line(line, redactor) for line in lines))).encode()
    if member.file_size > _MAX_MEMBER_BYTES:
        return None
    if name.endswith(_IMAGE_SUFFIXES):
        return content
    if name.endswith(_TEXT_SUFFIXES):
        return redactor.text(_remove_input_values(content.decode("utf-8", "replace"))).encode(
            "utf-8", "replace"
        )
    return None


def _redact_line(line: str, redactor: Redactor) -> str:
    try:
        record = json.loads(line)
    except ValueError, RecursionError:
        return ""
    # Drop action logs, which contain typed text. Submitted forms are separate .dat files, which `_redact_member`
    # drops.
    return (
        "" if record.get("type") == "log" else json.dumps(_redact_value(record, redactor), ensure_ascii=False)
    )


def _redact_value(value: Any, redactor: Redactor) -> Any:
    match value:
        case str():
            return redactor.text(_remove_input_values(value))
        case list() if len(value) > 1 and isinstance(value[0], str) and isinstance(value[1], dict):
            # A DOM node of a snapshot: name, attributes, children.
            attributes = {key: _redact_attribute(key, child, redactor) for key, child in value[1].items()}
            return [value[0], attributes, *(_redact_value(child, redactor) for child in value[2:])]
        case list():
            return [_redact_value(child, redactor) for child in value]
        case {"name": str(name), "value": _} if _SENSITIVE_HEADERS.search(name):
            return {"name": name, "value": _REMOVED}
        case dict():
            return {key: _redact_field(key, child, redactor) for key, child in value.items()}
        case _:
            return value


def _redact_field(name: str, value: Any, redactor: Redactor) -> Any:
    if name in _SENSITIVE_LIST_FIELDS:
        return []
    if name in {"params", "result"} and isinstance(value, dict):
        return {
            key: _REMOVED if key in _ACTION_DATA_FIELDS else _redact_value(child, redactor)
            for key, child in value.items()
        }
    return None if name == "postData" else _redact_value(value, redactor)


def _redact_attribute(name: str, value: Any, redactor: Redactor) -> Any:
    return _REMOVED if name.startswith(("value", "__playwright_value")) else _redact_value(value, redactor)


_INPUT_VALUE = re.compile(r"(?i)(<input\b[^>]*?\bvalue\s*=\s*)(\"[^\"]*\"|'[^']*')")


def _remove_input_values(text: str) -> str:
    """Remove the values of HTML input fields, because hidden fields contain authorization codes."""
    return _INPUT_VALUE.sub(rf'\1"{_REMOVED}"', text) if "<input" in text.lower() else text
