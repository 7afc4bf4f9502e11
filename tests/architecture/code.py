"""The packages of the project, and its files as the architecture rules read them."""

from __future__ import annotations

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
(_CONTRACT,) = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))["tool"]["importlinter"][
    "contracts"
]
LAYERS = tuple(tuple(name.strip() for name in layer.split("|")) for layer in _CONTRACT["layers"])
"""From the top: each may import those below it."""
PACKAGES = tuple(sorted(name for layer in LAYERS for name in layer if (PACKAGE / name).is_dir()))


@dataclass(frozen=True)
class Module:
    """One Python file."""

    path: Path

    @property
    def name(self) -> str:
        return self.path.relative_to(ROOT).as_posix().removeprefix("clusterspec/")

    @property
    def package(self) -> str:
        return self.name.partition("/")[0]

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
        """Every import as ``package.module``, including those inside functions and under ``TYPE_CHECKING``."""
        for node in self._nodes:
            if isinstance(node, ast.Import):
                yield from ((alias.name, node) for alias in node.names)
            elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
                yield node.module.removeprefix("clusterspec."), node


def modules(*packages: str, mentioning: str = "") -> list[Module]:
    """All modules of these packages, or of all packages. Fails if there are none: a rule about nothing would pass.

    mentioning: a pattern without which a module cannot break the rule; to parse all of them takes ten seconds.
    """
    found = [
        Module(path)
        for package in packages or PACKAGES
        for path in sorted((PACKAGE / package).resolve().rglob("*.py"))
        if "/modules/" not in path.as_posix()  # Go modules of the lab's artifacts
    ]
    assert found, packages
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
    """Copy files of this checkout with the package's links, and with their compiled modules, which save ten seconds."""
    files = set(files)
    links = filter(Path.is_symlink, PACKAGE.iterdir())
    compiled = [
        file
        for folder in {file.parent for file in files}
        for file in folder.glob(f"__pycache__/*.{sys.implementation.cache_tag}.pyc")
    ]
    for file in {*files, *links, *compiled}:
        copy = checkout / file.relative_to(ROOT)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(file, copy, follow_symlinks=False)
