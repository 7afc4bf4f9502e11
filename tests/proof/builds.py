"""Which changes select `make proof-builds`: killed builds, rebuilds, and the tests that need root."""

import ast
import functools

from tests.architecture.code import ROOT
from tests.proof.diff import Change
from tests.proof.uses import module_of

TESTS = ("tests/lab/test_kill.py", "tests/rebuild/", "tests/root/")
_SUBJECTS = ("provisioning/", "clusterspec/drills/", "clusterspec/cli/rebuild", "tests/lab/conftest.py")
"""The tests also reach these indirectly, or through a command."""


def affects_builds(change: Change) -> bool:
    """Return whether a change touches those tests, their subjects, or a module that they import."""
    path = change.path
    if path.endswith(".md") or path.startswith("provisioning/lab/variants/"):
        return False
    is_covered = path.startswith((*TESTS, *_SUBJECTS))
    if not path.endswith(".py"):
        return is_covered
    return (is_covered or module_of(path) in _list_imports()) and _changes_code(change)


def _changes_code(change: Change) -> bool:
    try:
        return ast.dump(ast.parse(change.old or "")) != ast.dump(ast.parse(change.new or ""))
    except SyntaxError, ValueError:
        return True


@functools.cache
def _list_imports() -> set[str]:
    patterns = (f"{path}*.py" if path.endswith("/") else path for path in TESTS)
    modules = set()
    for file in (file for pattern in patterns for file in ROOT.glob(pattern)):
        for node in ast.walk(ast.parse(file.read_text(encoding="utf-8"))):
            if isinstance(node, ast.ImportFrom):
                modules |= {node.module, *(f"{node.module}.{alias.name}" for alias in node.names)}
    return modules
