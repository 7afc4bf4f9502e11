"""Check installed Debian packages against the versions in pins.toml, and report all mismatches at once.

A pinned series is a version prefix, such as "1.6".
"""

import subprocess
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from clusterspec.lab.artifacts import system as systems
from clusterspec.lab.artifacts.pins import DebianPackage
from clusterspec.target.inventory.problem import UserError

_QUERY = ("dpkg-query", "--show", "--showformat=${Package} ${db:Status-Status} ${Version}\\n")


def versions(packages: Sequence[DebianPackage], system: Path = systems.HOST) -> Mapping[str, str]:
    """The upstream version ("1.6.20") of each package of a system, by its name.

    Raises one UserError that lists all packages that are missing, incomplete, or of another series.
    """
    names = [package.package for package in packages]
    query = systems.command(system, [*_QUERY, f"--admindir={system / 'var/lib/dpkg'}", *names])
    rebuild_advice = f"remove {system.parent} while no lab runs, and run the command again"
    is_lab_system = system != systems.HOST
    try:
        process = subprocess.run(query, capture_output=True, text=True, timeout=30, check=False)
    except OSError as error:
        raise UserError(f"dpkg-query cannot be run: {error}", "run `make setup-lab`") from error
    if process.returncode > 1 or (process.returncode and not process.stdout and is_lab_system):
        message = f"the programs of {system} do not run: {process.stderr.strip()}"
        raise UserError(message, rebuild_advice if is_lab_system else "run `make setup-lab`")
    installed = {
        name: upstream(version)
        for name, status, version in (line.split(" ", 2) for line in process.stdout.splitlines())
        if status == "installed"
    }
    if missing := [name for name in names if name not in installed]:
        advice = rebuild_advice if is_lab_system else f"apt-get install {' '.join(missing)}"
        raise UserError(f"Debian packages are missing: {', '.join(missing)}", advice)
    if mismatches := list(_find_mismatches(packages, installed, system)):
        raise UserError(
            f"the packages in {system} differ from pins.toml:\n  " + "\n  ".join(mismatches),
            "correct pins.toml",
        )
    return installed


def upstream(version: str) -> str:
    """A Debian version without epoch, packaging suffixes and revision: "1.6.20~ds1-1+deb12u3" is "1.6.20"."""
    return version.split(":", 1)[-1].rsplit("-", 1)[0].split("~", 1)[0].split("+", 1)[0]


def _find_mismatches(
    packages: Iterable[DebianPackage], installed: Mapping[str, str], system: Path
) -> Iterable[str]:
    for package in packages:
        installed_version = installed[package.package]
        if not f"{installed_version}.".startswith(f"{package.series}."):
            yield f"{package.package} is {installed_version}, but {package.series} is pinned"
        yield from (
            f"{package.package} has no {path}"
            for path in package.programs
            if not systems.file(system, path).is_file()
        )
