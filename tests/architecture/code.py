"""The packages of the project, and its files as the architecture rules read them."""

import ast
import re
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

ROOT = Path(__file__).parents[2]
PACKAGE = ROOT / "clusterspec"
_CONTRACT = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))["tool"]["importlinter"]["contracts"][
    0
]
LAYERS = tuple(tuple(name.strip() for name in layer.split("|")) for layer in _CONTRACT["layers"])
"""From the top: each may import those below it."""
PACKAGES = tuple(sorted(name for layer in LAYERS for name in layer if (PACKAGE / name).is_dir()))
STEPS = ("steps", "clusterspec/journeys/shared", "clusterspec/journeys/steps")
"""The folders with step definitions."""


@dataclass(frozen=True)
class Module:
    """One Python file."""

    path: Path

    @property
    def name(self) -> str:
        return self.path.relative_to(ROOT).as_posix()

    @cached_property
    def text(self) -> str:
        return self.path.read_text(encoding="utf-8")

    @cached_property
    def tree(self) -> ast.Module:
        return ast.parse(self.text)

    @cached_property
    def _nodes(self) -> list[ast.AST]:
        return list(ast.walk(self.tree))

    def nodes(self, *kinds: type[ast.AST]) -> Iterator[ast.AST]:
        return (node for node in self._nodes if isinstance(node, kinds))

    def place(self, node: ast.AST) -> str:
        return f"{self.name}:{getattr(node, 'lineno', 1)}"

    def imports(self) -> Iterator[tuple[str, ast.AST]]:
        """Every import as ``package.module``, including lazy ones."""
        for node in self._nodes:
            if isinstance(node, ast.Import):
                yield from ((alias.name, node) for alias in node.names)
            elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
                yield node.module, node


def modules(*folders: str, mentioning: str = "") -> list[Module]:
    """All modules in these folders of the checkout, or in the whole source. A missing folder is an error.

    mentioning: a pattern without which a module cannot break the rule; to parse all of them takes ten seconds.
    """
    found = [
        Module(path)
        for folder in folders or ("clusterspec", "fixtures", "steps")
        for path in sorted((ROOT / folder).rglob("*.py"))
        if "/modules/" not in path.as_posix()  # Go modules of the lab's artifacts
    ]
    assert all((ROOT / folder).is_dir() for folder in folders), folders
    return [each for each in found if re.search(mentioning, each.text)] if mentioning else found


def importing(*names: str) -> str:
    """A pattern that the text of every module has which imports one of these; ruff allows one import in a line."""
    return rf"(?:import|from) [\w.]*\b(?:{'|'.join(names)})\b"


def features() -> list[Path]:
    found = sorted((ROOT / "features").rglob("*.feature"))
    assert found
    return found


def tracked() -> list[Path]:
    """The files that Git tracks, and new ones that it does not ignore."""
    done = subprocess.run(
        ["git", "ls-files", "--cached", "--others", "--exclude-standard"],
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=True,
    )
    return [ROOT / line for line in done.stdout.splitlines() if (ROOT / line).is_file()]


def copy_files(files: Iterable[Path], checkout: Path) -> None:
    """Copy files of this checkout with their compiled modules, which save ten seconds."""
    files = set(files)
    compiled = [
        file
        for folder in {file.parent for file in files}
        for file in folder.glob(f"__pycache__/*.{sys.implementation.cache_tag}.pyc")
    ]
    for file in {*files, *compiled}:
        copy = checkout / file.relative_to(ROOT)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(file, copy)
