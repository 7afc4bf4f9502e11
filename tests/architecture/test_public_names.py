"""A name that no release had is either internal, or documented in docs/compatibility.md."""

import ast
import re

import pytest

from clusterspec.compat import table as former
from tests.architecture.code import ROOT
from tests.architecture.former import record

ADVICE = (
    "Begin each of these names, or the name of its module, with an underscore, or leave it out of `__all__`. "
    "If users need it, give its full name in docs/compatibility.md."
)


def name_of(entry):
    return entry.partition("(")[0]


def read_released():
    """The recorded names, by the present name of their module."""
    released = {}
    for module, entries in record.read(*record.FOLDER.glob("*.names.txt")).items():
        present = module if module == "clusterspec" else former.current(module)
        released.setdefault(present, set()).update(map(name_of, entries))
    return released


def mirrors_a_feature(tree):
    return any(
        isinstance(node, ast.Expr) and ast.unparse(node).startswith("scenarios(") for node in tree.body
    )


def list_imposed_names(trees, module):
    """The names that cannot have an underscore: hooks, overrides, and the keys of records and inventories."""
    for node in trees[module].body:
        if isinstance(node, ast.FunctionDef) and node.name.startswith("pytest_"):
            yield node.name
        elif isinstance(node, ast.ClassDef):
            own, *bases = record._lineage(trees, module, node)
            members = [member.name for base in bases for member in base.body if hasattr(member, "name")]
            fields = [name for name, _ in record._fields(own)] if record._has_fields(own) else []
            yield from (f"{node.name}.{name}" for name in (*members, *fields))


def list_undocumented(trees, released, manual):
    documented = set(re.findall(r"`(clusterspec[\w.]*)", manual))
    undocumented = []
    for module, entries in record.offered_names(trees).items():
        if mirrors_a_feature(trees[module]):
            continue
        names = set(map(name_of, entries)) - released.get(module, set())
        # The module of a repository check is named after the check's id, which is public.
        if module.startswith("clusterspec.repository.rules."):
            names.discard("DECISION")
        # An adapter's package is named after its key in `[relying_parties]`, which is public.
        elif module.rpartition(".")[0] == "clusterspec.applications" and "APPLICATION" in names:
            names.discard("APPLICATION")
        elif module not in released:
            undocumented.append(module)
        if names:
            undocumented += [f"{module}.{name}" for name in names - set(list_imposed_names(trees, module))]
    return sorted(set(undocumented) - documented)


def test_every_new_public_name_is_documented():
    manual = (ROOT / "docs/compatibility.md").read_text(encoding="utf-8")
    undocumented = list_undocumented(record.modules(ROOT), read_released(), manual)
    assert not undocumented, "\n".join([ADVICE, *undocumented])


@pytest.mark.parametrize(
    ("module", "source", "expected"),
    [
        ("old", "def kept(): ...\nclass Kept: ...", []),
        ("old", "def added(): ...", ["old.added"]),
        ("old", "async def added(): ...", ["old.added"]),
        ("old", "LIMIT: int = 1", ["old.LIMIT"]),
        ("old", "class Kept:\n def added(self): ...", ["old.Kept.added"]),
        ("old", "def _added(): ...\nclass _Added:\n def run(self): ...", []),
        ("old", "__all__ = ['kept']\ndef kept(): ...\ndef added(): ...", []),
        ("old", "from other import added\n__all__ = ['added']", ["old.added"]),
        ("old", "def documented(): ...\ndef document(): ...", ["old.document"]),
        ("old", "def pytest_configure(): ...", []),
        ("old", "@dataclass\nclass Kept:\n added: int = 0", []),
        ("old", "class _Base:\n def run(self): ...\nclass Kept(_Base):\n def run(self): ...", []),
        ("new", "", ["new"]),
        ("new", "def added(): ...", ["new", "new.added"]),
        ("_new", "def added(): ...", []),
        ("_package.new", "def added(): ...", []),
        ("steps.dns.new", "scenarios('dns/new.feature')\ndef added(): ...", []),
        ("steps.vocabulary.new", "", ["steps.vocabulary.new"]),
        ("repository.rules.new", "DECISION = 1\ndef added(): ...", ["repository.rules.new.added"]),
    ],
)
def test_only_new_names_that_are_neither_internal_nor_documented_are_reported(module, source, expected):
    trees = {f"clusterspec.{module}": ast.parse(source)}
    found = list_undocumented(trees, {"clusterspec.old": {"kept", "Kept"}}, "`clusterspec.old.documented()`")
    assert found == [f"clusterspec.{name}" for name in expected]
