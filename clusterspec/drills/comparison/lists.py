"""Compares the items that a JSON endpoint lists on the restored and the original application."""

from __future__ import annotations

import re
from collections.abc import Iterator
from http import HTTPStatus
from typing import Any, cast
from urllib.parse import urlsplit

from clusterspec.drills.comparison import rules, tables
from clusterspec.drills.comparison.originals import Original
from clusterspec.drills.comparison.repositories import Get
from clusterspec.drills.comparison.result import Comparison, are
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.text import first_line, listed

_MOST_PAGES = 200
_NEXT = re.compile(r'<([^>]+)>\s*;\s*rel="?next')


def compare(original: Original, gets: tuple[Get, Get], path: str, name: str, date: str) -> Comparison:
    """Compare both lists. name, date: the fields with an item's name and creation time. Raises CannotObserve."""
    result = Comparison("items", original.start.words)
    own = _listed(gets[0], path, name, date)
    if isinstance(own, str):
        raise CannotObserve(f"the page {path}", str(original), f"it {own}")
    if not own:
        raise CannotObserve(f"the page {path}", str(original), f"no object in it has “{name}” and “{date}”")
    copied = _listed(gets[1], path, name, date)
    if isinstance(copied, str):
        result.losses.append((rules.BACKUP_LACKS_ITEMS, f"the page {path} {copied}"))
        return result
    missing = {item: seconds for item, seconds in own.items() if item not in copied}
    undated = [item for item, seconds in missing.items() if seconds is None]
    lost = [item for item, seconds in missing.items() if seconds and seconds < original.start.seconds]
    result.same, result.later = len(own) - len(missing), len(missing) - len(lost) - len(undated)
    if lost:
        names = listed([first_line(item, 80) for item in lost])
        result.losses.append(
            (rules.BACKUP_LACKS_ITEMS, f"{are(len(lost), 'item')} missing from {path}: {names}")
        )
    if undated:
        result.doubts.append(f"{are(len(undated), 'item')} missing from {path} whose “{date}” is not a timestamp")
    return result


def _listed(get: Get, path: str, name: str, date: str) -> dict[str, float | None] | str:
    """Return each item's date, following Link pagination headers, or a description of an invalid response."""
    found: dict[str, float | None] = {}
    for _ in range(_MOST_PAGES):
        answer = get(path)
        if answer.status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}:
            raise CannotObserve(
                f"the page {path}", "the drill", f"it is refused with the status {answer.status}"
            )
        if answer.status != HTTPStatus.OK:
            return f"returns HTTP status {answer.status}"
        try:
            found |= {
                str(item[name]): tables.date_of(item[date]) for item in _items(answer.json(), {name, date})
            }
        except ValueError:
            return "is not JSON"
        if not (link := _NEXT.search(answer.headers.get("link", ""))):
            return found
        following = urlsplit(link[1])
        path = f"{following.path or urlsplit(path).path}?{following.query}"
    raise CannotObserve(f"the page {path}", "the drill", f"its list has more than {_MOST_PAGES} pages")


def _items(value: object, fields: set[str]) -> Iterator[dict[str, Any]]:
    if isinstance(value, dict):
        item = cast("dict[str, Any]", value)
        if fields <= item.keys():
            yield item
        else:
            yield from _items([*item.values()], fields)
    elif isinstance(value, list):
        for element in cast("list[object]", value):
            yield from _items(element, fields)
