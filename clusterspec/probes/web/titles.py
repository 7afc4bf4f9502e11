"""Read an application's name from the title of its page."""

import html
import re

_TITLE = re.compile(r"<title[^<>]{0,200}>([^<]{1,500})</title", re.IGNORECASE)
_SEPARATOR = re.compile(r"\s+(?:[-|\u00b7\u2013\u2014]|::)\s+")
_MAX_NAME_LENGTH = 60


def find_title(document: str) -> str:
    """Return the title of an HTML document in one line, or ""."""
    match = _TITLE.search(document)
    return " ".join(html.unescape(match[1]).split()) if match else ""


def extract_application_name(title: str) -> str:
    """Return the last part of a title such as "Inbox - Mail", or "" if that is a path, an address or a sentence."""
    name = _SEPARATOR.split(title.strip())[-1]
    is_name = re.match(r"[^\W\d]", name) and name.isprintable() and len(name) <= _MAX_NAME_LENGTH
    return name if is_name else ""
