"""Shares identical fields between pods of the same owner, to save memory and time on large clusters."""

from typing import Any, cast

from clusterspec.core.jsonobjects import JsonObject


class PodFieldDeduplicator:
    """Makes pods of the same owner share their equal fields. Usable as a JSON ``object_hook``.

    A change to a shared field affects all of these pods, so only secret redaction (scrubbing) may modify them.
    """

    def __init__(self) -> None:
        self._first_pod_by_owner: dict[object, JsonObject] = {}

    def __call__(self, item: JsonObject) -> JsonObject:
        """Return the object. A pod's fields are shared with the first pod of the same owner where equal."""
        if "spec" in item and item.get("kind", "Pod") == "Pod" and (owner := _owner_of_pod(item)):
            first = self._first_pod_by_owner.setdefault(owner, item)
            if first is not item:
                _share_equal_fields(item, first)
        return item


def _owner_of_pod(item: Any) -> object:
    try:
        return item["spec"]["containers"] and (
            item["metadata"]["namespace"],
            item["metadata"]["ownerReferences"][0]["name"],
        )
    except LookupError, TypeError:
        return None


def _share_equal_fields(mapping: JsonObject, sibling: JsonObject) -> None:
    for key, value in mapping.items():
        other = sibling.get(key)
        if value == other:
            mapping[key] = other
        elif isinstance(value, dict) and isinstance(other, dict):
            _share_equal_fields(cast("JsonObject", value), cast("JsonObject", other))
        # Scrubbing visits a shared list once, but would scrub an env entry twice if two lists shared it.
        elif isinstance(value, list) and isinstance(other, list) and key != "env":
            for element, sibling_element in zip(
                cast("list[Any]", value), cast("list[Any]", other), strict=False
            ):
                if isinstance(element, dict) and isinstance(sibling_element, dict):
                    _share_equal_fields(cast("JsonObject", element), cast("JsonObject", sibling_element))
