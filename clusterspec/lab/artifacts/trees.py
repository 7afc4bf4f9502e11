"""Directory trees for images, built from Go sources, Python applications, Maven archives or Debian packages."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path

from clusterspec.lab.artifacts import maven, pythons, source, unpacked
from clusterspec.lab.artifacts import system as systems
from clusterspec.lab.artifacts.pins import DebianTree, GoModule, MavenTree, Pins, PythonTree
from clusterspec.lab.artifacts.toolchain import Go
from clusterspec.target.programs import cache_layout
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import Task

_Make = Callable[[CacheLayout, Path, Task], None]


@dataclass(frozen=True, slots=True)
class Tree:
    """A cached directory tree, which image definitions refer to by `name`.

    `make` builds the tree, given the cache directories, an empty folder and a progress reporter.
    """

    name: str
    version: str
    key: str
    make: _Make

    def obtain(self, place: CacheLayout, task: Task) -> Path:
        """Return the tree's folder, building it unless it is in the cache (`place`)."""
        return cache_layout.obtain(
            self.name, self.key, lambda folder: self.make(place, folder, task), place, task
        )


def list_trees(
    pins: Pins, go: Go, packages: Mapping[str, str], system: Path = systems.HOST
) -> tuple[Tree, ...]:
    """Return every tree in the pins; ``packages`` are the versions of the Debian packages of ``system``."""
    return (
        *(_go_source_tree(module, go) for module in pins.modules if module.folders),
        *(_python_tree(tree, packages[pythons.INTERPRETER], system) for tree in pins.pythons),
        *(_maven_tree(tree, system) for tree in pins.mavens),
        *(_debian_tree(tree, system) for tree in pins.unpacked),
    )


def _go_source_tree(module: GoModule, go: Go) -> Tree:
    def make(place: CacheLayout, folder: Path, _: Task) -> None:
        source.export(module.folders, source.download_source(module, go, place.build_cache), folder)

    return Tree(f"{module.name}-folders", module.version, source.key(module), make)


def _python_tree(tree: PythonTree, interpreter: str, system: Path) -> Tree:
    def make(place: CacheLayout, folder: Path, task: Task) -> None:
        pythons.build(tree, folder, place.log(tree.name), task, system)

    return Tree(tree.name, tree.version, pythons.key(tree, interpreter), make)


def _maven_tree(tree: MavenTree, system: Path) -> Tree:
    def make(place: CacheLayout, folder: Path, task: Task) -> None:
        maven.build(tree, folder, place.log(tree.name), task, system)

    return Tree(tree.name, tree.version, maven.key(tree), make)


def _debian_tree(tree: DebianTree, system: Path) -> Tree:
    def make(place: CacheLayout, folder: Path, task: Task) -> None:
        unpacked.build(tree, folder, place.log(tree.name), task, system)

    return Tree(tree.name, tree.version, unpacked.key(tree), make)
