"""Facts of an API, and what differs from them in a request or an answer.

An operation is "METHOD /path/{one}/{rest...}". A place in it begins with path, query, header, body or a status. Then
come the names of fields, `[]` for the items of an array, `*` for the values of a map, `<name>` for a union's variant.
A fact is a type, and any of: null, min=N, max=N (of a number, or the length of a string), of=A|B, needs=A|B, by=FIELD
(which names the variant). The types are those of JSON Schema, and map, union, uuid, time, text (no JSON), yaml, any.
"""

import json
import re
import tomllib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any, Protocol
from urllib.parse import parse_qsl, unquote, urlsplit

import yaml

_TYPES = {
    "array": list,
    "boolean": bool,
    "integer": int,
    "number": int | float,
    **dict.fromkeys(("object", "map", "union", "yaml"), dict),
    **dict.fromkeys(("string", "uuid", "time"), str),
}
_FORMS = {"uuid": r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "time": r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d.*"}
_EXAMPLES = {
    "boolean": False,
    "integer": 1,
    "number": 0,
    "string": "made-up",
    "uuid": "00000000-0000-4000-8000-000000000000",
    "time": "2027-01-15T08:00:00Z",
}


@dataclass(frozen=True)
class Fact:
    type: str
    null: bool = False
    min: int | None = None
    max: int | None = None
    of: tuple[str, ...] = ()
    needs: tuple[str, ...] = ()
    by: str = ""

    @classmethod
    def parse(cls, text: str) -> Fact:
        kind, *words = text.split()
        read = {"null": lambda _: True, "min": int, "max": int, "by": str}
        pairs = (word.partition("=") for word in words)
        return cls(
            kind, **{key: read.get(key, lambda it: tuple(it.split("|")))(value) for key, _, value in pairs}
        )

    def __str__(self) -> str:
        more = {"min": self.min, "max": self.max, "of": "|".join(self.of), "needs": "|".join(self.needs)}
        said = (f"{key}={value}" for key, value in {**more, "by": self.by}.items() if value not in {None, ""})
        return " ".join((self.type, *["null"] * self.null, *said))

    def fits(self, value: Any) -> bool:
        if value is None:
            return self.null
        if not isinstance(value, _TYPES[self.type]) or isinstance(value, bool) != (self.type == "boolean"):
            return False
        size = len(value) if isinstance(value, str | list | dict) else value
        return (
            (self.type not in _FORMS or re.fullmatch(_FORMS[self.type], value) is not None)
            and (not self.of or value in self.of)
            and (self.min is None or size >= self.min)
            and (self.max is None or size <= self.max)
        )


class Published(Protocol):
    """The makers' description, or a table of facts from it."""

    def operations(self) -> list[str]: ...

    def fact(self, operation: str, place: str) -> Fact | None: ...


@dataclass(frozen=True)
class Table:
    facts: Mapping[str, Mapping[str, Any]]

    def operations(self) -> list[str]:
        return list(self.facts)

    def fact(self, operation: str, place: str) -> Fact | None:
        found = self.facts.get(operation, {}).get(place)
        return Fact.parse(found) if isinstance(found, str) else None


def file_of(product: str) -> Path:
    return Path(__file__).with_name(f"{product}.toml")


@cache
def document(product: str) -> dict[str, Any]:
    return tomllib.loads(file_of(product).read_text(encoding="utf-8"))


@cache
def _pattern(operation: str) -> re.Pattern[str]:
    def group(match):
        return f"(?P<{match[1]}>{'.+' if match[2] else '[^/]+'})"

    return re.compile(re.sub(r"\\\{(\w+)((?:\\\.){3})?\\\}", group, re.escape(operation)))


@dataclass
class Description:
    """by_hand: what the description lacks or has wrong, read in the product's source. used: the facts asked for."""

    published: Published
    by_hand: Table
    used: dict[str, dict[str, str]] = field(default_factory=dict)

    def find(self, method: str, url: str) -> tuple[str, dict[str, str]] | None:
        """The operation, and the values in its path. As in a router, a fixed word goes before a placeholder."""
        asked, known = (
            f"{method} {urlsplit(url).path}",
            (*self.by_hand.operations(), *self.published.operations()),
        )
        found = [
            (one, match.groupdict())
            for one in known
            if asked.startswith(one.partition("{")[0]) and (match := _pattern(one).fullmatch(asked))
        ]
        best = min(found, key=lambda one: len(one[1]), default=None)
        if best and best[0] in self.published.operations():
            self.used.setdefault(best[0], {})
        return best

    def fact(self, operation: str, place: str) -> Fact | None:
        found = self.by_hand.fact(operation, place)
        if not found and (found := self.published.fact(operation, place)):
            self.used.setdefault(operation, {})[place] = str(found)
        return found

    def of_request(
        self, method: str, url: str, headers: Mapping[str, str], body: bytes | None
    ) -> Iterator[str]:
        """Yield what differs in a request. Of its headers, those are checked that begin with X-."""
        if not (found := self.find(method, url)):
            yield f"{method} {urlsplit(url).path}: no such operation"
            return
        operation, values = found
        query = parse_qsl(urlsplit(url).query, keep_blank_values=True)
        texts = [
            *((f"path.{key}", unquote(value)) for key, value in values.items()),
            *((f"query.{key}", value) for key, value in query),
            *((f"header.{key}", value) for key, value in headers.items() if key.upper().startswith("X-")),
        ]
        for place, text in texts:
            if self.fact(operation, f"{place}.[]"):
                yield from self._of_text(operation, f"{place}.[]", text)
            else:
                yield from self._of_text(operation, place, text)
        needed = (self.fact(operation, "query") or Fact("object")).needs
        yield from (f"{operation}: query lacks {name}" for name in needed if name not in dict(query))
        expected = self.fact(operation, "body")
        if body:
            yield from self._of_document(operation, "body", body.decode(errors="replace"))
        elif expected and not expected.null:
            yield f"{operation}: the body is missing"

    def of_answer(self, method: str, url: str, status: int, text: str, within: str = "") -> Iterator[str]:
        """Yield what differs in an answer; within: the place in it of which the text is."""
        if found := self.find(method, url):
            yield from self._of_document(found[0], ".".join(filter(None, (str(status), within))), text)
        else:
            yield f"{method} {urlsplit(url).path}: no such operation"

    def _of_text(self, operation: str, place: str, text: str) -> Iterator[str]:
        fact = self.fact(operation, place)
        typed = fact and fact.type in {"integer", "number", "boolean"}
        value = json.loads(text) if typed and re.fullmatch(r"-?[1-9]\d*|0|true|false", text) else text
        return self._of_value(operation, place, value)

    def _of_document(self, operation: str, place: str, text: str) -> Iterator[str]:
        kind = (self.fact(operation, place) or Fact("text")).type
        try:
            value = (
                text if kind in {"text", "any"} else (yaml.safe_load if kind == "yaml" else json.loads)(text)
            )
        except ValueError:
            yield f"{operation}: {place} is no JSON"
        else:
            yield from self._of_value(operation, place, value)

    def _of_value(self, operation: str, place: str, value: Any) -> Iterator[str]:
        fact = self.fact(operation, place)
        if not fact:
            yield f"{operation}: {place} is not described"
        elif fact.type in {"any", "text"}:
            return
        elif not fact.fits(value):
            yield f"{operation}: {place} is {value!r}, not {fact}"
        elif fact.type == "union":
            yield from self._of_value(operation, f"{place}.<{value.get(fact.by)}>", value)
        elif isinstance(value, list):
            for each in value:
                yield from self._of_value(operation, f"{place}.[]", each)
        elif isinstance(value, dict):
            yield from (f"{operation}: {place} lacks {name}" for name in fact.needs if name not in value)
            for key, each in value.items():
                yield from self._of_value(operation, f"{place}.{'*' if fact.type == 'map' else key}", each)

    def example(self, operation: str, place: str, given: Any = None) -> Any:
        """`given`, with made-up values for all that the description requires and it lacks."""
        fact = self.fact(operation, place) or Fact("any")
        if fact.type == "array":
            return [
                self.example(operation, f"{place}.[]", each) for each in ([None] if given is None else given)
            ]
        if fact.type == "union":
            return self.example(operation, f"{place}.<{given[fact.by]}>", given)
        if fact.type == "object":
            fields = dict.fromkeys(fact.needs) | (given or {})
            return {key: self.example(operation, f"{place}.{key}", each) for key, each in fields.items()}
        return given if given is not None else fact.of[0] if fact.of else _EXAMPLES.get(fact.type, {})
