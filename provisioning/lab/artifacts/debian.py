"""Check the Debian packages of the lab's system against their pins, and report all that differ at once."""

from __future__ import annotations

import subprocess
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from clusterspec.inventory.problem import Problem
from clusterspec.provisioning.lab.artifacts import system as systems
from clusterspec.provisioning.lab.artifacts.pins import DebianPackage

_QUERY = ("dpkg-query", "--show", "--showformat=${Package} ${db:Status-Status} ${Version}\\n")


def versions(packages: Sequence[DebianPackage], system: Path = systems.HOST) -> Mapping[str, str]:
    """The upstream version ("1.6.20") of each package of a system, by its name.

    Raises one Problem that lists all packages that are missing, incomplete, or of another series.
    """
    names = [package.package for package in packages]
    query = systems.command(system, [*_QUERY, f"--admindir={system / 'var/lib/dpkg'}", *names])
    anew = f"remove {system.parent} while no lab runs, and run the command again"
    is_own = system != systems.HOST
    try:
        answer = subprocess.run(query, capture_output=True, text=True, timeout=30, check=False)
    except OSError as error:
        raise Problem(f"dpkg-query cannot be run: {error}", "run `make setup-lab`") from error
    if answer.returncode > 1 or (answer.returncode and not answer.stdout and is_own):
        says = f"the programs of {system} do not run: {answer.stderr.strip()}"
        raise Problem(says, anew if is_own else "run `make setup-lab`")
    installed = {
        name: upstream(version)
        for name, status, version in (line.split(" ", 2) for line in answer.stdout.splitlines())
        if status == "installed"
    }
    if missing := [name for name in names if name not in installed]:
        change = anew if is_own else f"apt-get install {' '.join(missing)}"
        raise Problem(f"Debian packages are missing: {', '.join(missing)}", change)
    if wrong := list(_wrong(packages, installed, system)):
        raise Problem(
            f"the packages in {system} differ from pins.toml:\n  " + "\n  ".join(wrong), "correct pins.toml"
        )
    return installed


def upstream(version: str) -> str:
    """A Debian version without epoch, packaging suffixes and revision: "1.6.20~ds1-1+deb12u3" is "1.6.20"."""
    return version.split(":", 1)[-1].rsplit("-", 1)[0].split("~", 1)[0].split("+", 1)[0]


def _wrong(packages: Iterable[DebianPackage], installed: Mapping[str, str], system: Path) -> Iterable[str]:
    for package in packages:
        found = installed[package.package]
        if not f"{found}.".startswith(f"{package.series}."):
            yield f"{package.package} is {found}, but {package.series} is pinned"
        yield from (
            f"{package.package} has no {path}"
            for path in package.programs
            if not systems.file(system, path).is_file()
        )
