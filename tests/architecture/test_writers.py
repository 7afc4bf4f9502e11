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
    "state/": "it is the one place",
    "provisioning/lab/": "it builds the lab's machines and caches",
    "provisioning/image/": "it builds the image in a cache",
    "faults/catalogue/": "it damages the lab",
    "faults/kinds/": "it damages the lab",
    "faults/journal.py": "it locks a temporary file before it gives the file its name",
    "provisioning/guard/isolation.py": "it writes to a file in memory",
    "provisioning/rebuild/states.py": "it opens a state file only to lock it",
    "provisioning/git_repository.py": TEMPORARY,
    "probes/browser/priority.py": "it writes to /proc",
    "probes/browser/trust.py": TEMPORARY,
    "probes/memory.py": "it writes to a file in memory",
    "probes/recovery/renewal.py": TEMPORARY,
    "probes/refusals.py": LOCK,
    "repository/against/revision.py": TEMPORARY,
    "repository/hooks.py": TEMPORARY,
    "repository/operator.py": TEMPORARY,
    "repository/reading/": TEMPORARY,
    "repository/rules/_bootstrap/archives.py": TEMPORARY,
    "resources/process_locks.py": LOCK,
    "resources/repositories.py": TEMPORARY,
    "resources/vault.py": TEMPORARY,
    "runner/shared.py": LOCK,
    "fixtures/user_windows.py": LOCK,
    "cli/_recording.py": TEMPORARY,
    "cli/temporary_inventory.py": TEMPORARY,
    "verify/_upgrade/plugin.py": "it appends to the job summary that the CI system provides",
    "_throwaway/admission.py": "it appends to a log in the private workspace",
    "_throwaway/installing.py": TEMPORARY,
    "_throwaway/working_tree.py": TEMPORARY,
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
