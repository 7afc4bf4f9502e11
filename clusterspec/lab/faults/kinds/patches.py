"""JSON merge patches (RFC 7396): apply and reverse them, with an extension for elements of lists.

A plain merge patch can only replace a list or a string as a whole; `EACH_ELEMENT`, `Also` and `TextReplaced` edit the
existing value.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, TypeGuard, cast

from clusterspec.lab.faults.placeholders import expand_json, expand_text
from clusterspec.target.target import Target

Json = dict[str, Any]
Replacements = tuple[tuple[str, str], ...]
EACH_ELEMENT = "*"
"""A patch key that applies its value to every element of a list."""


@dataclass(frozen=True, slots=True)
class TextReplaced:
    """A patch value that replaces all matches in a string, or in each string of a list. No match is not an error.

    Each of `pairs` is a regular expression and its replacement.
    """

    pairs: Replacements


@dataclass(frozen=True, slots=True)
class Also:
    """A patch value that appends list elements. An element with a "name" replaces any element of that name."""

    elements: tuple[Any, ...]


def resolve_patch(target: Target, current: Any, patch: Any) -> Any:
    """Resolve `EACH_ELEMENT`, `TextReplaced` and `Also` against an object, and return a plain JSON merge patch.

    Placeholders are expanded in all strings (`faults.placeholders`).

    Raises:
        LookupError: the patch contains `EACH_ELEMENT` where the object has no list, or a placeholder has no value.

    """
    if isinstance(patch, TextReplaced):
        return current if current is None else _replace_text(target, current, patch.pairs)
    if isinstance(patch, Also):
        additions = expand_json(target, patch.elements)
        names = {element["name"] for element in additions if _is_object(element)}
        kept = [
            element for element in current or () if not _is_object(element) or element["name"] not in names
        ]
        return [*kept, *additions]
    if not _is_object(patch):
        return expand_json(target, patch)
    if EACH_ELEMENT in patch:
        if not isinstance(current, list):
            raise LookupError(
                f"the patched field is not a list, so the patch cannot change {', '.join(sorted(patch[EACH_ELEMENT]))}"
            )
        elements = cast("list[Json]", current)
        return [
            apply_patch(element, resolve_patch(target, element, patch[EACH_ELEMENT])) for element in elements
        ]
    fields: Mapping[str, Any] = current if _is_object(current) else {}
    return {
        expand_text(target, key): resolve_patch(target, fields.get(key), field_patch)
        for key, field_patch in patch.items()
    }


def invert_patch(current: Mapping[str, Any], patch: Mapping[str, Any]) -> Json:
    """Return the merge patch that undoes ``patch``, given the unpatched object."""
    undo: Json = {}
    for key, new_value in patch.items():
        old_value = current.get(key)
        is_nested = _is_object(old_value) and _is_object(new_value)
        undo[key] = invert_patch(current[key], new_value) if is_nested else old_value
    return undo


def apply_patch(current: Mapping[str, Any], patch: Mapping[str, Any]) -> Json:
    """Return an object with a merge patch applied."""
    patched: Json = dict(current)
    for key, new_value in patch.items():
        old_value = patched.get(key)
        if new_value is None:
            patched.pop(key, None)
        elif _is_object(new_value):
            patched[key] = apply_patch(old_value if _is_object(old_value) else {}, new_value)
        else:
            patched[key] = new_value
    return patched


def is_patch_applied(current: Mapping[str, Any], patch: Mapping[str, Any]) -> bool:
    """Return whether a merge patch would not change an object."""
    for key, new_value in patch.items():
        old_value = current.get(key)
        if _is_object(new_value):
            if not is_patch_applied(old_value if _is_object(old_value) else {}, new_value):
                return False
        elif old_value != new_value:
            return False
    return True


def _replace_text(target: Target, current: Any, pairs: Replacements) -> Any:
    if isinstance(current, list):
        return [_replace_text(target, element, pairs) for element in cast("list[Any]", current)]
    for pattern, replacement in pairs:
        current = re.sub(
            expand_text(target, pattern, escaped=True),
            expand_text(target, replacement),
            current,
            flags=re.MULTILINE,
        )
    return current


def _is_object(value: object) -> TypeGuard[Mapping[str, Any]]:
    return isinstance(value, Mapping)
