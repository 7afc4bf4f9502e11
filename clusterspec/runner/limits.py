"""What a green run does not prove, as sentences for its report."""

from __future__ import annotations

import tomllib
from collections.abc import Iterable
from pathlib import Path

from clusterspec.provisioning.lab.artifacts import pins
from clusterspec.provisioning.target import Target

RECORDED, ALONE = Path("tests/recorded"), Path("tests/products/pins.toml")
_LAB = "All machines of the lab share this machine's kernel, clock and disk; Talos and real machines are not tested."
_DEBIAN = frozenset({"docker-registry", "nginx", "pdns-server"})
"""Packages of the lab that are products of the platform, and not tools."""
_OUTSIDE = "internet"


def of_a_cluster(provider: str, root: Path) -> tuple[str, ...]:
    """Return the limits that are known before a run. root: of the repository."""
    met = {
        "The faults of the lab prove the scenarios with {}. Other versions may answer differently.": _in_the_lab(),
        "Without the lab, single observations were tested with {}.": _alone(root / ALONE),
        "Of these products only answers were tested, written from their source: {}.": _recorded(
            root / RECORDED
        ),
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
    for each in (*found.modules, *found.wheels, *found.pythons, *found.mavens):
        yield each.name, each.version.removeprefix("v")
    yield from ((each.package, each.series) for each in found.packages if each.package in _DEBIAN)


def _alone(file: Path) -> Iterable[tuple[str, str]]:
    pinned = tomllib.loads(file.read_text(encoding="utf-8")) if file.is_file() else {}
    return [(each["name"], each["version"].removeprefix("v")) for each in pinned.get("go", ())]


def _recorded(folder: Path) -> Iterable[tuple[str, str]]:
    for file in folder.glob("*.toml"):
        about = tomllib.loads(file.read_text(encoding="utf-8"))
        yield about["product"], about["version"]


def _listed(products: Iterable[tuple[str, str]]) -> str:
    return ", ".join(
        f"{name} {version}" for name, version in sorted(products, key=lambda each: each[0].lower())
    )
