"""The suites of a run: the specification of the platform, and the user's own scenarios beside the inventory.

It imports only the standard library, because ``--help`` and completion need it.
"""

from __future__ import annotations

import contextlib
import os
import re
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol

from clusterspec import paths
from clusterspec.compat.scenarios import successors

FEATURES, STEPS = "features", "steps"
INVENTORY = "inventory.toml"
"""The inventory that ``clusterspec init`` writes."""
PLUGIN = "clusterspec.plugin"
NO_CACHE = ("-p", "no:cacheprovider")
"""Options without which pytest would leave a cache in the working folder."""
ID = re.compile(r"@id:([a-z0-9-]+)")
_OUR_PROJECT = re.compile(r'^name = "clusterspec"$', re.MULTILINE)


@dataclass(frozen=True, slots=True)
class Suite:
    """A folder with ``features/`` and ``steps/``. own: the user's, whose features need no step module."""

    root: Path
    own: bool = False

    @property
    def features(self) -> Path:
        """The folder of its features."""
        return self.root / FEATURES

    @property
    def steps(self) -> Path:
        """The folder of its step modules."""
        return self.root / STEPS

    @property
    def folders(self) -> tuple[Path, ...]:
        """What pytest must collect to find all its scenarios."""
        return (
            tuple(each for each in (self.features, self.steps) if each.is_dir())
            if self.own
            else (self.steps,)
        )

    def has(self, path: Path) -> bool:
        """Whether a file is one of its features or step modules."""
        return path.is_relative_to(self.features) or path.is_relative_to(self.steps)

    def twin(self, feature: Path) -> Path:
        """The path of a feature's step module."""
        return self.steps / feature.relative_to(self.features).with_suffix(".py")

    def feature(self, module: Path) -> Path:
        """The path of a step module's feature."""
        return self.features / module.relative_to(self.steps).with_suffix(".feature")


class Name(Protocol):
    """The name of a scenario, as in ``diagnosis.scenario``."""

    @property
    def feature(self) -> str:
        """The path of its feature, without the ending."""
        ...

    def matches(self, pattern: str) -> bool:
        """Whether it has this id, with this row if there is one."""
        ...


def is_checkout(folder: Path) -> bool:
    """Whether a folder is a checkout of this project."""
    return bool(_OUR_PROJECT.search(_text(folder / "pyproject.toml")))


def is_own(folder: Path) -> bool:
    """Whether a folder is a user's suite: its conftest names the plugin."""
    return PLUGIN in _text(folder / "conftest.py") and not is_checkout(folder)


def beside(inventory: Path) -> Path | None:
    """The user's suite that an inventory lies in, directly or in a folder such as ``inventories/``."""
    return next(filter(is_own, Path(os.path.normpath(inventory.absolute())).parents[:2]), None)


def found(given: Path | None, inventory: Path | None) -> tuple[Suite, ...]:
    """The specification, and the suite that is given, beside the inventory, or in the working folder."""
    own = given or (inventory and beside(inventory)) or next(filter(is_own, [Path.cwd()]), None)
    return (Suite(paths.ROOT), *([Suite(own.resolve(), own=True)] if own else []))


def selects(word: str, name: Name) -> bool:
    """Whether a word of the command line means a scenario: by its id, with a row or not, its feature or chapter."""
    place = word.strip("/")
    return any(map(name.matches, (word, *successors(word)))) or f"{name.feature}/".startswith(f"{place}/")


def names() -> list[str]:
    """The ids and chapters of all scenarios, for completion."""
    words: set[str] = set()
    for suite in found(None, None):
        for file in suite.features.rglob("*.feature"):
            words |= {file.relative_to(suite.features).with_suffix("").parts[0], *ID.findall(_text(file))}
    return sorted(words)


def features_of(word: str, suite: Suite) -> list[Path]:
    """The features with the scenarios that a word of the command line means, without reading them as Gherkin."""
    place, ids = word.strip("/"), {each.partition("[")[0] for each in (word, *successors(word))}
    return [
        file
        for file in sorted(suite.features.rglob("*.feature"))
        if f"{file.relative_to(suite.features).with_suffix('').as_posix()}/".startswith(f"{place}/")
        or ids.intersection(ID.findall(_text(file)))
    ]


def pytest_options() -> list[str]:
    """The options by which pytest runs the suites in any folder, whatever else that folder configures.

    ``--noconftest`` keeps out the conftest of an unrelated project; the plugin loads that of the user's suite.
    """
    return [
        *("-c", os.devnull, "--rootdir=.", f"--confcutdir={paths.ROOT}", "--noconftest"),
        *("-p", PLUGIN, "-p", "no:hypothesispytest", "-p", "no:anyio"),
    ]


def pytest_command() -> list[str]:
    """The beginning of the command that runs the suites in another process. It may start in any folder."""
    return [*python(), "-m", "pytest", *pytest_options(), *NO_CACHE]


def python() -> list[str]:
    """The beginning of a command that runs Python with this package, and without modules of the working folder."""
    if paths.CHECKOUT is None:
        return [sys.executable, "-P"]
    search = os.pathsep.join(filter(None, (str(paths.CHECKOUT), os.environ.get("PYTHONPATH"))))
    return ["env", f"PYTHONPATH={search}", sys.executable, "-P"]


def _text(file: Path) -> str:
    with contextlib.suppress(OSError):
        return file.read_text(encoding="utf-8", errors="replace")
    return ""
