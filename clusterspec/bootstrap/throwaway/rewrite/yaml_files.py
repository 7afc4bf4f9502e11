"""Load and save YAML without changing the meaning of any scalar.

PyYAML and Go's parsers disagree about values such as ``on``, ``0o755`` and ``1e3``, so an unquoted scalar stays
unquoted text, and every other string is written in quotes.
"""

import json
from collections.abc import Iterable, Iterator
from copy import deepcopy
from typing import Any

import yaml

from clusterspec.bootstrap.repository.reading import yamls

_TAG = "tag:yaml.org,2002:"
_RESOLVER: Any = yaml.resolver.Resolver()
_NULLS = frozenset({"", "~", "null", "Null", "NULL"})
_UNLIMITED_WIDTH = 2**30
_TYPED_TAGS = frozenset(f"{_TAG}{name}" for name in ("bool", "float", "int", "null"))
MISSING: Any = object()


class Plain(str):
    """The text of an unquoted scalar."""

    __slots__ = ()


def parse(text: str) -> list[Any]:
    """Return the documents that are not empty, with aliases and merge keys expanded. Raises ``yaml.YAMLError``."""
    # PyYAML's composer rejects a repeated anchor, which Kustomize accepts.
    events: Iterator[Any] = yaml.parse(text, yaml.CSafeLoader)
    anchors: dict[str, Any] = {}
    documents = (
        _build_value(event, events, anchors) for event in events if isinstance(event, yaml.NodeEvent)
    )
    return [document for document in documents if document is not None]


def parse_if_valid(text: str) -> list[Any]:
    """Like `parse`, but return no documents for text that is not YAML or exceeds the reader's size limits."""
    return [] if yamls.parse_documents("", text)[1] else parse(text)


def format_documents(documents: Iterable[Any]) -> str:
    """Return the documents as YAML text."""
    nodes = [_build_node(document) for document in documents]
    return str(yaml.serialize_all(nodes, Dumper=yaml.CSafeDumper, allow_unicode=True, width=_UNLIMITED_WIDTH))


def format_file(name: str, documents: list[Any]) -> str:
    """Return the documents in the format that the file's name announces."""
    text = format_documents(documents)
    if name.lower().endswith(".json") and len(documents) == 1:
        return json.dumps(next(yamls.parse(text))[1], indent=2) + "\n"
    return text


def iter_manifests(documents: Iterable[Any]) -> Iterator[dict[str, Any]]:
    """Yield the documents that are mappings, and the items of a List in its place."""
    for document in documents:
        if isinstance(document, dict):
            is_list = str(document.get("kind")).endswith("List") and isinstance(document.get("items"), list)
            yield from iter_manifests(document["items"]) if is_list else (document,)


def iter_nested_mappings(value: Any) -> Iterator[dict[str, Any]]:
    """Yield every mapping in a value, parents first. The caller may change each one."""
    if isinstance(value, dict):
        yield value
        value = list(value.values())
    if isinstance(value, list):
        for child in value:
            yield from iter_nested_mappings(child)


def ensure_mapping(parent: dict[str, Any], *keys: str) -> dict[str, Any]:
    """Return the mapping at a path, and create it if it is missing or null."""
    for key in keys:
        if not isinstance(parent.get(key), dict):
            parent[key] = {}
        parent = parent[key]
    return parent


def iter_differences(
    old: Any, new: Any, path: tuple[str, ...] = ()
) -> Iterator[tuple[tuple[str, ...], Any, Any]]:
    """Yield the path and both values of each difference. An absent value is `MISSING`."""
    if old == new:
        return
    if isinstance(old, dict) and isinstance(new, dict):
        for key in {**old, **new}:
            yield from iter_differences(old.get(key, MISSING), new.get(key, MISSING), (*path, str(key)))
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, (old_item, new_item) in enumerate(zip(old, new, strict=True)):
            yield from iter_differences(old_item, new_item, (*path, str(index)))
    else:
        yield path, old, new


def _build_value(event: Any, events: Iterator[Any], anchors: dict[str, Any], *, is_key: bool = False) -> Any:
    if isinstance(event, yaml.AliasEvent):
        if event.anchor not in anchors:
            raise yaml.YAMLError("an alias refers to an undefined anchor")
        return deepcopy(anchors[event.anchor])
    value: Any
    if isinstance(event, yaml.SequenceStartEvent):
        value = [_build_value(child, events, anchors) for child in _iter_children(events)]
    elif isinstance(event, yaml.MappingStartEvent):
        value = _build_mapping(events, anchors)
    elif (event.tag is None and event.implicit[0]) or event.tag in _TYPED_TAGS:
        value = None if event.value in _NULLS and not is_key else Plain(event.value)
    else:
        value = str(event.value)
    if event.anchor:
        anchors[event.anchor] = value
    return value


def _iter_children(events: Iterator[Any]) -> Iterator[Any]:
    while not isinstance(event := next(events), yaml.CollectionEndEvent):
        yield event


def _build_mapping(events: Iterator[Any], anchors: dict[str, Any]) -> dict[str, Any]:
    mapping: dict[str, Any] = {}
    for event in _iter_children(events):
        key = _build_value(event, events, anchors, is_key=True)
        value = _build_value(next(events), events, anchors)
        if isinstance(key, dict | list):
            raise yaml.YAMLError("a mapping or a list is used as a key")
        if isinstance(key, Plain) and key == "<<":
            for merged in value if isinstance(value, list) else [value]:
                mapping = {**merged, **mapping}
        else:
            mapping[key] = value
    return mapping


def _resolve_tag(text: str) -> str:
    return _RESOLVER.resolve(yaml.ScalarNode, text, (True, False))


def _build_node(value: Any, *, is_key: bool = False) -> yaml.Node:
    if isinstance(value, dict):
        pairs = [(_build_node(key, is_key=True), _build_node(child)) for key, child in value.items()]
        return yaml.MappingNode(f"{_TAG}map", pairs, flow_style=False)
    if isinstance(value, list | tuple):
        return yaml.SequenceNode(f"{_TAG}seq", [_build_node(child) for child in value], flow_style=False)
    if value is None or isinstance(value, bool | int | float):
        value = Plain("null" if value is None else str(value).lower())
    text = str(value)
    is_word = text.isidentifier() and len(text) > 1 and _resolve_tag(text) == f"{_TAG}str"
    if isinstance(value, Plain) or (is_key and is_word):
        return yaml.ScalarNode(_resolve_tag(text), text)
    return yaml.ScalarNode(f"{_TAG}str", text, style="|" if "\n" in text else '"')
