"""The lab and its proofs take from the host only what docs/bootstrap/lab.md lists: the next host has nothing else.

A file of the lab's system is a `SystemPath`, and a program of it runs by `system.command` or by a launcher of `tools`.
"""

import ast
from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from pathlib import Path, PurePosixPath

import pytest

from clusterspec.lab import preconditions, variants
from clusterspec.lab.artifacts import pins, tools
from tests.architecture.code import ROOT, Module

FOLDERS = ("clusterspec/lab", "clusterspec/target/programs", "tests/products")
FILES = ("/dev", "/proc", "/sys", "/run/netns", "/var/lib/clusterspec")
PROGRAMS = ("apt-get", "cp", "dpkg-deb", "env", "findmnt", "modprobe", "rm", "sh", *preconditions.TOOLS)
EXCEPTIONS = {
    ("clusterspec/lab/host_check.py", "/etc"): "only compared with the place of the cache",
    ("clusterspec/lab/host_check.py", "/usr"): "only compared with the place of the cache",
    ("tests/products/guest/qemu.py", "qemu-system-x86_64"): "its proof asks for it first",
    ("tests/products/guest/smallest.py", "/mnt/artifacts/artifacts.json"): "it runs in the guest",
    ("tests/products/machine.py", "/lib/systemd/systemd"): "these proofs boot the host's systemd",
    ("tests/products/test_backlog_keyring.py", "clusterspec"): "the module that `warm.run` starts",
    ("tests/products/test_cgroup_v2.py", "/out"): "it is in the guest",
    ("tests/products/test_cgroup_v2.py", "/seed"): "written for the guest",
    ("tests/products/test_cilium.py", "/lib/modules"): "shows that the host has not changed",
    (
        "tests/products/throwaway/test_throwaway_isolation.py",
        "losetup",
    ): "creates the host's disk; part of Debian's base system",
}
_OPENS = {"Path", "PosixPath", "PurePath", "open", "copy", "copy2", "copyfile", "copytree", "listdir", "walk"}
_STARTS = {"subprocess", "processes", "lab"}


@cache
def modules() -> tuple[Module, ...]:
    """Without the programs of pods, which are in a variant's repository, and faults, which run on machines."""
    files = (file for folder in FOLDERS for file in sorted((ROOT / folder).rglob("*.py")))
    return tuple(
        Module(file) for file in files if {"platform", "faults"}.isdisjoint(file.relative_to(ROOT).parts)
    )


def assigned(nodes: Sequence[ast.AST]) -> dict[str, list[ast.expr]]:
    """What each name may stand for."""
    found: dict[str, list[ast.expr]] = {}
    for node in nodes:
        for target in node.targets if isinstance(node, ast.Assign) else ():
            both = isinstance(target, ast.Tuple) and isinstance(node.value, ast.Tuple)
            pairs = zip(target.elts, node.value.elts, strict=False) if both else [(target, node.value)]
            for name, value in pairs:
                if isinstance(name, ast.Name):
                    found.setdefault(name.id, []).append(value)
    return found


@cache
def constants(module: Module) -> dict[str, list[ast.expr]]:
    return assigned(module.tree.body)


def beginnings(node: ast.expr, names: Mapping[str, list[ast.expr]]) -> Iterator[str]:
    """The texts with which a path or a command may begin."""
    if isinstance(node, ast.Constant) and isinstance(node.value, str):
        yield node.value
    elif isinstance(node, ast.Starred):
        yield from beginnings(node.value, names)
    elif isinstance(node, ast.List | ast.Tuple | ast.JoinedStr):
        for first in (node.values if isinstance(node, ast.JoinedStr) else node.elts)[:1]:
            yield from beginnings(first, names)
    elif isinstance(node, ast.Name | ast.Attribute):
        name = ast.unparse(node)
        for value in names.get(name, ()):
            yield from beginnings(value, {key: each for key, each in names.items() if key != name})


def taken(module: Module, others: Sequence[Module] = ()) -> Iterator[tuple[str, str]]:
    """Yield "file" or "program" with each name that is spelt out. others: whose constants it may use."""
    imported = {
        (f"/{node.module}".rpartition(".")[2], alias.name)
        for node in module.nodes(ast.ImportFrom)
        for alias in node.names
    }
    names = assigned(list(module.nodes(ast.Assign)))
    for other in others:
        for name, values in constants(other).items():
            names[name if (other.path.stem, name) in imported else f"{other.path.stem}.{name}"] = values
    for call in (node for node in module.nodes(ast.Call) if node.args):
        owner, _, function = ast.unparse(call.func).rpartition(".")
        if function in _OPENS:
            yield from (("file", text) for text in beginnings(call.args[0], names) if text.startswith("/"))
        elif owner in _STARTS and function in {"run", "output", "Popen", "check_output", "check_call"}:
            yield from (("program", text) for text in beginnings(call.args[0], names))
        elif function in {"running", "within"} and call.args[1:]:
            yield from (("program", text) for text in beginnings(call.args[1], names))


@cache
def own_programs() -> frozenset[str]:
    every = [pins.load(variants=[name]) for name in variants.list_names()]
    built = (name for each in every for module in each.modules for name in module.binaries)
    fetched = (name for each in every for one in (*each.condas, *each.wheels) for name in one.programs)
    return frozenset((*built, *fetched, *tools.PROGRAMS))


def is_listed(kind: str, name: str) -> bool:
    if kind == "program":
        return name in PROGRAMS or name in own_programs()
    return name == "/" or any(PurePosixPath(name).is_relative_to(each) for each in FILES)


def test_the_lab_uses_only_listed_host_files_and_programs() -> None:
    found = {
        (module.name, name)
        for module in modules()
        for kind, name in taken(module, modules())
        if not is_listed(kind, name)
    }
    assert found == EXCEPTIONS.keys()


@pytest.mark.parametrize(
    ("source", "name"),
    [
        ('SCHEMA = Path("/usr/share/schema.sql")', "/usr/share/schema.sql"),
        ('open(f"/etc/{name}")', "/etc/"),
        ("from units.etcd import PKI\nPath(PKI)", "/etc/kubernetes/pki"),
        ("shutil.copytree(etcd.PKI, folder)", "/etc/kubernetes/pki"),
        ('runc = ("runc", "run")\nsubprocess.run([*runc, name])', "runc"),
        ('lab.run(["rsync", file])', "rsync"),
        ('running(folder, "docker-registry", "serve")', "docker-registry"),
    ],
)
def test_use_of_an_unlisted_host_file_or_program_is_detected(source: str, name: str, tmp_path: Path) -> None:
    (tmp_path / "etcd.py").write_text('PKI = "/etc/kubernetes/pki"')
    (tmp_path / "unit.py").write_text(source)
    (found,) = taken(Module(tmp_path / "unit.py"), [Module(tmp_path / "etcd.py")])
    assert (found[1], is_listed(*found)) == (name, False)


def test_no_call_omits_a_system_argument_that_defaults_to_the_host() -> None:
    places = {
        f"{module.path.stem}.{function.name}": [each.arg for each in function.args.args].index("system")
        for module in modules()
        for function in module.nodes(ast.FunctionDef)
        if "systems.HOST" in map(ast.unparse, function.args.defaults)
    }
    assert "debian.versions" in places
    forgetful = [
        module.place(call)
        for module in modules()
        for call in module.nodes(ast.Call)
        if len(call.args) <= places.get(ast.unparse(call.func), -1)
        and "system" not in {each.arg for each in call.keywords}
    ]
    assert forgetful == []


def test_the_manual_lists_the_required_host_files_and_programs() -> None:
    manual = (ROOT / "docs/bootstrap/lab.md").read_text(encoding="utf-8")
    assert [name for name in (*FILES, *PROGRAMS) if f"`{name}`" not in manual] == []
