"""What a green run does not prove, as sentences for its report."""

from __future__ import annotations

import tomllib
from collections.abc import Iterable
from pathlib import Path

from clusterspec.provisioning.lab.artifacts import pins
from clusterspec.provisioning.target import Target

TESTED = Path(__file__).with_name("tested.toml")
_LAB = "All machines of the lab share this machine's kernel, clock and disk; Talos and real machines are not tested."
_DEBIAN = frozenset({"docker-registry", "nginx", "pdns-server"})
"""Packages of the lab that are products of the platform, and not tools."""
_OUTSIDE = "internet"


def of_a_cluster(provider: str, root: Path | None = None) -> tuple[str, ...]:
    """Return the limits that are known before a run. They are the same for every root of a project."""
    del root
    tested = tomllib.loads(TESTED.read_text(encoding="utf-8"))
    met = {
        "The faults of the lab prove the scenarios with {}. Other versions may answer differently.": _in_the_lab(),
        "Without the lab, single observations were tested with {}.": tested["alone"].items(),
        "Of these products only answers were tested, written from their source: {}.": tested[
            "recorded"
        ].items(),
    }
    listed = {sentence: _listed(products) for sentence, products in met.items()}
    return (
        *([_LAB] if provider == "lab" else []),
        *(sentence.format(products) for sentence, products in listed.items() if products),
    )


def of_a_target(target: Target) -> tuple[str, ...]:
    """Return the limits by the vantage points of a cluster."""
    client = target.vantages.get(_OUTSIDE)
    if client is None or _OUTSIDE in target.inventory.vantages:
        return ()
    return (f"Nothing was observed from outside: public services were requested from {client.name}.",)


def _in_the_lab() -> Iterable[tuple[str, str]]:
    found = pins.load()
    for each in (*found.installed(), *found.modules, *found.wheels, *found.pythons, *found.mavens):
        yield each.name, each.version.removeprefix("v")
    yield from ((each.package, each.series) for each in found.packages if each.package in _DEBIAN)


def _listed(products: Iterable[tuple[str, str]]) -> str:
    return ", ".join(
        f"{name} {version}" for name, version in sorted(products, key=lambda each: each[0].lower())
    )
