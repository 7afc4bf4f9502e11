"""A program that was written for an earlier release keeps working.

`former/` has the public names of each release; `former/record.py` writes them and explains their form.
"""

import dataclasses
import importlib
import inspect
import os
import re
import subprocess
import sys
from unittest import mock

import pytest

from clusterspec.compat import foreseen, reads
from clusterspec.compat import table as former
from clusterspec.compat.amendments import Amendments
from clusterspec.compat.keywords import formerly, resolve_keyword
from clusterspec.compat.signatures import accept_signatures
from clusterspec.inventory import Planned, load
from tests import warm
from tests.architecture.code import ROOT
from tests.architecture.former import record

NAMES = record.read(*sorted(record.FOLDER.glob("*.names.txt")))
WORDS = record.read(*sorted(record.FOLDER.glob("*.words.txt")))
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
    function = found
    if isinstance(found, type):
        function = found.__new__ if found.__init__ is object.__init__ else found.__init__
    renamed = getattr(function, "former_names", {})
    before, _, after = listed.partition("*")
    positional, keywords = ([each for each in part.split(",") if each] for part in (before, after))
    present = {
        each: resolve_keyword(function, renamed, each.rstrip("=")) for each in (*positional, *keywords)
    }
    expected = [present[parameter] for parameter in positional]
    for former_signature in getattr(function, "former_signatures", ()):
        parameters = former_signature.partition(" ")[0].removeprefix("self,").replace("=", "").split(",")
        if not keywords and [resolve_keyword(function, renamed, name) for name in parameters] == expected:
            return ""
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


@pytest.fixture
def unbound_steps(monkeypatch):
    """Let step modules be imported without binding their scenarios, and forget those modules afterwards."""
    monkeypatch.setattr("pytest_bdd.scenarios", lambda *_: None)
    loaded = set(sys.modules)
    yield
    for name in set(sys.modules) - loaded:
        if name.startswith("clusterspec.steps.") and binds_scenarios(name):
            package, _, child = name.rpartition(".")
            vars(sys.modules[package]).pop(child, None)
            del sys.modules[name]


@pytest.mark.usefixtures("unbound_steps")
@pytest.mark.parametrize("package", sorted(set(map(package_of, NAMES))))
def test_released_names_exist_and_accept_their_released_arguments(package):
    wrong = []
    for name in (name for name in NAMES if package_of(name) == package):
        try:
            module = importlib.import_module(importable(name))
        except ModuleNotFoundError:
            wrong.append(f"{name} is gone")
        else:
            wrong += [f"{name}.{entry} {why}" for entry in NAMES[name] if (why := broken(module, entry))]
    assert not wrong, "\n".join(wrong)


@pytest.mark.usefixtures("unbound_steps")
def test_fixtures_supply_the_parameters_that_a_former_step_signature_lacks():
    unavailable = []
    for module_name in (name for name in former.SIGNATURES if name.startswith("steps.")):
        module = importlib.import_module(former.current(module_name))
        fixtures = {
            name for name, value in vars(module).items() if hasattr(value, "_fixture_function_marker")
        }
        fixtures.update(WORDS["fixtures"])
        for name, entries in former.SIGNATURES[module_name].items():
            step = getattr(module, name)
            for listed, _, implementation in (entry.partition(" -> ") for entry in entries):
                given = {
                    resolve_keyword(step, getattr(step, "former_names", {}), old) for old in listed.split(",")
                }
                if implementation:
                    inspect.signature(Amendments(module, module_name).load_target(implementation)).bind(
                        *given
                    )
                elif missing := inspect.signature(step).parameters.keys() - given - fixtures:
                    unavailable.append((module_name, name, missing))
    assert unavailable == []


@pytest.mark.usefixtures("unbound_steps")
def test_steps_called_with_their_former_signatures_pass_and_fail_as_before():
    forgeries = importlib.import_module("clusterspec.steps.identity.forgeries")
    forgeries.altered_redirect_uris_are_rejected({})
    with pytest.raises(AssertionError, match="another port: accepted"):
        forgeries.altered_redirect_uris_are_rejected({"another port": "accepted"})
    repository = importlib.import_module("clusterspec.steps.planned.repository")
    repository.keys_on_demand(keys={"vps": False})
    with pytest.raises(AssertionError, match="vps creates a key"):
        repository.keys_on_demand({"vps": True})


@pytest.mark.usefixtures("unbound_steps")
def test_a_step_called_with_its_former_signature_uses_the_given_timeout():
    eventually = mock.MagicMock()
    steps = importlib.import_module("clusterspec.steps.dns.external_dns")
    steps.records_are_deleted(eventually, mock.MagicMock(), mock.MagicMock(), 17)
    assert eventually.call_args.kwargs["timeouts"].within == 17


def test_a_former_call_gets_new_parameters_from_the_running_test(tmp_path, capsys):
    def step(tmp_path, name):
        return tmp_path, name

    adapted = accept_signatures(step, ["capsys,name", "name"], importlib.import_module)
    assert adapted("a") == adapted(capsys, "a") == adapted(name="a", capsys=None) == (tmp_path, "a")
    assert adapted("elsewhere", "a") == ("elsewhere", "a")
    with pytest.raises(TypeError, match="unexpected keyword argument 'other'"):
        adapted(other=1)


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


def test_importing_a_former_name_returns_the_current_module(tmp_path):
    python("-c", IMPORTING, *(name for name in UNPREFIXED if not binds_scenarios(name)), folder=tmp_path)


@pytest.mark.parametrize("entry", WORDS["entries"])
def test_a_former_entry_point_prints_its_help(entry):
    # The name without the prefix starts the same module in a new interpreter.
    run = warm.run if entry.removeprefix(former.PREFIX) in set(WORDS["entries"]) - {entry} else warm.run_cold
    done = run([entry, "--help"], cwd=ROOT, env=os.environ | {"PYTHONDONTWRITEBYTECODE": ""})
    assert (done.returncode, done.stdout[:7]) == (0, "usage: "), done.stdout + done.stderr


def test_a_plugin_loads_by_its_former_name():
    said = python("-m", "pytest", "-p", "fixtures.options", "--collect-only", "-q", "steps/storage")
    assert "steps/storage/volumes.py::" in said


def test_released_commands_options_markers_fixtures_and_make_targets_exist(request):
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


def test_a_moved_module_keeps_its_stored_name():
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


def test_the_former_lacks_function_accepts_tags_and_inventory_expressions():
    def step(inventory):
        return inventory.services["nothing"].namespace

    inventory = Planned.of(load(ROOT / "inventories/lab.toml"))
    assert "inventory.services['nothing'].namespace" in reads.of(step).expressions
    assert "nothing" in foreseen.lacks(inventory, reads.of(step).expressions)
    assert "nothing" in foreseen.lacks(inventory, ["dns", "services.nothing"])
    assert foreseen.lacks(inventory, ["dns", "inventory.dns"]) == ""
