"""Detects saved files by polling, which also works on network and container mounts, and unloads edited code."""

import contextlib
import importlib
import linecache
import os
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from pytest_bdd.feature import features

from clusterspec.core.suites import Suite
from clusterspec.probes.waiting import pause
from clusterspec.runner.collection import definitions

FEATURE_SUFFIX = ".feature"
_SETTLE_SECONDS = 0.01
_REWRITE_POLLS = 30
"""For this many polls, a missing or empty file is taken for one that an editor is still writing."""


class _Stamp(NamedTuple):
    size: int
    modified_ns: int
    inode: int


class WatchedFiles:
    """The features, Python files and settings of a suite."""

    def __init__(self, suite: Suite, inventory: Path) -> None:
        self.suite = suite
        self.settings = {inventory}
        """The inventory and its credential files."""
        self._modules: set[Path] = set()
        self._stamps = self._read_stamps(self._list_files())

    @property
    def features(self) -> set[Path]:
        """The feature files that existed at the last poll."""
        return {file for file in self._stamps if file.suffix == FEATURE_SUFFIX}

    def add_inputs(self, credential_files: Iterable[Path]) -> None:
        """Also watch these files, and the suite's modules that have been imported so far."""
        self.settings.update(credential_files)
        self._modules.update(file for _, file in self._list_modules() if file.suffix == ".py")
        self._stamps = self._read_stamps(self.settings | self._modules) | self._stamps

    def poll_changes(self) -> set[Path]:
        """Return the files that were saved, created or removed since the last call, once they are complete."""
        stamps = self._read_stamps(self._list_files())
        if stamps == self._stamps:
            return set()
        for _ in range(_REWRITE_POLLS):
            pause(_SETTLE_SECONDS)
            previous, stamps = stamps, self._read_stamps(self._list_files())
            changed = self._find_changed_files(stamps)
            if stamps == previous and all(file in stamps and stamps[file].size for file in changed):
                break
        changed, self._stamps = self._find_changed_files(stamps), stamps
        return changed

    def unload(self) -> None:
        """Forget the suite's parsed features and imported modules, so that the next session reads them again."""
        for name in [name for name in features if self.suite.has(Path(name))]:
            del features[name]
        for name, _ in list(self._list_modules()):
            del sys.modules[name]
        definitions.parse_functions.cache_clear()
        linecache.clearcache()
        importlib.invalidate_caches()

    def _find_changed_files(self, stamps: dict[Path, _Stamp]) -> set[Path]:
        return {file for file, _ in stamps.items() ^ self._stamps.items()}

    def _list_files(self) -> Iterator[Path]:
        yield from self.settings | self._modules
        yield from self.suite.root.glob("[!.]*.py")
        for top in (self.suite.features, self.suite.steps):
            for folder, _, names in os.walk(top):
                # Editors keep their lock and swap files under hidden names.
                yield from (
                    Path(folder, name)
                    for name in names
                    if name.endswith((FEATURE_SUFFIX, ".py")) and not name.startswith(".")
                )

    def _list_modules(self) -> Iterator[tuple[str, Path]]:
        """Yield the imported modules of the suite. A virtual environment may be in the same folder."""
        prefix = f"{self.suite.root}{os.sep}"
        for name, module in list(sys.modules.items()):
            file = str(getattr(module, "__dict__", {}).get("__file__"))
            is_in_suite = file.startswith(prefix) and "site-packages" not in file
            if is_in_suite and name.partition(".")[0] not in {"__main__", "clusterspec"}:
                yield name, Path(file)

    @staticmethod
    def _read_stamps(files: Iterable[Path]) -> dict[Path, _Stamp]:
        stamps: dict[Path, _Stamp] = {}
        for file in files:
            with contextlib.suppress(OSError):
                status = file.stat()
                stamps[file] = _Stamp(status.st_size, status.st_mtime_ns, status.st_ino)
        return stamps
