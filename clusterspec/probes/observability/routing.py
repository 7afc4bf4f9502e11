"""Resolve an alert's labels to Alertmanager receivers, like `amtool config routes test`.

`configuration` is always the parsed configuration that Alertmanager's API returns.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.outcomes import CannotObserve

_MATCHER = re.compile(r'"?([^"=!]+)"?(=~|!~|!=|=)"(.*)"', re.DOTALL)
"""A matcher in the normalised form that Alertmanager prints."""
_POSIX_CHARACTER_CLASSES = {
    "alpha": "A-Za-z",
    "digit": "0-9",
    "alnum": "A-Za-z0-9",
    "lower": "a-z",
    "upper": "A-Z",
    "xdigit": "0-9A-Fa-f",
}


def compile_go_regex(expression: str, what: str = "") -> re.Pattern[str]:
    """Compile a Go regular expression. `what` describes it in error messages. Raises CannotObserve."""
    pattern = re.sub(r"\[:(\w+):\]", lambda name: _POSIX_CHARACTER_CLASSES.get(name[1], name[0]), expression)
    try:
        return re.compile(pattern)
    except re.error as error:
        what = what or f"the regular expression {expression}"
        raise CannotObserve(what, "this machine", f"not understood: {error}") from None


@dataclass(frozen=True, slots=True)
class Matcher:
    """A condition on one label. operator: "=", "!=", "=~" or "!~"."""

    label: str
    operator: str
    value: str

    def accepts(self, value: str) -> bool:
        """Return whether a label value satisfies the matcher; a missing label is "". Raises CannotObserve."""
        same = self._matches(value) if "~" in self.operator else value == self.value
        return same is not self.operator.startswith("!")

    def _matches(self, value: str) -> bool:
        return compile_go_regex(self.value, f"the matcher {self}").fullmatch(value) is not None

    def __str__(self) -> str:
        return f'{self.label}{self.operator}"{self.value}"'


@dataclass(frozen=True, slots=True)
class Receiver:
    """An Alertmanager receiver.

    A receiver without `integrations`, such as "webhook", discards its alerts. `resolves` is true if any integration
    has `send_resolved` enabled.
    """

    name: str
    integrations: frozenset[str]
    resolves: bool


@dataclass(frozen=True, slots=True)
class Route:
    """The final route that an alert matches, with its mute and active time intervals and its `group_wait`."""

    receiver: Receiver
    muted: tuple[str, ...]
    active: tuple[str, ...]
    wait: str


def resolve_routes(configuration: JsonObject, labels: Mapping[str, str]) -> tuple[Route, ...]:
    """Return the routes of an alert with these labels."""
    receivers_by_name = {item["name"]: _parse_receiver(item) for item in get_list(configuration, "receivers")}
    return tuple(
        Route(
            receivers_by_name[route["receiver"]],
            tuple(route.get("mute_time_intervals") or ()),
            tuple(route.get("active_time_intervals") or ()),
            route.get("group_wait", ""),
        )
        for route in _match_routes(get_mapping(configuration, "route"), labels, {})
    )


def list_matched_labels(route: JsonObject) -> set[str]:
    """Return the label names in the matchers of a route and of all its child routes."""
    return {matcher.label for matcher in parse_matchers(route)}.union(
        *map(list_matched_labels, get_list(route, "routes"))
    )


def matches_all(conditions: Iterable[Matcher], labels: Mapping[str, str]) -> bool:
    """Return whether the labels satisfy all matchers. Raises CannotObserve."""
    return all(matcher.accepts(labels.get(matcher.label, "")) for matcher in conditions)


def resolve_receivers(configuration: JsonObject, labels: Mapping[str, str]) -> tuple[Receiver, ...]:
    """Return the receivers of an alert with these labels."""
    return tuple(route.receiver for route in resolve_routes(configuration, labels))


def possible_receivers(
    configuration: JsonObject, values: Mapping[str, Collection[str]]
) -> dict[Receiver, frozenset[str]]:
    """Return every receiver that an alert may reach when its labels are only partly known.

    `values` gives the possible values of each known label, where "" means absent. Other labels may have any value.
    The result maps each receiver to the uncertain labels that decide whether the alert reaches it.
    """
    receivers_by_name = {item["name"]: _parse_receiver(item) for item in get_list(configuration, "receivers")}
    reachable: dict[Receiver, frozenset[str]] = {}
    for name, labels in _match_possible_routes(get_mapping(configuration, "route"), values, "", frozenset()):
        reachable.setdefault(receivers_by_name[name], labels)
    return reachable


def _match_possible_routes(
    route: JsonObject, values: Mapping[str, Collection[str]], inherited: str, depends_on: frozenset[str]
) -> Iterator[tuple[str, frozenset[str]]]:
    """Yield each receiver below a matched route, with the uncertain labels that decide whether it is reached."""
    receiver, has_certain_match = route.get("receiver") or inherited, False
    for child in get_list(route, "routes"):
        outcomes = [(matcher.label, _outcomes(matcher, values)) for matcher in parse_matchers(child)]
        if any(True not in possible for _, possible in outcomes):  # the child cannot match
            continue
        uncertain_labels = frozenset(label for label, possible in outcomes if False in possible)
        yield from _match_possible_routes(child, values, receiver, depends_on | uncertain_labels)
        if not uncertain_labels and not child.get("continue"):
            return
        has_certain_match = has_certain_match or not uncertain_labels
        depends_on |= uncertain_labels  # they may also decide whether the later routes are reached
    if not has_certain_match:
        yield receiver, depends_on


def _outcomes(matcher: Matcher, values: Mapping[str, Collection[str]]) -> set[bool]:
    if matcher.label in values:
        return {matcher.accepts(value) for value in values[matcher.label]}
    return {matcher.accepts("")} if "~" in matcher.operator and matcher.value == ".*" else {True, False}


def _parse_receiver(item: JsonObject) -> Receiver:
    kinds = {
        key.removesuffix("_configs"): item[key] for key in item if key.endswith("_configs") and item[key]
    }
    resolves = any(config.get("send_resolved") for configs in kinds.values() for config in configs)
    return Receiver(item["name"], frozenset(kinds), resolves)


def _match_routes(route: JsonObject, labels: Mapping[str, str], parent: JsonObject) -> list[JsonObject]:
    if not matches_all(parse_matchers(route), labels):
        return []
    # Time intervals are not inherited.
    inherited = {
        key: parent[key] for key in ("receiver", "group_wait") if key in parent and not route.get(key)
    }
    effective_route, matched_routes = {**route, **inherited}, list[JsonObject]()
    for child in get_list(route, "routes"):
        child_routes = _match_routes(child, labels, effective_route)
        matched_routes += child_routes
        if child_routes and not child.get("continue"):
            break
    return matched_routes or [effective_route]


def parse_matchers(item: JsonObject, side: str = "") -> Iterator[Matcher]:
    """Yield the matchers of a route, or an inhibit rule's "source_" or "target_" side. Raises CannotObserve."""
    for key, operator in ((f"{side}match", "="), (f"{side}match_re", "=~")):
        yield from (Matcher(label, operator, str(value)) for label, value in get_mapping(item, key).items())
    for text in map(str, item.get(f"{side}matchers") or ()):
        if (match := _MATCHER.fullmatch(text)) is None:
            raise CannotObserve(f"the matcher {text}", "this machine", "not understood")
        value = re.sub(r"\\(.)", lambda escape: "\n" if escape[1] == "n" else escape[1], match[3])
        yield Matcher(match[1], match[2], value)
