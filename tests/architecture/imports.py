"""A part of `make lint`: no import runs in a circle, or takes what is only for former programs.

An import counts wherever it stands: also in a function, or under ``TYPE_CHECKING``.
"""

from __future__ import annotations

import ast
import sys
from collections.abc import Iterator, Mapping
from functools import cache
from graphlib import CycleError, TopologicalSorter
from pathlib import Path

import grimp

from tests.architecture.code import ROOT, tracked

Imports = Mapping[str, set[str]]
"""The modules that each module imports."""
COMPAT = "clusterspec.compat"
OPEN_TO_ALL = {COMPAT, f"{COMPAT}.table", f"{COMPAT}.imports", f"{COMPAT}.scenarios"}
"""The names by which saved runs know a module, the finder, and the ids by which pins know a scenario."""
EXCEPTIONS = {
    # Users' baselines and SARIF fingerprints are hashes of the released messages.
    ("clusterspec.reports.sarif", f"{COMPAT}.baseline_wording"),
    ("clusterspec.repository.baseline", f"{COMPAT}.baseline_wording"),
    # Users' kinds of faults may have the former names of their methods.
    ("clusterspec.faults.injection", f"{COMPAT}.keywords"),
    ("clusterspec.faults.kinds.together", f"{COMPAT}.keywords"),
}


def circles(imports: Imports) -> Iterator[list[str]]:
    """Yield chains of imports that end where they began.

    To import a module runs the ``__init__`` of each package around it, but for those around the importer itself.
    """
    edges = {
        module: {loaded for each in imported for loaded in (each, *_packages(each) - _packages(f"{module}."))}
        for module, imported in imports.items()
    }
    while True:
        try:
            TopologicalSorter(edges).prepare()
        except CycleError as error:
            circle = error.args[1][::-1]
            edges[circle[0]].remove(circle[1])
            yield circle
        else:
            return


def _packages(module: str) -> set[str]:
    return {module[:place] for place, character in enumerate(module) if character == "."}


def uses_of_compat(imports: Imports) -> Iterator[tuple[str, str]]:
    """Yield each living module with what it imports of the code for former programs."""
    for module, imported in sorted(imports.items()):
        # A package as a program is the former spelling of a command.
        if COMPAT not in _packages(f"{module}.") and not module.endswith(".__main__"):
            closed = (each for each in sorted(imported - OPEN_TO_ALL) if COMPAT in _packages(each))
            yield from ((module, each) for each in closed if (module, each) not in EXCEPTIONS)


def former_names(tree: ast.Module) -> Iterator[tuple[int, str]]:
    """Yield line and name of all that a file takes from the package, and that no source there defines."""
    modules: dict[str, str] = {}
    nodes = list(ast.walk(tree))
    for node in nodes:
        if isinstance(node, ast.Import):
            ours = (alias.name for alias in node.names if alias.name.startswith("clusterspec."))
            yield from ((node.lineno, name) for name in ours if _source(name) is None)
        elif isinstance(node, ast.ImportFrom) and f"{node.module}.".startswith("clusterspec."):
            for alias in node.names:
                name = f"{node.module}.{alias.name}"
                if _is_former(name):
                    yield node.lineno, name
                elif alias.name not in _defined(str(node.module)):
                    modules[alias.asname or alias.name] = name
    variables = _variables(nodes)
    for node in nodes:
        if isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name):
            module = node.value.id not in variables and modules.get(node.value.id)
            if module and not node.attr.startswith("__") and _is_former(f"{module}.{node.attr}"):
                yield node.lineno, f"{module}.{node.attr}"


def _is_former(name: str) -> bool:
    module, _, last = name.rpartition(".")
    defined = _defined(module)
    return last not in defined and "__getattr__" not in defined and _source(name) is None


@cache
def _source(module: str) -> Path | None:
    path = ROOT.joinpath(*module.split("."))
    files = (path / "__init__.py", path.with_name(f"{path.name}.py"))
    return next((file.resolve() for file in files if file.is_file()), None)


@cache
def _defined(module: str) -> frozenset[str]:
    """The names that the source of a module binds at its top."""
    source, names = _source(module), set[str]()
    waiting: list[ast.AST] = [*_parsed(source).body] if source else []
    while waiting:
        node = waiting.pop()
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            names.add(node.name)
        elif isinstance(node, ast.alias):
            names.add(node.asname or node.name.partition(".")[0])
        else:
            names |= _variables([node])
            waiting += ast.iter_child_nodes(node)
    return frozenset(names)


def _variables(nodes: list[ast.AST]) -> set[str]:
    assigned = {node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}
    return assigned | {node.arg for node in nodes if isinstance(node, ast.arg)}


def _parsed(file: Path) -> ast.Module:
    return ast.parse(file.read_bytes())


def _complaints() -> Iterator[str]:
    graph = grimp.build_graph("clusterspec", cache_dir=None)
    imports = {module: graph.find_modules_directly_imported_by(module) - {module} for module in graph.modules}
    for circle in circles(imports):
        yield f"imports run in a circle: {' -> '.join(circle)}"
    for module, imported in uses_of_compat(imports):
        yield f"{module} imports {imported}, which is only for former programs"
    for file in tracked():
        tests_them = file.is_relative_to(ROOT / "tests") and "former" in str(file.relative_to(ROOT))
        if file.suffix == ".py" and not tests_them and b"clusterspec" in file.read_bytes():
            for line, name in former_names(_parsed(file)):
                yield f"{file.relative_to(ROOT)}:{line}: {name} is gone, or a former name: see clusterspec/compat"


if __name__ == "__main__":
    sys.exit("\n".join(_complaints()) or None)
