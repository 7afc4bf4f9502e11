"""Extract the human-readable message from the body of an error response."""

import re
from collections.abc import Iterator
from typing import Any, cast

from clusterspec.core.jsonobjects import parse_json
from clusterspec.core.redaction import names
from clusterspec.probes.web.readings import extract_text

_HTML = re.compile(
    r"\s*(?:<\?xml[^>]*>\s*)?<(?:!doctype html|!--|html|head|body|h1|p|div|br)\b", re.IGNORECASE
)
_MAIN = re.compile(r"""<main\b|<\w+\s[^<>]*(?<![\w-])(?:role|id)=["']?main["'\s>]""", re.IGNORECASE)
_SURROUNDINGS = re.compile(
    r"<(head|title|nav|footer|noscript)\b.*?</\1>|<[!?](?:doctype|xml)[^>]*>", re.IGNORECASE | re.DOTALL
)
_MESSAGE_KEY = re.compile(
    r"message|msg|err(?:ors?)?|error.?(?:message|msg|description)|details?|reason", re.IGNORECASE
)
_MAX_DEPTH = 5


def extract_page_text(body: str) -> str:
    """Return the text of an HTML document from its main content on. Any other body is returned unchanged."""
    if not _HTML.match(body):
        return body
    content = body[main.start() :] if (main := _MAIN.search(body)) else body
    return extract_text(_SURROUNDINGS.sub(" ", content)).strip() or extract_text(
        body[max(body.lower().find("<title"), 0) :]
    )


def extract_error_text(body: str) -> str:
    """Return the messages of a JSON document, or the text of any other body."""
    document = parse_json(body)
    if document is None:
        return extract_page_text(body)
    texts = list(_list_texts(document, ()))
    messages = [text for keys, text in texts if any(map(_MESSAGE_KEY.fullmatch, keys))]
    return "; ".join(dict.fromkeys(messages or (": ".join((*keys[-1:], text)) for keys, text in texts)))


def is_error_document(body: str) -> bool:
    """Return whether JSON reports a failure by itself, as GraphQL and JSON-RPC do with the status 200."""
    if not isinstance(document := parse_json(body), dict):
        return False
    members = cast("dict[str, Any]", document)
    return (
        any(members.get(key) and members[key] != "0" for key in ("error", "errors"))
        or any(members.get(key) is False for key in ("success", "ok"))
        or members.get("status") in ("error", "fail", "failed")
    )


def _list_texts(
    value: object, keys: tuple[str, ...], depth: int = 0
) -> Iterator[tuple[tuple[str, ...], str]]:
    if isinstance(value, str) and value.strip():
        yield keys, value
    elif isinstance(value, list) and depth < _MAX_DEPTH:
        for element in cast("list[object]", value):
            yield from _list_texts(element, keys, depth + 1)
    elif isinstance(value, dict) and depth < _MAX_DEPTH:
        for key, member in cast("dict[str, object]", value).items():
            if not names.may_be_secret(key):
                yield from _list_texts(member, (*keys, key), depth + 1)
