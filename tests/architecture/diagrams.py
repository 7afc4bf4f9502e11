"""Generates the diagrams in `docs/architecture.md` from the code: `make architecture`."""

import ast
import re
from collections.abc import Iterable
from itertools import pairwise

from tests.architecture.code import LAYERS, PACKAGE, ROOT, Module

PAGE = ROOT / "docs/architecture.md"
OBSERVATION = (
    "probes/cluster/storage.py",
    "steps/storage/volumes.py",
    "steps/vocabulary/record.py",
    "fixtures/evidence.py",
    "runner/log.py",
    "fixtures/events.py",
    "fixtures/recording.py",
    "reports/recorder.py",
    "reports/publish.py",
    "reports/html.py",
)
"""The modules that an observation passes, from a probe to the page."""
_BLOCK = re.compile(r"(<!-- (\w+), by `make architecture` -->\n).*?(<!-- end -->)", re.DOTALL)


def generated() -> str:
    """The page as it must be."""
    blocks = {"packages": packages, "observation": observation}
    text = PAGE.read_text(encoding="utf-8")
    return _BLOCK.sub(lambda found: f"{found[1]}{blocks[found[2]]()}{found[3]}", text)


def packages() -> str:
    """A diagram of the layers, each of which may import those below it."""
    names = [f'{number}["{", ".join(layer)}"]' for number, layer in enumerate(LAYERS)]
    return _diagram(f"{one} --> {other}" for one, other in pairwise(names))


def observation() -> str:
    """A diagram of the modules in ``OBSERVATION``, and the first line of each module's docstring.

    Raises:
        ValueError: two neighbours share no name, so nothing passes from one to the other.

    """
    modules = [Module(PACKAGE / name) for name in OBSERVATION]
    for one, other in pairwise(modules):
        if not (_defined(one) & _used(other) or _defined(other) & _used(one)):
            raise ValueError(f"{one.name} and {other.name} share no name: correct OBSERVATION")
    names = [f'{number}["{module.name}"]' for number, module in enumerate(modules)]
    rows = [
        f"| `{each.name}` | {(ast.get_docstring(each.tree) or '').partition(chr(10))[0]} |"
        for each in modules
    ]
    table = "\n".join(["| module | its first line |", "|---|---|", *rows])
    return f"{_diagram(f'{one} --> {other}' for one, other in pairwise(names))}\n{table}\n"


def _diagram(arrows: Iterable[str]) -> str:
    return "\n".join(["```mermaid", "flowchart TD", *(f"    {arrow}" for arrow in arrows), "```", ""])


def _defined(module: Module) -> set[str]:
    """The public names that a module defines."""
    body = module.tree.body
    named = [each.name for each in body if isinstance(each, ast.ClassDef | ast.FunctionDef)]
    constants = [
        ast.unparse(target) for each in body if isinstance(each, ast.Assign) for target in each.targets
    ]
    return {name for name in (*named, *constants) if not name.startswith("_")}


def _used(module: Module) -> set[str]:
    """The names that a module uses; a fixture is used by an argument of its name."""
    nodes = module.nodes(ast.Name, ast.Attribute, ast.arg)
    return {
        getattr(node, "id", "") or getattr(node, "attr", "") or getattr(node, "arg", "") for node in nodes
    }


if __name__ == "__main__":
    PAGE.write_text(generated(), encoding="utf-8")
