"""Files are written through `state/atomic.py`, which replaces them whole and decides who can read them."""

import ast
import re
from collections.abc import Iterator

import pytest

from tests.architecture.code import modules

WRITING_NAMES = {"write_text", "write_bytes", "write_to_textfile", "copyfile", "copy2", "copytree", "O_TRUNC"}
WRITING_NAMES |= {"shutil.copy", "shutil.move", "copy_into"}
SIGNS = "|".join((r"open\(", *map(re.escape, WRITING_NAMES)))
TEMPORARY = "it fills a temporary folder that nothing reads before it is complete"
LOCK = "it opens a lock file, or a private file that is only read under that lock"
MAY_WRITE = {
    "clusterspec/core/state/": "it is the one place",
    "clusterspec/lab/": "it builds and damages the lab's machines, and fills its caches",
    "clusterspec/target/certificates.py": "it creates the CAs of a lab or a throwaway cluster",
    "clusterspec/target/programs/": "it fills the cache of programs",
    "clusterspec/target/guard/isolation.py": "it writes to a file in memory",
    "clusterspec/bootstrap/rebuild/states.py": "it opens a state file only to lock it",
    "clusterspec/target/git_repository.py": TEMPORARY,
    "clusterspec/probes/browser/priority.py": "it writes to /proc",
    "clusterspec/probes/browser/trust.py": TEMPORARY,
    "clusterspec/probes/memory.py": "it writes to a file in memory",
    "clusterspec/probes/recovery/renewal.py": TEMPORARY,
    "clusterspec/probes/refusals.py": LOCK,
    "clusterspec/bootstrap/repository/against/revision.py": TEMPORARY,
    "clusterspec/bootstrap/repository/hooks.py": TEMPORARY,
    "clusterspec/bootstrap/repository/operator.py": TEMPORARY,
    "clusterspec/bootstrap/repository/reading/": TEMPORARY,
    "clusterspec/bootstrap/repository/simulation/archives.py": TEMPORARY,
    "clusterspec/target/resources/process_locks.py": LOCK,
    "clusterspec/target/resources/repositories.py": TEMPORARY,
    "clusterspec/target/resources/vault.py": TEMPORARY,
    "clusterspec/runner/scheduling/shared.py": LOCK,
    "clusterspec/runner/fixtures/user_windows.py": LOCK,
    "clusterspec/cli/workflows/recording.py": TEMPORARY,
    "clusterspec/cli/temporary_inventory.py": TEMPORARY,
    "clusterspec/runner/upgrade.py": "it appends to the job summary that the CI system provides",
    "clusterspec/bootstrap/throwaway/cluster/admission.py": "it appends to a log in the private workspace",
    "clusterspec/bootstrap/throwaway/cluster/installing.py": TEMPORARY,
    "clusterspec/bootstrap/throwaway/rewrite/working_tree.py": TEMPORARY,
}


def find_writes(tree: ast.AST) -> Iterator[ast.AST]:
    """Yield each place that writes a file by itself."""
    for node in ast.walk(tree):
        match node:
            case ast.Call(func=ast.Name("open") | ast.Attribute(attr="open"), args=args, keywords=keywords):
                given = {keyword.arg: keyword.value for keyword in keywords}
                modes = (getattr(value, "value", None) for value in (*args[:2], given.get("mode")))
                if "fileobj" not in given and any(
                    re.fullmatch(r"[wax][bt+]*|rb?\+b?", str(m)) for m in modes
                ):
                    yield node
            case ast.Attribute(value=owner, attr=name):
                yield from [node] if {name, f"{getattr(owner, 'id', '')}.{name}"} & WRITING_NAMES else []
            case ast.alias(name) if name in WRITING_NAMES:
                yield node
            case _:
                pass


def test_only_listed_modules_write_files_by_themselves():
    places = {module.place(node) for module in modules(mentioning=SIGNS) for node in find_writes(module.tree)}
    assert sorted(place for place in places if not place.startswith(tuple(MAY_WRITE))) == []
    assert [name for name in MAY_WRITE if not any(place.startswith(name) for place in places)] == []


@pytest.mark.parametrize(
    ("code", "writes"),
    [
        ("file.write_text(text)", True),
        ("map(file.write_bytes, parts)", True),
        ("file.open('wb')", True),
        ("open(name, mode='a')", True),
        ("gzip.open(file, 'wt')", True),
        ("shutil.copy(old, new)", True),
        ("from shutil import copyfile", True),
        ("os.open(file, os.O_WRONLY | os.O_TRUNC)", True),
        ("file.open('rb')", False),
        ("tarfile.open(fileobj=buffer, mode='w')", False),
        ("copy.copy(value); windows.open('anonymous')", False),
    ],
)
def test_writes_are_detected(code, writes):
    assert bool([*find_writes(ast.parse(code))]) == writes
    assert re.search(SIGNS, code)
