"""Evaluates label and field selectors, both in objects and in list query strings."""

import re
from collections.abc import Callable, Mapping

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, mapping_or_empty

_INTEGER = re.compile(r"-?[0-9]+")
_REQUIREMENT = re.compile(r"(?P<key>[\w./-]+)(?:(?P<operator>==?|!=)(?P<value>[\w./:-]*))?")


def selector_matches(selector: JsonObject | None, labels: Mapping[str, str]) -> bool:
    """Whether a label selector matches; an empty one matches everything, and None nothing."""
    return (
        selector is not None
        and get_mapping(selector, "matchLabels").items() <= labels.items()
        and all(
            meets_requirement(requirement, labels) for requirement in get_list(selector, "matchExpressions")
        )
    )


def meets_requirement(requirement: JsonObject, labels: Mapping[str, str]) -> bool:
    """Whether labels meet one requirement of a label selector or of a node selector."""
    value, operator = labels.get(requirement.get("key", "")), requirement.get("operator")
    operands: list[str] = requirement.get("values") or []
    if operator in {"Gt", "Lt"}:
        if (
            value is None
            or not operands
            or not all(_INTEGER.fullmatch(text) for text in (value, operands[0]))
        ):
            return False
        return int(value) > int(operands[0]) if operator == "Gt" else int(value) < int(operands[0])
    is_present = value in operands if operator in {"In", "NotIn"} else value is not None
    return is_present == (operator in {"In", "Exists"})


def compile_query(labels: str, fields: str) -> Callable[[JsonObject], bool] | None:
    """Return a predicate that applies a `labelSelector` and a `fieldSelector` string to an object.

    Return None if a selector uses anything other than =, ==, != or a test that a key exists.
    """
    by_label, by_field = _parse_selector(labels), _parse_selector(fields)
    if by_label is None or by_field is None:
        return None

    def is_selected(item: JsonObject) -> bool:
        item_labels = mapping_or_empty(item, "metadata", "labels")
        if not all(meets_requirement(requirement, item_labels) for requirement in by_label):
            return False
        return all(meets_requirement(term, _read_field(item, term["key"])) for term in by_field)

    return is_selected


def _parse_selector(selector: str) -> list[JsonObject] | None:
    requirements: list[JsonObject] = []
    for term in filter(None, selector.split(",")):
        match = _REQUIREMENT.fullmatch(term.strip())
        if match is None:
            return None
        operator = {None: "Exists", "!=": "NotIn"}.get(match["operator"], "In")
        requirements.append({"key": match["key"], "operator": operator, "values": [match["value"]]})
    return requirements


def _read_field(item: JsonObject, path: str) -> dict[str, str]:
    *parent_keys, last = path.split(".")
    value = mapping_or_empty(item, *parent_keys).get(last, "")
    return {path: str(value).lower() if isinstance(value, bool) else str(value)}
