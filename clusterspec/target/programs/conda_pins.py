"""Reads conda.toml, which fixes the version and the hash of every program from conda-forge."""

import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from clusterspec.core.errors import UserError
from clusterspec.target.programs import processes

FILE = Path(__file__).with_name("conda.toml")


@dataclass(frozen=True, slots=True)
class Check:
    """A command that proves the version of a build: (binary, *arguments), and the text that it must print."""

    command: tuple[str, ...]
    prints: str


@dataclass(frozen=True, slots=True)
class CondaPrograms:
    """Programs from packages of conda-forge that have one version and build; ``packages`` maps each to its sha256."""

    name: str
    version: str
    build: str
    packages: Mapping[str, str]
    programs: tuple[str, ...]
    check: Check
    archive: str = "conda"

    @property
    def files(self) -> dict[str, str]:
        """The sha256 of each package by the name of its file."""
        release = f"{self.version.removeprefix('v')}-{self.build}.{self.archive}"
        return {f"{package}-{release}": sha256 for package, sha256 in self.packages.items()}


def parse_check(entry: Mapping[str, Any]) -> Check:
    """Return the `check` table of a pin."""
    return Check(tuple(entry["command"]), entry["prints"])


def parse_conda(entry: Mapping[str, Any]) -> CondaPrograms:
    """Return a `[[conda]]` or `[[tool]]` table."""
    return CondaPrograms(
        name=entry["name"],
        version=entry["version"],
        build=entry["build"],
        packages=dict(entry["packages"]),
        programs=tuple(entry["programs"]),
        check=parse_check(entry["check"]),
        archive=entry.get("archive", "conda"),
    )


def verify(check: Check, folder: Path) -> None:
    """Run the version check of the programs in ``folder``. Raises UserError if the expected text is not printed."""
    program, *arguments = check.command
    output = processes.output([str(folder / program), *arguments])
    if check.prints not in output:
        raise UserError(
            f"`{' '.join(check.command)}` prints {output[:200]!r}, not {check.prints!r}",
            "correct `check` or `ldflags` in its pin",
        )


def load() -> list[CondaPrograms]:
    """Return every pin of conda.toml."""
    tables = tomllib.loads(FILE.read_text(encoding="utf-8"))
    return [parse_conda(entry) for entry in (*tables["conda"], *tables["tool"])]


def select(pins: Sequence[CondaPrograms], name: str, version: str | None = None) -> CondaPrograms:
    """Return the pin with this name, by default its first version. Raises UserError if there is none."""
    if not (matching_pins := [pin for pin in pins if pin.name == name]):
        names = ", ".join(dict.fromkeys(pin.name for pin in pins))
        raise UserError(f"no conda-forge artifact is called {name!r}", f"use one of: {names}")
    for pin in matching_pins:
        if version in (None, pin.version):
            return pin
    versions = ", ".join(pin.version for pin in matching_pins)
    raise UserError(f"the lab has no {name} {version}", f"use one of: {versions}")
