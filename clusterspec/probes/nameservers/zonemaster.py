"""Test the delegation of a domain with zonemaster-cli."""

import shlex
from dataclasses import dataclass, field
from typing import Any, cast

from clusterspec.core.json_limits import load_json
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty, require_object_list
from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.vantage import Vantage

SERIOUS_LEVELS = ("WARNING", "ERROR", "CRITICAL")
"""The levels of findings that are returned."""
TIMEOUT_SECONDS = 150.0
_RESULTS = "results"


@dataclass(frozen=True, slots=True)
class Message:
    """A Zonemaster log entry. Entries are equal if they have the same `tag`, Zonemaster's message identifier."""

    tag: str
    level: str = field(compare=False)
    module: str = field(default="", compare=False)
    arguments: str = field(default="", compare=False)

    def __str__(self) -> str:
        return f"{self.level} {self.module}:{self.tag}" + (f" ({self.arguments})" if self.arguments else "")


@dataclass(frozen=True, slots=True)
class Report:
    """A Zonemaster result.

    `findings` has the messages at one of `SERIOUS_LEVELS`; `entries` counts those of all levels.
    """

    findings: tuple[Message, ...]
    entries: int = field(default=0, compare=False)

    def __str__(self) -> str:
        return "\n".join(
            [f"{len(self.findings)} of {self.entries} findings are serious", *map(str, self.findings)]
        )


def check_delegation(vantage: Vantage, domain: str, *, root: str | None = None) -> Report:
    """Run Zonemaster for a domain over IPv4, with a timeout of 150 seconds.

    `root` is the address of the root name server to use, or None for the public root servers.

    Raises:
        CannotObserve: the program is missing, did not end, or had no result.

    """
    what = f"the delegation of {domain}"
    process = vantage.run(("sh", "-c", _build_script(domain, root)), timeout=TIMEOUT_SECONDS)
    try:
        entries = _parse_entries(process.stdout)
    except ValueError, KeyError:
        raise CannotObserve(what, vantage.name, str(process)) from None
    if not entries:
        raise CannotObserve(what, vantage.name, "Zonemaster had no result")
    messages = (
        Message(
            str(entry.get("tag")),
            str(entry.get("level")),
            str(entry.get("module", "")),
            _format_arguments(entry.get("args")),
        )
        for entry in entries
        if entry.get("level") in SERIOUS_LEVELS
    )
    return Report(tuple(sorted(messages, key=str)), len(entries))


def _build_script(domain: str, root: str | None) -> str:
    argv = ["zonemaster-cli", "--no-ipv6", "--json", "--raw", "--level", "INFO", domain]
    if root is None:
        return shlex.join(argv)
    # The program needs the hints as a file; it is removed afterwards.
    hints = f". 3600 IN NS a.root.\na.root. 3600 IN A {root}\n"
    return (
        f'file=$(mktemp) && trap \'rm -f "$file"\' EXIT && printf %s {shlex.quote(hints)} >"$file" && '
        f'{shlex.join(argv[:-1])} --hints "$file" {shlex.quote(domain)}'
    )


def _parse_entries(text: str) -> list[JsonObject]:
    """Parse Zonemaster's log, which is a list or, in newer releases, an object that contains the list."""
    parsed: Any = load_json(text)
    return require_object_list(cast("JsonObject", parsed)[_RESULTS] if isinstance(parsed, dict) else parsed)


def _format_arguments(arguments: Any) -> str:
    return ", ".join(f"{key}={value}" for key, value in sorted(mapping_or_empty(arguments).items()))[:300]
