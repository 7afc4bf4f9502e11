"""Test the delegation of a domain with zonemaster-cli."""

from __future__ import annotations

import json
import shlex
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, cast

from clusterspec.jsonobjects import JsonObject, listed
from clusterspec.probes.outcomes import CannotObserve

if TYPE_CHECKING:
    from clusterspec.probes.vantage import Vantage

LEVELS = ("WARNING", "ERROR", "CRITICAL")
"""The levels of findings that are returned."""
SECONDS = 150.0
_RESULTS = "results"


@dataclass(frozen=True, slots=True)
class Message:
    """A Zonemaster log entry. tag: its identifier, and the only field that is compared."""

    tag: str
    level: str = field(compare=False)
    module: str = field(default="", compare=False)
    arguments: str = field(default="", compare=False)

    def __str__(self) -> str:
        return f"{self.level} {self.module}:{self.tag}" + (f" ({self.arguments})" if self.arguments else "")


@dataclass(frozen=True, slots=True)
class Report:
    """The findings of `LEVELS`. entries: the number of findings of all levels; not compared."""

    findings: tuple[Message, ...]
    entries: int = field(default=0, compare=False)

    def __str__(self) -> str:
        return "\n".join(
            [f"{len(self.findings)} of {self.entries} findings are serious", *map(str, self.findings)]
        )


def examine(vantage: Vantage, domain: str, *, root: str | None = None) -> Report:
    """Test a domain from a vantage point, over IPv4, in at most `SECONDS`.

    root: the address of a root server; None for the public ones.

    Raises:
        CannotObserve: the program is missing, did not end, or had no result.

    """
    what = f"the delegation of {domain}"
    done = vantage.run(("sh", "-c", _script(domain, root)), timeout=SECONDS)
    try:
        entries = _entries(done.stdout)
    except (ValueError, KeyError):
        raise CannotObserve(what, vantage.name, str(done)) from None
    if not entries:
        raise CannotObserve(what, vantage.name, "Zonemaster had no result")
    found = (
        Message(
            str(one.get("tag")),
            str(one.get("level")),
            str(one.get("module", "")),
            _arguments(one.get("args")),
        )
        for one in entries
        if one.get("level") in LEVELS
    )
    return Report(tuple(sorted(found, key=str)), len(entries))


def _script(domain: str, root: str | None) -> str:
    words = ["zonemaster-cli", "--no-ipv6", "--json", "--raw", "--level", "INFO", domain]
    if root is None:
        return shlex.join(words)
    # The program needs the hints as a file; it is removed afterwards.
    hints = f". 3600 IN NS a.root.\na.root. 3600 IN A {root}\n"
    return (
        f'file=$(mktemp) && trap \'rm -f "$file"\' EXIT && printf %s {shlex.quote(hints)} >"$file" && '
        f'{shlex.join(words[:-1])} --hints "$file" {shlex.quote(domain)}'
    )


def _entries(text: str) -> list[JsonObject]:
    """Parse Zonemaster's log, which is a list or, in newer releases, an object that contains the list."""
    parsed: Any = json.loads(text)
    return listed(cast("JsonObject", parsed)[_RESULTS] if isinstance(parsed, dict) else parsed)


def _arguments(arguments: Any) -> str:
    pairs = cast("dict[str, Any]", arguments) if isinstance(arguments, dict) else {}
    return ", ".join(f"{key}={value}" for key, value in sorted(pairs.items()))[:300]
