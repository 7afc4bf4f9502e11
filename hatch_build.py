"""Adds the commit to a distribution, for ``clusterspec --version`` and the reports, and the set-up files to a wheel."""

import runpy
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

_FILE = "clusterspec/commit.txt"
_SETUP_FILES = ("debian-packages.txt", "setup.sh")


class CommitHook(BuildHookInterface):
    """Records the commit in `commit.txt`.

    Outside a Git checkout the file is unchanged: it already has the commit, or the commit is unknown.
    """

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Package a temporary `commit.txt`, so that the build changes nothing in the checkout."""
        self._folder = tempfile.TemporaryDirectory(prefix="clusterspec-build-")
        # In pyproject.toml, force-include would also put a stray `clusterspec` folder into an editable install.
        if self.target_name == "wheel" and version != "editable":
            build_data["force_include"].update({name: f"clusterspec/{name}" for name in _SETUP_FILES})
        if version != "editable" and Path(self.root, ".git").exists():
            # The package cannot be imported before it is built.
            commit = runpy.run_path(str(Path(self.root, "clusterspec/core/paths.py")))["commit"]()
            copy = Path(self._folder.name, "commit.txt")
            copy.write_text(f"{commit}\n", encoding="utf-8")
            build_data["force_include"][str(copy)] = _FILE

    def finalize(self, *_: object) -> None:  # pyright: ignore[reportIncompatibleMethodOverride]
        """Remove the temporary `commit.txt`."""
        self._folder.cleanup()
