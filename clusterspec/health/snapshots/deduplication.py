"""Lets the pods of one owner share their equal parts, which are most of a large cluster's memory and time."""

from __future__ import annotations

from typing import Any, cast

from clusterspec.jsonobjects import JsonObject


class Siblings:
    """Call it with each object, or give it to `json` as ``object_hook``. Only scrubbing may change them afterwards."""

    def __init__(self) -> None:
        self._first: dict[object, JsonObject] = {}

    def __call__(self, item: JsonObject) -> JsonObject:
        """Return the object; if it is a pod, with the parts of the first one that has its owner."""
        if "spec" in item and item.get("kind", "Pod") == "Pod" and (owner := _owner_of_pod(item)):
            first = self._first.setdefault(owner, item)
            if first is not item:
                _share(item, first)
        return item


def _owner_of_pod(item: Any) -> object:
    try:
        return item["spec"]["containers"] and (
            item["metadata"]["namespace"],
            item["metadata"]["ownerReferences"][0]["name"],
        )
    except (LookupError, TypeError):
        return None


def _share(mapping: JsonObject, sibling: JsonObject) -> None:
    for key, value in mapping.items():
        other = sibling.get(key)
        if value == other:
            mapping[key] = other
        elif isinstance(value, dict) and isinstance(other, dict):
            _share(cast("JsonObject", value), cast("JsonObject", other))
        # Scrubbing passes a shared list once, but would reduce a variable that two lists share twice.
        elif isinstance(value, list) and isinstance(other, list) and key != "env":
            for element, its_twin in zip(cast("list[Any]", value), cast("list[Any]", other), strict=False):
                if isinstance(element, dict) and isinstance(its_twin, dict):
                    _share(cast("JsonObject", element), cast("JsonObject", its_twin))
