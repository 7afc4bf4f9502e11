"""Compares the items that a JSON endpoint lists on the restored and the original application.

Restore tests use this to find items that the production application had before the backup, but that the restored
application lacks.
"""

import re
from collections.abc import Iterator
from http import HTTPStatus
from typing import Any, cast
from urllib.parse import urlsplit

from clusterspec.core.text import first_line, join_with_and
from clusterspec.journeys.restores.comparison import rules, tables
from clusterspec.journeys.restores.comparison.originals import ProductionContainer
from clusterspec.journeys.restores.comparison.repositories import HttpGet
from clusterspec.journeys.restores.comparison.result import Comparison, format_count_with_verb
from clusterspec.probes.outcomes import CannotObserve

_MAX_PAGES = 200
_NEXT_PAGE_LINK = re.compile(r'<([^>]+)>\s*;\s*rel="?next')


def compare(
    original: ProductionContainer, gets: tuple[HttpGet, HttpGet], path: str, name: str, date: str
) -> Comparison:
    """Fetch the JSON list at the URL path `path` from both applications and compare the items. Raises CannotObserve.

    `gets` sends GET requests to the production and the restored application, in that order. `name` and `date` are the
    JSON fields with an item's name and creation time.
    """
    result = Comparison("items", original.start.words)
    original_items = _fetch_items(gets[0], path, name, date)
    if isinstance(original_items, str):
        raise CannotObserve(f"the page {path}", str(original), f"it {original_items}")
    if not original_items:
        raise CannotObserve(
            f"the page {path}",
            str(original),
            f"no object in the response has the fields “{name}” and “{date}”",
        )
    restored_items = _fetch_items(gets[1], path, name, date)
    if isinstance(restored_items, str):
        result.losses.append((rules.BACKUP_LACKS_ITEMS, f"the page {path} {restored_items}"))
        return result
    missing = {item: created_at for item, created_at in original_items.items() if item not in restored_items}
    undated = [item for item, created_at in missing.items() if created_at is None]
    lost = [
        item for item, created_at in missing.items() if created_at and created_at < original.start.seconds
    ]
    result.same, result.later = len(original_items) - len(missing), len(missing) - len(lost) - len(undated)
    if lost:
        names = join_with_and([first_line(item, 80) for item in lost])
        result.losses.append(
            (
                rules.BACKUP_LACKS_ITEMS,
                f"{format_count_with_verb(len(lost), 'item')} missing from {path}: {names}",
            )
        )
    if undated:
        result.doubts.append(
            f"{format_count_with_verb(len(undated), 'item')} missing from {path} whose “{date}” is not a timestamp"
        )
    return result


def _fetch_items(get: HttpGet, path: str, name: str, date: str) -> dict[str, float | None] | str:
    """Return each item's date, following Link pagination headers, or a description of an invalid response."""
    dates: dict[str, float | None] = {}
    for _ in range(_MAX_PAGES):
        response = get(path)
        if response.status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}:
            raise CannotObserve(
                f"the page {path}",
                "the restore test",
                f"the request was rejected with HTTP status {response.status}",
            )
        if response.status != HTTPStatus.OK:
            return f"returns HTTP status {response.status}"
        try:
            dates |= {
                str(item[name]): tables.parse_date(item[date])
                for item in _find_items(response.json(), {name, date})
            }
        except ValueError:
            return "is not JSON"
        if not (link := _NEXT_PAGE_LINK.search(response.headers.get("link", ""))):
            return dates
        next_url = urlsplit(link[1])
        path = f"{next_url.path or urlsplit(path).path}?{next_url.query}"
    raise CannotObserve(
        f"the page {path}",
        "the restore test",
        f"the application's item list has more than {_MAX_PAGES} pages",
    )


def _find_items(value: object, fields: set[str]) -> Iterator[dict[str, Any]]:
    if isinstance(value, dict):
        item = cast("dict[str, Any]", value)
        if fields <= item.keys():
            yield item
        else:
            yield from _find_items([*item.values()], fields)
    elif isinstance(value, list):
        for element in cast("list[object]", value):
            yield from _find_items(element, fields)
