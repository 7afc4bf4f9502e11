"""Prints the entries of requirements.lock that one level of `setup.sh` installs, with their hashes.

`setup.sh` runs this file before it installs anything, so it imports only the standard library.

A level selects how much is installed: "minimal" is for the minimal lab, and "unit" is for the unit tests.
"""

import re
import sys
import tomllib
from collections.abc import Iterable
from pathlib import Path

_ENTRY = re.compile(r"^([\w.-]+)==.*\n(?:[ ].*\n)*", re.MULTILINE)
_REQUIRED_BY = re.compile(r"^    #(?: via|  ) (\S.*)$", re.MULTILINE)


def list_requirements(pyproject: str, level: str) -> list[str]:
    """Return the direct requirements of the level "minimal" or "unit", given the text of pyproject.toml."""
    settings = tomllib.loads(pyproject)
    extras = settings["project"]["optional-dependencies"]
    by_level = {
        # `clusterspec lab` refuses to start without the modules of these two extras.
        "minimal": [*extras["browser"], *extras["repository"]],
        "unit": settings["dependency-groups"]["test"],
    }
    return [*settings["project"]["dependencies"], *by_level[level]]


def select_entries(lock: str, requirements: Iterable[str]) -> str:
    """Return the lock entries of the requirements and of their dependencies, which uv records in "via" comments.

    Raises LookupError if a requirement is not locked.
    """
    entries = {match[1]: match[0] for match in _ENTRY.finditer(lock)}
    selected = {_parse_name(requirement) for requirement in requirements}
    if unlocked := selected - entries.keys():
        raise LookupError(f"requirements.lock has no {', '.join(sorted(unlocked))}")
    dependents = {name: set(_REQUIRED_BY.findall(entry)) for name, entry in entries.items()}
    while dependencies := {name for name in entries.keys() - selected if dependents[name] & selected}:
        selected |= dependencies
    return "".join(entry for name, entry in entries.items() if name in selected)


def _parse_name(requirement: str) -> str:
    return re.sub(r"[_.-]+", "-", re.split(r"[^\w.-]", requirement)[0]).lower()


def main(checkout: str, level: str) -> None:
    """Print the lock entries of a level."""
    requirements = list_requirements(Path(checkout, "pyproject.toml").read_text("utf-8"), level)
    try:
        sys.stdout.write(select_entries(Path(checkout, "requirements.lock").read_text("utf-8"), requirements))
    except LookupError as error:
        sys.exit(f"error: {error}\n  to do: make lock")


if __name__ == "__main__":
    main(*sys.argv[1:])
