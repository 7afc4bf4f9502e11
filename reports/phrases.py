"""Puts the values of one cluster into the sentences of features: "the planned issuer" becomes its name.

``phrases.toml`` says which words stand for which value. Every value comes from the record of the run, which has no
secrets. Words whose value the record lacks stay as they are.
"""

from __future__ import annotations

import json
import re
import tomllib
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple, cast

from clusterspec import paths, text
from clusterspec.reports.model import Scenario, Step, Verdict
from clusterspec.suites import FEATURES

ABOUT_NODES = frozenset({"nodes", "workers", "control-planes", "probe"})
"""The ``@needs:`` values of scenarios that record which nodes they skipped."""
AWAY = "optional, and away"
"""The reason that is recorded for a skipped optional node."""
EVERY_FEATURE = "steps"
"""The table in ``phrases.toml`` that applies to the steps of every feature."""

_ON_THE_PLATFORM = "on the roadmap's platform, "
_NAME = re.compile(r"\{([^{}]+)\}")
_KEY = re.compile(r"\{([a-z_]+(?:\.[\w-]+)+)\}")
"""Matches an inventory key written directly in a feature, such as {cluster.domain}."""
_LIMIT = re.compile(
    r"\Aexpected: .*?, within ([\d.]+) s(?:, and then for \S+ s)?\nlast observed: ", re.DOTALL
)
"""Extracts the timeout of a failed wait, which is recorded only in its error message."""
_SECONDS = re.compile(r"\d+(?:\.\d+)?s")
_REDACTED = "[redacted"
_ROLES = {"worker": "worker", "controlplane": "control-plane node"}
_ORDINALS = ("first", "second", "third", "fourth", "fifth", "sixth", "seventh", "eighth", "ninth", "tenth")
_LISTED = 12
"""Maximum list length in a step. The page header lists all nodes and planned websites."""


class Words(NamedTuple):
    """A part of a sentence; ``filled`` if it is a value of this cluster."""

    text: str
    filled: bool = False


Sentence = tuple[Words, ...]
Lookup = Callable[[str], str | None]


class Values:
    """The values of one run. settings: the keys of its inventory, as in `Run.settings`."""

    def __init__(self, settings: Mapping[str, str]) -> None:
        self._settings = settings
        self.nodes = self._tables("nodes")
        services = self._tables("services")
        self.hosts = sorted({each["host"] for each in services if "host" in each})
        uploads = [
            f"{each['upload_megabytes']} MB to {each['host']}"
            for each in services
            if "host" in each and each.get("upload_megabytes", "0") != "0"
        ]
        pools = [f"{each.get('name')} ({_said(each.get('addresses', ''))})" for each in self._tables("pools")]
        self._derived = {
            "hosts": _listed(self.hosts),
            "uploads": _listed(uploads),
            "pools": _listed(pools),
            "directory": settings.get(f"acme.{settings.get('acme.environment')}.directory"),
        }
        self._of_all_nodes = _of_nodes(self.nodes)

    def feature(self, scenario: Scenario) -> Sentence:
        """Return the title of a scenario's feature with this cluster's values."""
        return _with_phrases(scenario.feature, _phrases_of(scenario), self._lookup(self._of_all_nodes))

    def title(self, scenario: Scenario) -> Sentence:
        """Return a scenario's title with values. Common phrases such as "the API VIP" are filled only in steps."""
        return _with_phrases(scenario.name, _phrases_of(scenario), self._lookup(self._nodes_of(scenario)))

    def step(self, scenario: Scenario, step: Step) -> Sentence:
        """Return a step's text with values, or nothing if the step does not apply to this cluster."""
        written, shipped = step.text, scenario.feature_file in _shipped()
        if shipped and self._settings and written.startswith(_ON_THE_PLATFORM):
            if not self.conventions:
                return ()
            written = written.removeprefix(_ON_THE_PLATFORM)
        own = {**self._nodes_of(scenario), "wait": _one_limit(step), "websites": self._websites(step)}
        row = scenario.id.partition("[")[2].removesuffix("]").lower()
        phrases = (*_phrases_of(scenario), *(table()[EVERY_FEATURE] if shipped else ()))
        said = _with_phrases(written, phrases, self._lookup(own, row))
        return _replaced(said, _KEY, lambda found: _filled(found[0], self._settings.get))

    @property
    def conventions(self) -> bool:
        """Whether platform-specific checks are enabled, as in `Inventory.conventions`."""
        stated = self._settings.get("cluster.conventions")
        return "node.services" in self._settings if stated is None else stated == "true"

    def _lookup(self, own: Mapping[str, str | None], row: str = "") -> Lookup:
        def value(name: str) -> str | None:
            if (setting := self._settings.get(name.replace("<row>", row))) is not None:
                return _said(setting)
            return own.get(name) or self._derived.get(name)

        return value

    def _tables(self, section: str) -> list[dict[str, str]]:
        """The tables of a section, in the file's order. Their names may have dots."""
        found: dict[str, dict[str, str]] = {}
        for key, value in self._settings.items():
            if key.startswith(f"{section}."):
                name, _, field = key.rpartition(".")
                found.setdefault(name, {})[field] = value
        return list(found.values())

    def _nodes_of(self, scenario: Scenario) -> Mapping[str, str | None]:
        """Return a scenario's node placeholders, or none if it may have skipped optional nodes unrecorded."""
        if self._settings.get("cluster.optional_nodes", "[]") == "[]":
            return self._of_all_nodes
        needs = {tag.removeprefix("needs:").partition("=")[0] for tag in scenario.tags if "needs:" in tag}
        if needs.isdisjoint(ABOUT_NODES):
            return {}
        away = {name for gap in scenario.not_judged if gap.why == AWAY for name in gap.names}
        return _of_nodes([node for node in self.nodes if node.get("name") not in away])

    def _websites(self, step: Step) -> str | None:
        """The hosts of the routes that a step has listed, and the planned ones."""
        match step.observations:
            case [first, *_] if step.verdict is Verdict.PASS and (published := {*_hosts_in(first.fact)}):
                return _listed(sorted({*published, *self.hosts}))
            case _:
                return None


def limits(step: Step) -> list[str]:
    """The time limit of each wait of a step."""
    failed = [float(found[1])] if (found := _LIMIT.match(step.error)) else []
    return [_span(each) for each in (*(seen.within for seen in step.observations), *failed) if each]


@cache
def table() -> dict[str, list[tuple[re.Pattern[str], str]]]:
    """Load each feature's phrase patterns and their replacement templates."""
    written = tomllib.loads(Path(__file__).with_suffix(".toml").read_text("utf-8"))
    return {name: [(re.compile(key), said) for key, said in each.items()] for name, each in written.items()}


@cache
def _shipped() -> dict[str, str]:
    """Map shipped feature files to their names. Users' features are excluded: their phrases may differ."""
    folder = paths.PACKAGE / FEATURES
    files = (file.relative_to(folder).as_posix() for file in folder.rglob("*.feature"))
    return {f"{FEATURES}/{file}": file.removesuffix(".feature") for file in files}


def _phrases_of(scenario: Scenario) -> Sequence[tuple[re.Pattern[str], str]]:
    return table().get(_shipped().get(scenario.feature_file, ""), ())


def _with_phrases(written: str, phrases: Sequence[tuple[re.Pattern[str], str]], value: Lookup) -> Sentence:
    sentence: Sentence = (Words(written),)
    for phrase, said in phrases:
        if phrase.search(written):
            sentence = _replaced(
                sentence, phrase, lambda found, said=said: _filled(found.expand(said), value)
            )
    return sentence


def _replaced(
    sentence: Sentence, phrase: re.Pattern[str], by: Callable[[re.Match[str]], Sentence | None]
) -> Sentence:
    """Replace each match of a phrase that has a replacement. Values that were filled in are not searched."""
    parts: list[Words] = []
    for words in sentence:
        rest = 0
        for found in () if words.filled else phrase.finditer(words.text):
            if said := by(found):
                parts += [Words(words.text[rest : found.start()]), *said]
                rest = found.end()
        parts.append(words._replace(text=words.text[rest:]))
    return tuple(words for words in parts if words.text)


def _filled(said: str, value: Lookup) -> Sentence | None:
    """Fill in a template's ``{name}`` placeholders. Return None unless all their values are known."""
    parts: list[Words] = []
    for place, part in enumerate(_NAME.split(said)):
        if place % 2 == 0:
            parts.append(Words(part))
        elif (found := value(part)) and _REDACTED not in found:
            parts.append(Words(found, filled=True))
        else:
            return None
    return tuple(parts)


def _of_nodes(nodes: Sequence[Mapping[str, str]]) -> dict[str, str | None]:
    if not all("name" in node and "address" in node for node in nodes):
        return {}
    found = {
        "nodes": _listed([node["name"] for node in nodes]),
        "node count": str(len(nodes)) if nodes else None,
        "addresses": _listed([f"{node['address']} on {node['name']}" for node in nodes]),
    }
    for role, noun in _ROLES.items():
        some = [node for node in nodes if node.get("role") == role]
        for nth, node in (*zip(_ORDINALS, some, strict=False), *(("last", node) for node in some[-1:])):
            found |= {f"{nth} {noun}": node["name"], f"{nth} {noun}'s address": node["address"]}
    return found


def _hosts_in(fact: Any) -> Iterator[str]:
    for route in cast("list[Any]", fact) if isinstance(fact, list) else ():
        match route:
            case {"fields": {"hosts": list()}}:
                yield from map(str, route["fields"]["hosts"])
            case _:
                pass


def _one_limit(step: Step) -> str | None:
    found = limits(step)
    return found[0] + " each" * (len(found) > 1) if len({*found}) == 1 else None


def _listed(items: list[str]) -> str | None:
    return text.listed(items, _LISTED) if items else None


def _said(setting: str) -> str:
    """Format an inventory value for use in a sentence."""
    if _SECONDS.fullmatch(setting):
        return _span(float(setting[:-1]))
    try:
        items = json.loads(setting) if setting.startswith("[") else None
    except ValueError:
        return setting
    return setting if items is None else text.listed([*map(str, items)], limit=len(items))


def _span(seconds: float) -> str:
    """Format seconds in the largest unit that is exact, unlike `text.duration`, which rounds."""
    for size, unit in ((86400, "days"), (3600, "h"), (60, "min")):
        if seconds > size and seconds % size == 0:
            return f"{seconds // size:.0f} {unit}"
    return f"{seconds:.10g} s"
