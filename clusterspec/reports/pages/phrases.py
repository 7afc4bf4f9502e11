"""Replaces generic phrases in Gherkin text with one cluster's values, for ``specification.html``.

For example, "the issuer in the inventory" becomes the name of that issuer. ``phrases.toml`` maps each phrase
to a template. All values come from the run record, which contains no secrets. A phrase stays unchanged if the
record lacks its value.
"""

import json
import re
import tomllib
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from clusterspec.core import paths, text
from clusterspec.core.jsonobjects import list_or_empty, mapping_or_empty
from clusterspec.core.suites import FEATURES
from clusterspec.reports.record.model import Scenario, Step, Verdict

NODE_NEEDS_TAGS = frozenset({"nodes", "workers", "control-planes", "probe"})
"""The ``@needs:`` values of scenarios that record which nodes they skipped."""
SKIPPED_NODE_REASON = "optional, and away"
"""The reason that is recorded for a skipped optional node."""
EVERY_FEATURE = "steps"
"""The table in ``phrases.toml`` that applies to the steps of every feature."""

_PLATFORM_STEP_PREFIX = re.compile(r"\Aon the (?:reference|roadmap's) platform, ")
"""Begins a platform-specific step. Older saved runs contain the second form."""
_PLACEHOLDER = re.compile(r"\{([^{}]+)\}")
_KEY = re.compile(r"\{([a-z_]+(?:\.[\w-]+)+)\}")
"""Matches an inventory key written directly in a feature, such as {cluster.domain}."""
_TIMEOUT_IN_ERROR = re.compile(
    r"\Aexpected: .*?, within ([\d.]+) s(?:, and then for \S+ s)?\nlast observed: ", re.DOTALL
)
"""Extracts the timeout of a failed wait, which is recorded only in its error message."""
_SECONDS = re.compile(r"\d+(?:\.\d+)?s")
_REDACTED = "[redacted"
_ROLES = {"worker": "worker", "controlplane": "control-plane node"}
_ORDINALS: tuple[str, ...] = (
    "first",
    "second",
    "third",
    "fourth",
    "fifth",
    "sixth",
    "seventh",
    "eighth",
    "ninth",
    "tenth",
)
_MAX_LIST_ITEMS = 12
"""Maximum list length in a step. The page header lists all nodes and planned websites."""


class TextSegment(NamedTuple):
    """A part of a sentence; ``filled`` if it is a value of this cluster."""

    text: str
    filled: bool = False


TextSegments = tuple[TextSegment, ...]
Lookup = Callable[[str], str | None]
"""Takes the name of a template's placeholder, and returns its value or None."""


class PhraseFiller:
    """Fills one run's values into titles and steps. ``settings`` is the flattened inventory (`Run.settings`)."""

    def __init__(self, settings: Mapping[str, str]) -> None:
        self._settings = settings
        self.nodes = self._list_tables("nodes")
        services = self._list_tables("services")
        self.hosts = sorted({service["host"] for service in services if "host" in service})
        uploads = [
            f"{service['upload_megabytes']} MB to {service['host']}"
            for service in services
            if "host" in service and service.get("upload_megabytes", "0") != "0"
        ]
        pools = [
            f"{pool.get('name')} ({_format_setting(pool.get('addresses', ''))})"
            for pool in self._list_tables("pools")
        ]
        self._derived = {
            "hosts": _format_list(self.hosts),
            "uploads": _format_list(uploads),
            "pools": _format_list(pools),
            "directory": settings.get(f"acme.{settings.get('acme.environment')}.directory"),
        }
        self._all_node_values = _build_node_values(self.nodes)

    def feature(self, scenario: Scenario) -> TextSegments:
        """Return the title of a scenario's feature with this cluster's values."""
        return _apply_phrases(
            scenario.feature, _get_feature_phrases(scenario), self._make_lookup(self._all_node_values)
        )

    def title(self, scenario: Scenario) -> TextSegments:
        """Return a scenario's title with values. Common phrases such as "the API VIP" are filled only in steps."""
        return _apply_phrases(
            scenario.name, _get_feature_phrases(scenario), self._make_lookup(self._get_node_values(scenario))
        )

    def step(self, scenario: Scenario, step: Step) -> TextSegments:
        """Return a step's text with values, or nothing if the step does not apply to this cluster."""
        original, shipped = step.text, scenario.feature_file in _list_shipped_features()
        if shipped and self._settings and _PLATFORM_STEP_PREFIX.match(original):
            if not self.conventions:
                return ()
            original = _PLATFORM_STEP_PREFIX.sub("", original)
        local_values = {
            **self._get_node_values(scenario),
            "wait": _format_shared_timeout(step),
            "websites": self._format_websites(step),
        }
        example_row = scenario.id.partition("[")[2].removesuffix("]").lower()
        phrases = (*_get_feature_phrases(scenario), *(load_phrases()[EVERY_FEATURE] if shipped else ()))
        sentence = _apply_phrases(original, phrases, self._make_lookup(local_values, example_row))
        return _replace_phrase(sentence, _KEY, lambda match: _fill_template(match[0], self._settings.get))

    @property
    def conventions(self) -> bool:
        """Whether platform-specific checks are enabled, as in `ParsedInventory.conventions`."""
        configured = self._settings.get("cluster.conventions")
        return "node.services" in self._settings if configured is None else configured == "true"

    def _make_lookup(self, local_values: Mapping[str, str | None], example_row: str = "") -> Lookup:
        """Try the inventory, then `local_values`, then derived values. `<row>` in a key is the example row."""

        def value(name: str) -> str | None:
            if (setting := self._settings.get(name.replace("<row>", example_row))) is not None:
                return _format_setting(setting)
            return local_values.get(name) or self._derived.get(name)

        return value

    def _list_tables(self, section: str) -> list[dict[str, str]]:
        """Return the TOML tables of an inventory section, in file order. Table names may contain dots."""
        tables: dict[str, dict[str, str]] = {}
        for key, value in self._settings.items():
            if key.startswith(f"{section}."):
                name, _, field = key.rpartition(".")
                tables.setdefault(name, {})[field] = value
        return list(tables.values())

    def _get_node_values(self, scenario: Scenario) -> Mapping[str, str | None]:
        """Return the placeholder values for the nodes that a scenario checked.

        The result is empty if the cluster has optional nodes and the scenario does not record which ones it skipped.
        """
        if self._settings.get("cluster.optional_nodes", "[]") == "[]":
            return self._all_node_values
        needs = {tag.removeprefix("needs:").partition("=")[0] for tag in scenario.tags if "needs:" in tag}
        if needs.isdisjoint(NODE_NEEDS_TAGS):
            return {}
        skipped_nodes = {
            name for gap in scenario.not_judged if gap.why == SKIPPED_NODE_REASON for name in gap.names
        }
        return _build_node_values([node for node in self.nodes if node.get("name") not in skipped_nodes])

    def _format_websites(self, step: Step) -> str | None:
        """List the hosts of the routes that a passed step observed, together with the inventory's hosts."""
        if not step.observations or step.verdict is not Verdict.PASS:
            return None
        published = set(_extract_route_hosts(step.observations[0].fact))
        return _format_list(sorted({*published, *self.hosts})) if published else None


def list_timeouts(step: Step) -> list[str]:
    """The time limit of each wait of a step."""
    timeouts = [observation.within for observation in step.observations]
    if failed_wait := _TIMEOUT_IN_ERROR.match(step.error):
        timeouts.append(float(failed_wait[1]))
    return [_format_seconds(seconds) for seconds in timeouts if seconds]


@cache
def load_phrases() -> dict[str, list[tuple[re.Pattern[str], str]]]:
    """Load each feature's phrase patterns and their replacement templates."""
    document = tomllib.loads(Path(__file__).with_suffix(".toml").read_text("utf-8"))
    return {
        name: [(re.compile(key), template) for key, template in phrases.items()]
        for name, phrases in document.items()
    }


@cache
def _list_shipped_features() -> dict[str, str]:
    """Map shipped feature files to their names. Users' features are excluded: their phrases may differ."""
    folder = paths.FEATURES
    files = (file.relative_to(folder).as_posix() for file in folder.rglob("*.feature"))
    return {f"{FEATURES}/{file}": file.removesuffix(".feature") for file in files}


def _get_feature_phrases(scenario: Scenario) -> Sequence[tuple[re.Pattern[str], str]]:
    feature = _list_shipped_features().get(scenario.feature_file)
    return load_phrases().get(feature, ()) if feature else ()


def _apply_phrases(
    original: str, phrases: Sequence[tuple[re.Pattern[str], str]], lookup: Lookup
) -> TextSegments:
    sentence: TextSegments = (TextSegment(original),)
    for phrase, template in phrases:
        if phrase.search(original):
            sentence = _replace_phrase(
                sentence,
                phrase,
                lambda match, template=template: _fill_template(match.expand(template), lookup),
            )
    return sentence


def _replace_phrase(
    sentence: TextSegments,
    phrase: re.Pattern[str],
    substitute: Callable[[re.Match[str]], TextSegments | None],
) -> TextSegments:
    """Replace each match of a phrase that has a replacement. Values that were filled in are not searched."""
    parts: list[TextSegment] = []
    for segment in sentence:
        offset = 0
        for match in () if segment.filled else phrase.finditer(segment.text):
            if replacement := substitute(match):
                parts += [TextSegment(segment.text[offset : match.start()]), *replacement]
                offset = match.end()
        parts.append(segment._replace(text=segment.text[offset:]))
    return tuple(segment for segment in parts if segment.text)


def _fill_template(template: str, lookup: Lookup) -> TextSegments | None:
    """Fill in a template's ``{name}`` placeholders. Return None unless all their values are known."""
    parts: list[TextSegment] = []
    for index, part in enumerate(_PLACEHOLDER.split(template)):
        if index % 2 == 0:
            parts.append(TextSegment(part))
        elif (resolved := lookup(part)) and _REDACTED not in resolved:
            parts.append(TextSegment(resolved, filled=True))
        else:
            return None
    return tuple(parts)


def _build_node_values(nodes: Sequence[Mapping[str, str]]) -> dict[str, str | None]:
    if not all("name" in node and "address" in node for node in nodes):
        return {}
    placeholders = {
        "nodes": _format_list([node["name"] for node in nodes]),
        "node count": str(len(nodes)) if nodes else None,
        "addresses": _format_list([f"{node['address']} on {node['name']}" for node in nodes]),
    }
    for role, noun in _ROLES.items():
        role_nodes = [node for node in nodes if node.get("role") == role]
        nodes_by_ordinal = dict(zip(_ORDINALS, role_nodes, strict=False))
        if role_nodes:
            nodes_by_ordinal["last"] = role_nodes[-1]
        for nth, node in nodes_by_ordinal.items():
            placeholders |= {f"{nth} {noun}": node["name"], f"{nth} {noun}'s address": node["address"]}
    return placeholders


def _extract_route_hosts(fact: Any) -> Iterator[str]:
    for route in list_or_empty(fact):
        yield from map(str, list_or_empty(mapping_or_empty(route, "fields").get("hosts")))


def _format_shared_timeout(step: Step) -> str | None:
    timeouts = list_timeouts(step)
    if len(set(timeouts)) != 1:
        return None
    return f"{timeouts[0]} each" if len(timeouts) > 1 else timeouts[0]


def _format_list(items: list[str]) -> str | None:
    return text.join_with_and(items, _MAX_LIST_ITEMS) if items else None


def _format_setting(setting: str) -> str:
    """Format an inventory value for use in a sentence."""
    if _SECONDS.fullmatch(setting):
        return _format_seconds(float(setting[:-1]))
    try:
        items = json.loads(setting) if setting.startswith("[") else None
    except ValueError:
        return setting
    return setting if items is None else text.join_with_and([*map(str, items)], limit=len(items))


def _format_seconds(seconds: float) -> str:
    """Format seconds in the largest unit that is exact, unlike `text.format_duration`, which rounds."""
    units = {size: unit for size, unit in ((86400, "days"), (3600, "h"), (60, "min")) if seconds > size}
    return "{:.10g} {}".format(*text.find_exact_unit(seconds, {**units, 1: "s"}))
