"""Removes secrets from a Playwright trace (a zip), which records all network traffic.

Cookies, headers with credentials, submitted forms and field values are always removed. All other text is
redacted. Scripts are left out for their size: the trace viewer shows snapshots without running them.
"""

# The records of a trace are JSON of any shape, without types.
# pyright: basic

from __future__ import annotations

import io
import json
import re
import zipfile
from typing import Any

from clusterspec.redaction.redactor import Redactor

_RECORDS = (".trace", ".network", ".stacks")
_KEPT = (".html", ".css", ".json", ".txt", ".svg", ".xml")
_PICTURES = (".png", ".jpeg", ".jpg", ".gif", ".ico", ".webp")
_LARGEST = 512 * 1024
_HEADERS = re.compile(r"(?i)cookie|authorization|token|location|referer|csrf")
_LISTS = frozenset({"cookies", "queryString"})
_TYPED = frozenset({"arg", "postData", "storageState", "text", "value"})
"""Arguments and results of actions: typed text, script arguments, return values."""
_OUT = "[removed]"


def scrubbed(trace: bytes, redactor: Redactor) -> bytes:
    """Return a copy of the trace without secrets. Raises ValueError if it is not a zip file."""
    made = io.BytesIO()
    try:
        with (
            zipfile.ZipFile(io.BytesIO(trace)) as old,
            zipfile.ZipFile(made, "w", zipfile.ZIP_DEFLATED) as new,
        ):
            for each in old.infolist():
                content = _member(each, old.read(each), redactor)
                if content is not None:
                    new.writestr(each.filename, content)
    except zipfile.BadZipFile as bad:
        raise ValueError(str(bad)) from bad
    return made.getvalue()


def _member(each: zipfile.ZipInfo, content: bytes, redactor: Redactor) -> bytes | None:
    name = each.filename.lower()
    if name.endswith(_RECORDS):
        lines = content.decode("utf-8", "replace").splitlines()
        return "\n".join(filter(None, (_line(line, redactor) for line in lines))).encode()
    if each.file_size > _LARGEST:
        return None
    if name.endswith(_PICTURES):
        return content
    if name.endswith(_KEPT):
        return redactor.text(_unfilled(content.decode("utf-8", "replace"))).encode("utf-8", "replace")
    return None


def _line(line: str, redactor: Redactor) -> str:
    try:
        record = json.loads(line)
    except ValueError:
        return ""
    # The log of an action contains typed text; submitted forms are in members of their own (.dat).
    return "" if record.get("type") == "log" else json.dumps(_clean(record, redactor), ensure_ascii=False)


def _clean(value: Any, redactor: Redactor) -> Any:
    match value:
        case str():
            return redactor.text(_unfilled(value))
        case list() if len(value) > 1 and isinstance(value[0], str) and isinstance(value[1], dict):
            # A DOM node of a snapshot: name, attributes, children.
            attributes = {key: _attribute(key, each, redactor) for key, each in value[1].items()}
            return [value[0], attributes, *(_clean(each, redactor) for each in value[2:])]
        case list():
            return [_clean(each, redactor) for each in value]
        case {"name": str(name), "value": _} if _HEADERS.search(name):
            return {"name": name, "value": _OUT}
        case dict():
            return {key: _field(key, each, redactor) for key, each in value.items()}
        case _:
            return value


def _field(name: str, value: Any, redactor: Redactor) -> Any:
    if name in _LISTS:
        return []
    if name in {"params", "result"} and isinstance(value, dict):
        return {key: _OUT if key in _TYPED else _clean(each, redactor) for key, each in value.items()}
    return None if name == "postData" else _clean(value, redactor)


def _attribute(name: str, value: Any, redactor: Redactor) -> Any:
    return _OUT if name.startswith(("value", "__playwright_value")) else _clean(value, redactor)


_HIDDEN = re.compile(r"(?i)(<input\b[^>]*?\bvalue\s*=\s*)(\"[^\"]*\"|'[^']*')")


def _unfilled(text: str) -> str:
    """Remove the values of HTML input fields, because hidden fields contain authorization codes."""
    return _HIDDEN.sub(rf'\1"{_OUT}"', text) if "<input" in text.lower() else text
