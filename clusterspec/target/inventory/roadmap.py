"""Reads and validates a roadmap file, which maps roadmap items to scenarios (see docs/roadmap.md).

A roadmap is a TOML file of sections, and each item in a section is called a line. A line lists the scenarios that
verify it by selector: a scenario id, a feature or a category.
"""

import difflib
from collections.abc import Iterator
from pathlib import Path
from typing import Any, cast

from clusterspec.core import paths, userfiles
from clusterspec.core.jsonobjects import list_or_empty
from clusterspec.core.state.formats import VERSION_KEY, Format, Unreadable
from clusterspec.reports.record.model import Product, Roadmap, RoadmapLine, Roles
from clusterspec.target.inventory.errors import format_value
from clusterspec.target.inventory.mistake import Mistake

FORMAT = Format("roadmap")
BUILTIN_ROADMAP = "platform"
"""The name of the roadmap that comes with the specification."""
MAX_LINES = 1000
_SHIPPED_FILE = paths.FEATURES / "roadmap.toml"
_EXPECTED_FILE = "a roadmap: see docs/roadmap.md"
_EXPECTED_TEXT = "a string that is not empty"
_EXPECTED_SELECTORS = "a list of ids, features or categories"
_EXPECTED_ALTERNATIVES = (
    'two or more lists of ids, features or categories, none of them empty: [["a"], ["b", "c"]]'
)
_EXPECTED_BY_LIST_KEY = {
    "scenarios": f"{_EXPECTED_SELECTORS}; [] if no scenario covers this line",
    "where_supported": _EXPECTED_SELECTORS,
    "conventions": _EXPECTED_SELECTORS,
    "supporting": _EXPECTED_SELECTORS,
    "parts": "a list of the components that substitutes may replace",
    "products": "a list of names from the table [products]",
}
_LINE_KEYS = ("text", "either", *_EXPECTED_BY_LIST_KEY, "note")
_EXPECTED_IMAGES = 'a list of image names without registry and tag, such as "gitea"'
_PRODUCT_KEYS = {
    "images": _EXPECTED_IMAGES,
    "scenarios": _EXPECTED_SELECTORS,
    "alternatives": _EXPECTED_IMAGES,
}


class Invalid(ValueError):
    """A roadmap file is invalid. A mistake with an empty key concerns the whole file."""

    def __init__(self, file: Path, mistakes: list[Mistake]) -> None:
        super().__init__(
            "\n".join(
                f"{file}: {f'{key}: ' if key else ''}found {actual}; allowed: {allowed}"
                for key, actual, allowed in mistakes
            )
        )
        self.mistakes = mistakes


def resolve_roadmap_file(named: str | Path) -> Path:
    """Return the roadmap file for a value of ``cluster.roadmap``, which is either `BUILTIN_ROADMAP` or a path."""
    return _SHIPPED_FILE if named == BUILTIN_ROADMAP else Path(named)


def read(named: str | Path) -> Roadmap:
    """Read a roadmap without expanding its scenario selectors. Raises Invalid with all errors."""
    file = resolve_roadmap_file(named)
    try:
        document = FORMAT.current(userfiles.read_toml(file))
    except userfiles.Unreadable as error:
        raise Invalid(file, [Mistake("", str(error), _EXPECTED_FILE)]) from None
    except Unreadable as error:
        raise Invalid(file, [Mistake("", f"a file that cannot be read: {error}", _EXPECTED_FILE)]) from None
    except OSError as error:
        raise Invalid(
            file, [Mistake("", f"a file that cannot be read ({error.strerror})", _EXPECTED_FILE)]
        ) from None
    if mistakes := list(_validate_document(document)):
        raise Invalid(file, mistakes)
    products = {
        name: Product(name, **{key: tuple(values) for key, values in table.items()})
        for name, table in document.get("products", {}).items()
    }
    lines = tuple(
        _build_line(section["title"], line, products)
        for section in document["sections"]
        for line in section["lines"]
    )
    if len(lines) > MAX_LINES:
        raise Invalid(file, [Mistake("", f"{len(lines)} lines", f"at most {MAX_LINES}")])
    return Roadmap(document.get("title", "Roadmap"), lines, beyond=tuple(document.get("beyond", ())))


def _build_line(section: str, line: dict[str, Any], products: dict[str, Product]) -> RoadmapLine:
    roles = Roles(
        required=tuple(line.get("scenarios", ())),
        either=tuple(map(tuple, line.get("either", ()))),
        where_supported=tuple(line.get("where_supported", ())),
        conventions=tuple(line.get("conventions", ())),
        supporting=tuple(line.get("supporting", ())),
    )
    return RoadmapLine(
        section,
        line["text"],
        roles.scenarios,
        note=line.get("note", ""),
        roles=None if roles == Roles(roles.required) else roles,
        parts=tuple(line["parts"]) if "parts" in line else None,
        products=tuple(products[name] for name in line.get("products", ())),
    )


def _validate_document(document: dict[str, Any]) -> Iterator[Mistake]:
    yield from _validate_keys("", document, (VERSION_KEY, "title", "beyond", "products", "sections"))
    yield from _validate_strings("beyond", document.get("beyond", []), _EXPECTED_SELECTORS)
    yield from _validate_products(document.get("products", {}))
    yield from _validate_text("title", document.get("title", "Roadmap"))
    sections = _as_tables(document.get("sections"))
    if not sections:
        yield Mistake(
            "sections", _describe_value(document.get("sections")), "at least one table [[sections]]"
        )
    for number, section in enumerate(sections):
        key_prefix = f"sections[{number}]"
        yield from _validate_keys(f"{key_prefix}.", section, ("title", "lines"))
        yield from _validate_text(f"{key_prefix}.title", section.get("title"))
        lines = _as_tables(section.get("lines"))
        if not lines:
            yield Mistake(
                f"{key_prefix}.lines",
                _describe_value(section.get("lines")),
                "at least one table [[sections.lines]]",
            )
        for index, line in enumerate(lines):
            yield from _validate_line(f"{key_prefix}.lines[{index}].", line)
            yield from _find_undefined_products(
                f"{key_prefix}.lines[{index}].products", line.get("products"), document.get("products", {})
            )


def _validate_products(products: object) -> Iterator[Mistake]:
    if not isinstance(products, dict):
        yield Mistake("products", _describe_value(products), "a table with one table for each product")
        return
    for name, value in cast("dict[str, object]", products).items():
        if not isinstance(value, dict):
            yield Mistake(
                f"products.{name}", _describe_value(value), f"a table with {', '.join(_PRODUCT_KEYS)}"
            )
            continue
        table = cast("dict[str, Any]", value)
        yield from _validate_keys(f"products.{name}.", table, tuple(_PRODUCT_KEYS))
        for key, allowed in _PRODUCT_KEYS.items():
            yield from _validate_strings(f"products.{name}.{key}", table.get(key, []), allowed)


def _find_undefined_products(key: str, names: object, products: object) -> Iterator[Mistake]:
    if isinstance(names, list) and isinstance(products, dict):
        for name in cast("list[object]", names):
            if isinstance(name, str) and name not in products:
                yield Mistake(key, _describe_value(name), _EXPECTED_BY_LIST_KEY["products"])


def _validate_line(key_prefix: str, line: dict[str, Any]) -> Iterator[Mistake]:
    yield from _validate_keys(key_prefix, line, _LINE_KEYS)
    yield from _validate_text(f"{key_prefix}text", line.get("text"))
    if "note" in line:
        yield from _validate_text(f"{key_prefix}note", line["note"])
    for key, allowed in _EXPECTED_BY_LIST_KEY.items():
        if key in line:
            yield from _validate_strings(f"{key_prefix}{key}", line[key], allowed)
    if "either" in line:
        yield from _validate_alternatives(f"{key_prefix}either", line["either"])
    if line.get("scenarios") or line.get("either") or line.get("where_supported"):
        return
    if line.get("conventions"):
        allowed = "conventions only in addition to other scenarios; otherwise list them under `scenarios`"
        yield Mistake(f"{key_prefix}conventions", "no other scenario", allowed)
    elif "scenarios" not in line:
        yield Mistake(f"{key_prefix}scenarios", "nothing", _EXPECTED_BY_LIST_KEY["scenarios"])


def _validate_alternatives(key: str, value: object) -> Iterator[Mistake]:
    actual = _describe_value(value)
    lists = list_or_empty(value)
    if not lists[1:] or not all(isinstance(element, list) and element != [] for element in lists):
        yield Mistake(key, actual, _EXPECTED_ALTERNATIVES)
        return
    for index, selectors in enumerate(lists):
        yield from _validate_strings(f"{key}[{index}]", selectors, _EXPECTED_SELECTORS)


def _validate_strings(key: str, value: object, allowed: str) -> Iterator[Mistake]:
    if not isinstance(value, list):
        yield Mistake(key, _describe_value(value), allowed)
        return
    for index, element in enumerate(cast("list[object]", value)):
        yield from _validate_text(f"{key}[{index}]", element)


def _validate_keys(
    key_prefix: str, table: dict[str, Any], allowed_keys: tuple[str, ...]
) -> Iterator[Mistake]:
    for key in (key for key in table if key not in allowed_keys):
        matches = difflib.get_close_matches(key, allowed_keys, n=1)
        suggestion = f' (did you mean "{matches[0]}"?)' if matches else ""
        yield Mistake(f"{key_prefix}{key}", f"an unknown key{suggestion}", ", ".join(allowed_keys))


def _validate_text(key: str, value: object) -> Iterator[Mistake]:
    if not isinstance(value, str) or not value.strip():
        yield Mistake(key, _describe_value(value), _EXPECTED_TEXT)


def _as_tables(value: object) -> list[dict[str, Any]]:
    """Return the value if it is a list of tables, otherwise an empty list."""
    items = list_or_empty(value)
    return items if all(isinstance(element, dict) for element in items) else []


def _describe_value(value: object) -> str:
    return "nothing" if value is None else format_value("", value)
