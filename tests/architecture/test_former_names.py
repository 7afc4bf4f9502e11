"""A program that was written for an earlier release keeps working.

`former/` has the public names of each release; `former/record.py` writes them and explains their form.
"""

from __future__ import annotations

import ast
import dataclasses
import importlib
import inspect
import os
import re
import subprocess
import sys

import pytest

from clusterspec.compat import foreseen, reads
from clusterspec.compat import table as former
from clusterspec.compat.keywords import formerly
from clusterspec.inventory import Planned, load
from tests import warm
from tests.architecture.code import ROOT
from tests.architecture.former import record


def recorded(pattern):
    """The words after the first one of each line, by that first word, over all releases."""
    lines = {}
    for file in sorted(record.FOLDER.glob(pattern)):
        for key, *words in map(str.split, file.read_text().splitlines()):
            lines.setdefault(key, {}).update(dict.fromkeys(words))
    return lines


NAMES = recorded("*.names.txt")
WORDS = recorded("*.words.txt")
UNPREFIXED = [name for name in NAMES if name.partition(".")[0] != "clusterspec"]
"""The modules of the time when the packages were at the top of a checkout."""


def importable(name):
    return name if name == "clusterspec" else former.current(name)


def package_of(name):
    """The package of a module, or "clusterspec" for the modules directly in it."""
    package = name.removeprefix(former.PREFIX).partition(".")[0]
    return (
        package if package in former.PACKAGES or (ROOT / "clusterspec" / package).is_dir() else "clusterspec"
    )


def source_of(name):
    file = ROOT / f"{importable(name).replace('.', '/')}.py"
    return file.read_text() if file.exists() else ""


def binds_scenarios(name):
    """Such a module of steps can be imported only while pytest collects it."""
    return re.search(r"^scenarios\(", source_of(name), re.MULTILINE) is not None


def undefined(name):
    """The former names that the source of a module neither defines nor imports."""
    tree = ast.parse(source_of(name))
    defined = {entry.partition("(")[0] for entry in record.public_names(tree.body)}
    defined |= {node.asname or node.name for node in ast.walk(tree) if isinstance(node, ast.alias)}
    defined |= set(former.NAMES.get(importable(name).removeprefix(former.PREFIX), ()))
    return [entry for entry in NAMES[name] if re.split(r"[.(]", entry)[0] not in defined]


def has_field(kind, name):
    return isinstance(kind, type) and any(name in inspect.get_annotations(base) for base in kind.__mro__)


def broken(module, entry):
    """Why a use that was valid is not; "" if all are."""
    name, _, listed = entry.removesuffix(")").partition("(")
    found = module
    for part in name.split("."):
        if has_field(found, part) or (part in getattr(found, "__slots__", ()) and isinstance(found, type)):
            return ""
        if not hasattr(found, part):
            return "is gone"
        found = getattr(found, part)
    if "(" not in entry or isinstance(found, property):
        return ""
    renamed = getattr(found.__init__ if isinstance(found, type) else found, "former_names", {})
    before, _, after = listed.partition("*")
    positional, keywords = ([each for each in part.split(",") if each] for part in (before, after))
    present = {each: renamed.get(each.rstrip("="), each.rstrip("=")) for each in (*positional, *keywords)}
    signature = inspect.signature(found)
    try:
        bound = signature.bind(*positional, **{present[each]: each for each in keywords}).arguments
        signature.bind(
            *(each for each in positional if "=" not in each),
            **{present[each]: each for each in keywords if "=" not in each},
        )
    except TypeError as error:
        return str(error)
    moved = [each for each in positional if bound.get(present[each]) != each]
    forwards = any(each.kind is each.VAR_POSITIONAL for each in signature.parameters.values())
    return f"has no {', '.join(moved)} in its former place" if moved and not forwards else ""


@pytest.mark.parametrize("package", sorted(set(map(package_of, NAMES))))
def test_public_names_exist_and_accept_what_they_accepted(package):
    wrong = []
    for name in (name for name in NAMES if package_of(name) == package):
        if binds_scenarios(name):
            wrong += [f"{name}.{entry} is gone" for entry in undefined(name)]
            continue
        try:
            module = importlib.import_module(importable(name))
        except ModuleNotFoundError:
            wrong.append(f"{name} is gone")
        else:
            wrong += [f"{name}.{entry} {why}" for entry in NAMES[name] if (why := broken(module, entry))]
    assert wrong == []


def python(*arguments, folder=ROOT):
    environment = {**os.environ, "PYTHONPATH": str(ROOT), "PYTHONDONTWRITEBYTECODE": ""}
    command = [sys.executable, *arguments]
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


IMPORTING = """
import importlib, sys
for name in sys.argv[1:]:
    package, _, last = name.rpartition(".")
    taken = getattr(__import__(package, fromlist=[last]), last) if package else None
    module = importlib.import_module(name)
    from clusterspec.compat import table as former
    assert module is sys.modules[former.current(name)] and module.__spec__.name == former.current(name), name
    assert taken in (None, module) or callable(taken), name
"""


def test_a_former_name_gives_the_module_itself(tmp_path):
    python("-c", IMPORTING, *(name for name in UNPREFIXED if not binds_scenarios(name)), folder=tmp_path)


@pytest.mark.parametrize("entry", WORDS["entries"])
def test_a_former_entry_starts(entry):
    # The name without the prefix starts the same module in a new interpreter.
    run = warm.run if entry.removeprefix(former.PREFIX) in set(WORDS["entries"]) - {entry} else warm.run_cold
    done = run([entry, "--help"], cwd=ROOT, env=os.environ | {"PYTHONDONTWRITEBYTECODE": ""})
    assert (done.returncode, done.stdout[:7]) == (0, "usage: "), done.stdout + done.stderr


def test_a_plugin_can_be_named_as_it_was():
    said = python("-m", "pytest", "-p", "fixtures.options", "--collect-only", "-q", "steps/storage")
    assert "steps/storage/volumes.py::" in said


def test_commands_options_markers_fixtures_and_make_targets_exist(request):
    config = request.config
    parsers = config._parser.optparser._option_string_actions
    markers = [re.split(r"[(:]", each)[0] for each in config.getini("markers")]
    fixtures = warm.run(["pytest", "--fixtures", "steps/storage"], cwd=ROOT)
    fixtures.check_returncode()
    found = {
        "options": parsers,
        "markers": markers,
        "fixtures": [line.partition(" ")[0] for line in fixtures.stdout.splitlines()],
        "targets": record.make_targets(ROOT),
        "commands": record.commands(ROOT),
    }
    assert [word for kind, known in found.items() for word in WORDS[kind] if word not in known] == []


def test_a_module_is_stored_by_one_name_wherever_it_is():
    assert [name for name in UNPREFIXED if former.stored(former.current(name)) != name] == []
    assert former.stored("clusterspec.probes.storage_new") == "probes.storage_new"
    assert former.stored("steps.mine") == "steps.mine"


def test_a_renamed_field_can_be_given_read_and_replaced():
    @formerly(old="new")
    @dataclasses.dataclass(frozen=True, slots=True)
    class Value:
        new: int

    value = eval("Value(old=1)")  # type checkers know only the present name
    assert (value.old, value.new) == (1, 1)
    assert dataclasses.replace(value, old=2) == Value(2)


def test_the_former_foreseen_takes_tags_and_what_the_former_reads_finds():
    def step(inventory):
        return inventory.services["nothing"].namespace

    inventory = Planned.of(load(ROOT / "inventories/lab.toml"))
    assert "inventory.services['nothing'].namespace" in reads.of(step).expressions
    assert "nothing" in foreseen.lacks(inventory, reads.of(step).expressions)
    assert "nothing" in foreseen.lacks(inventory, ["dns", "services.nothing"])
    assert foreseen.lacks(inventory, ["dns", "inventory.dns"]) == ""
