"""A program that was written for a checkout with its packages at the top keeps working.

`former/names.txt` has a line for each module of that time, with its public functions, classes and methods:
``name(first,second=,*,keyword)``, where "=" marks a default.
"""

from __future__ import annotations

import dataclasses
import importlib
import inspect
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from clusterspec import aliases
from clusterspec.renamed import formerly
from tests.architecture.code import ROOT

FORMER = Path(__file__).with_name("former")
NAMES = {line.split()[0]: line.split()[1:] for line in (FORMER / "names.txt").read_text().splitlines()}
WORDS = {line.split()[0]: line.split()[1:] for line in (FORMER / "words.txt").read_text().splitlines()}


def broken(module, entry):
    """Why a call that was valid is not; "" if all are."""
    name, _, listed = entry.removesuffix(")").partition("(")
    found = module
    for part in name.split("."):
        if part in getattr(found, "__dataclass_fields__", ()):
            return ""
        if (found := getattr(found, part, None)) is None:
            return "is gone"
    if "(" not in entry:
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


@pytest.mark.parametrize("package", aliases.PACKAGES)
def test_functions_and_classes_accept_what_they_accepted(package):
    wrong = []
    for name in (each for each in NAMES if each.partition(".")[0] == package):
        try:
            module = importlib.import_module(aliases.current(name))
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
    from clusterspec import aliases
    assert module is sys.modules[aliases.current(name)] and module.__spec__.name == aliases.current(name), name
    assert taken in (None, module) or callable(taken), name
"""


def test_a_former_name_gives_the_module_itself(tmp_path):
    python("-c", IMPORTING, *NAMES, folder=tmp_path)


@pytest.mark.parametrize("entry", WORDS["entries"])
def test_a_former_entry_starts(entry):
    assert python("-m", entry, "--help").startswith("usage: ")


def test_a_plugin_can_be_named_as_it_was():
    said = python("-m", "pytest", "-p", "fixtures.options", "--collect-only", "-q", "steps/storage")
    assert "steps/storage/volumes.py::" in said


def test_options_markers_fixtures_and_make_targets_exist(request):
    config = request.config
    parsers = config._parser.optparser._option_string_actions
    markers = [re.split(r"[(:]", each)[0] for each in config.getini("markers")]
    targets = " ".join(
        re.findall(r"^([a-z][a-z -]*):", (ROOT / "Makefile").read_text(), re.MULTILINE)
    ).split()
    found = {
        "options": parsers,
        "markers": markers,
        "fixtures": [
            each.partition(" ")[0]
            for each in python("-m", "pytest", "--fixtures", "steps/storage").splitlines()
        ],
        "targets": targets,
    }
    assert [word for kind, known in found.items() for word in WORDS[kind] if word not in known] == []


def test_a_module_is_stored_by_one_name_wherever_it_is():
    assert [name for name in NAMES if aliases.stored(aliases.current(name)) != name] == []
    assert aliases.stored("clusterspec.probes.storage_new") == "probes.storage_new"
    assert aliases.stored("steps.mine") == "steps.mine"


def test_a_renamed_field_can_be_given_read_and_replaced():
    @formerly(old="new")
    @dataclasses.dataclass(frozen=True, slots=True)
    class Value:
        new: int

    value = eval("Value(old=1)")  # type checkers know only the present name
    assert (value.old, value.new) == (1, 1)
    assert dataclasses.replace(value, old=2) == Value(2)
