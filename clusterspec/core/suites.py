"""Locates the test suites of a run: the built-in scenarios and, optionally, the user's own.

A user's suite is usually next to the inventory. This module imports only the standard library, because ``--help`` and
shell completion need it.
"""

import contextlib
import fnmatch
import os
import re
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Protocol

from clusterspec.core import paths, userfiles
from clusterspec.core.former_scenarios import successors

FEATURES, STEPS = "features", "steps"
INVENTORY = "inventory.toml"
"""The inventory that ``clusterspec init`` writes."""
PLUGIN = "clusterspec.plugin"
NO_CACHE = ("-p", "no:cacheprovider")
"""Options without which pytest would leave a cache in the working folder."""
ID_TAG_PATTERN = re.compile(r"@id:([a-z0-9-]+)")
_OUR_PROJECT = re.compile(r'^name = "clusterspec"$', re.MULTILINE)
_MAX_DEPTH = 100
_VOLUME_DATA = re.compile(r"\.\.(data|\d{4}_[\d_.]+)")
"""The kubelet stores a ConfigMap's files in a folder with such a name, and links to them from the mount point."""


@dataclass(frozen=True, slots=True)
class Suite:
    """A folder with ``features/`` and ``steps/``. In a user's suite (``own``), step modules are optional."""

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
        """The folders that pytest must collect to find all scenarios of the suite."""
        return (
            tuple(folder for folder in (self.features, self.steps) if folder.is_dir())
            if self.own
            else (self.steps,)
        )

    def has(self, path: Path) -> bool:
        """Whether a file is one of its features or step modules."""
        return path.is_relative_to(self.features) or path.is_relative_to(self.steps)

    def get_step_module(self, feature: Path) -> Path:
        """The path of a feature's step module."""
        return self.steps / feature.relative_to(self.features).with_suffix(".py")

    def feature(self, module: Path) -> Path:
        """The path of a step module's feature."""
        return self.features / module.relative_to(self.steps).with_suffix(".feature")


class ScenarioName(Protocol):
    """The name of a scenario, as in ``diagnosis.scenario``."""

    @property
    def feature(self) -> str:
        """The path of its feature, without the file extension."""
        ...

    def matches(self, pattern: str) -> bool:
        """Whether the scenario matches an id, and the example row if the pattern has one."""
        ...


def is_checkout(folder: Path) -> bool:
    """Whether a folder is a checkout of this project."""
    return bool(_OUR_PROJECT.search(_read_text(folder / "pyproject.toml")))


def is_own(folder: Path) -> bool:
    """Whether a folder is a user's suite: its conftest names the plugin."""
    return PLUGIN in _read_text(folder / "conftest.py") and not is_checkout(folder)


def find_inventory_suite(inventory: Path) -> Path | None:
    """Find the user's suite that contains an inventory, directly or in a subfolder like ``inventories/``."""
    return next(filter(is_own, Path(os.path.normpath(inventory.absolute())).parents[:2]), None)


def find_suites(explicit_suite: Path | None, inventory: Path | None) -> tuple[Suite, ...]:
    """Return the built-in suite and the user's: explicit, next to the inventory, or the working directory."""
    user_suite = (
        explicit_suite
        or (inventory and find_inventory_suite(inventory))
        or next(filter(is_own, [Path.cwd()]), None)
    )
    return (Suite(paths.ROOT), *([Suite(user_suite.resolve(), own=True)] if user_suite else []))


def lacks_cluster(inventory: Path) -> bool:  # pyright: ignore[reportUnusedFunction]
    """Whether an inventory has the provider "none". Loading the inventory reports its errors."""
    with contextlib.suppress(OSError, userfiles.Unreadable, LookupError, TypeError):
        document: dict[str, Any] = userfiles.read_toml(inventory)
        return bool(document["cluster"]["provider"] == "none")
    return False


def list_files(folder: Path, pattern: str = "*.feature") -> list[Path]:
    """Return the matching files below a folder, sorted, without their duplicates in a ConfigMap volume."""
    files: list[Path] = []
    for parent, folders, names in os.walk(folder):
        depth = len(Path(parent).relative_to(folder).parts)
        # os.walk is recursive. Collecting the scenarios reports a folder that is too deep.
        folders[:] = [name for name in folders if depth < _MAX_DEPTH and not _VOLUME_DATA.fullmatch(name)]
        entries = fnmatch.filter((*folders, *names), pattern)
        files += [Path(parent, name) for name in entries if not _VOLUME_DATA.fullmatch(name)]
    return sorted(files)


def resolve_path(path: Path) -> Path:
    """Resolve symbolic links, except the links into the data folder of a ConfigMap volume."""
    return Path(*(part for part in path.resolve().parts if not _VOLUME_DATA.fullmatch(part)))


def matches_selector(word: str, name: ScenarioName) -> bool:
    """Whether the command-line argument ``word`` selects a scenario by id, example row, feature or category.

    A former scenario id also selects its successors, the scenarios that have replaced it.
    """
    prefix = word.strip("/")
    return any(map(name.matches, (word, *successors(word)))) or f"{name.feature}/".startswith(f"{prefix}/")


def list_selectors() -> list[str]:
    """The ids and categories of all scenarios, for completion."""
    words: set[str] = set()
    for suite in find_suites(None, None):
        for file in list_files(suite.features):
            words |= {
                file.relative_to(suite.features).with_suffix("").parts[0],
                *ID_TAG_PATTERN.findall(_read_text(file)),
            }
    return sorted(words)


def find_feature_files(word: str, suite: Suite) -> list[Path]:
    """Find the feature files that a command-line argument selects, without parsing them as Gherkin."""
    prefix, ids = word.strip("/"), {name.partition("[")[0] for name in (word, *successors(word))}
    return [
        file
        for file in list_files(suite.features)
        if f"{file.relative_to(suite.features).with_suffix('').as_posix()}/".startswith(f"{prefix}/")
        or ids.intersection(ID_TAG_PATTERN.findall(_read_text(file)))
    ]


def pytest_options() -> list[str]:
    """Return pytest options that run the suites from any directory, ignoring its configuration.

    ``--noconftest`` excludes an unrelated project's conftest. The plugin loads the conftest of the user's suite.
    """
    return [
        *("-c", os.devnull, "--rootdir=.", f"--confcutdir={paths.ROOT}", "--noconftest"),
        *("-p", PLUGIN, "-p", "no:hypothesispytest", "-p", "no:anyio"),
    ]


def pytest_command() -> list[str]:
    """Return the command prefix that runs the suites in a subprocess, from any directory."""
    return [*get_python_command(), "-m", "pytest", *pytest_options(), *NO_CACHE]


def get_python_command() -> list[str]:
    """Return the command prefix that runs Python with this package, ignoring the working directory."""
    if paths.CHECKOUT is None:
        return [sys.executable, "-P"]
    python_path = os.pathsep.join(filter(None, (str(paths.CHECKOUT), os.environ.get("PYTHONPATH"))))
    return ["env", f"PYTHONPATH={python_path}", sys.executable, "-P"]


def _read_text(file: Path) -> str:
    with contextlib.suppress(OSError):
        return file.read_text(encoding="utf-8", errors="replace")
    return ""
