"""No Then is true of a cluster that has nothing."""

import importlib
import inspect
import json
import sys
from annotationlib import Format
from collections.abc import Callable, Iterator, Mapping
from typing import Any, NamedTuple, NoReturn

import pytest
import pytest_bdd
import urllib3

from clusterspec.core import paths
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from clusterspec.target.inventory import Inventory, load
from tests.architecture.code import ROOT
from tests.unit.probes.blinding.outcomes import Blind, Outcome

Step = Callable[..., object]
ASKED = 25
"""At least so many can be asked in this way; the others need an object that exists."""
TRUE_OF_NOTHING: Mapping[str, str] = {
    "clusterspec.steps.nodes.control_plane.tokens_expire": "a cluster on Talos has no bootstrap token",
    "clusterspec.steps.certificates.issuance.only_dns01_challenges": "an hour may pass without a challenge",
}
"""Steps that are rightly true of nothing, with the reason."""
NOTHING = Blind(Outcome("nothing", ConnectionRefusedError("refused"), program=(0, "")), 0)


class Empty(Api):
    """An API server of a cluster without any object, but with every kind."""

    def __init__(self) -> None:
        self.vantage = LocalVantage("here")

    def request(self, method: str, path: str, **_how: Any) -> urllib3.BaseHTTPResponse:
        del method
        if "limit=" in path:
            status, found = 200, {"kind": "List", "metadata": {}, "items": []}
        elif path.startswith("/apis/") and path.count("/") <= 3:
            group = path.removeprefix("/apis/").partition("/")[0]
            found = {"kind": "APIGroup", "preferredVersion": {"groupVersion": f"{group}/v1"}}
            status = 200
        else:
            status, found = 404, {"kind": "Status", "reason": "NotFound", "message": f"{path} not found"}
        return urllib3.HTTPResponse(json.dumps(found).encode(), status=status)


class Unsupported(Exception):
    """A scenario that the cluster cannot have."""


def _unsupported(why: str) -> NoReturn:
    raise Unsupported(why)


def _once(observe: Callable[[], Any], until: Callable[[Any], bool], **_how: object) -> Any:
    found = observe()
    assert until(found), str(found)
    return found


LAB = Inventory.of(load(ROOT / "inventories/lab.toml"))
FIXTURES: Mapping[str, object] = {
    "api": Empty(),
    "at_node": lambda _name: NOTHING,
    "eventually": _once,
    "holds": _once,
    "internet": NOTHING,
    "inventory": LAB,
    "namespaces_of": lambda *names: {name: LAB.services[name].namespace for name in names},
    "record": lambda _what, value, _vantage=None: value,
    "some": lambda kind, found: found or _unsupported(kind),
    "attach": lambda _name, _content: None,
    "unsupported": _unsupported,
    "vps": NOTHING,
    "workstation": NOTHING,
    "zone_records": frozenset,
}
WORDS: Mapping[str, object] = {"str": "", "int": 1}
"""What a sentence passes on, by its type."""


class Steps(NamedTuple):
    """Every Then, and the steps that return a fixture, by module and fixture."""

    thens: list[Step]
    makers: dict[tuple[str, str], Step]


def _forget_imported(monkeypatch: pytest.MonkeyPatch) -> None:
    """A module of steps that another test has imported would not declare them again."""
    for name, module in list(sys.modules.items()):
        if name.startswith("clusterspec.steps.") and hasattr(module, "scenarios"):
            monkeypatch.delitem(sys.modules, name)


@pytest.fixture
def found(monkeypatch: pytest.MonkeyPatch) -> Iterator[Steps]:
    """Import the steps without their scenarios, and forget the modules afterwards."""
    _forget_imported(monkeypatch)
    before, every = set(sys.modules), Steps([], {})

    def decorator(kind: str) -> Callable[..., Callable[[Step], Step]]:
        def decorate(
            *_sentence: object, target_fixture: str = "", **_options: object
        ) -> Callable[[Step], Step]:
            def keep(step: Step) -> Step:
                every.makers[step.__module__, target_fixture] = step
                if kind == "then":
                    every.thens.append(step)
                return step

            return keep

        return decorate

    monkeypatch.setattr(pytest_bdd, "scenarios", lambda *_names: None)
    for kind in ("given", "when", "then"):
        monkeypatch.setattr(pytest_bdd, kind, decorator(kind))
    for file in sorted(paths.STEPS.rglob("*.py")):
        importlib.import_module(".".join(("clusterspec", *file.relative_to(ROOT).with_suffix("").parts)))
    yield every
    for name in set(sys.modules) - before:
        if name.startswith("clusterspec.steps."):
            del sys.modules[name]


def ask(step: Step, makers: Mapping[tuple[str, str], Step]) -> object:
    """Call a step with its fixtures; those that other steps return are made first."""
    given: dict[str, object] = {}
    for name, parameter in inspect.signature(step, annotation_format=Format.STRING).parameters.items():
        maker = makers.get((step.__module__, name))
        if name in FIXTURES:
            given[name] = FIXTURES[name]
        elif maker is not None and maker is not step:
            given[name] = ask(maker, makers)
        else:
            given[name] = WORDS[str(parameter.annotation)]
    return step(**given)


def judged(step: Step, makers: Mapping[tuple[str, str], Step]) -> str:
    """What a Then says of nothing: "true", "false", or why it cannot be asked."""
    try:
        ask(step, makers)
    except AssertionError, CannotObserve, Unsupported:
        return "false"
    except Exception as error:  # noqa: BLE001 - most need an object that exists
        return f"{type(error).__name__}: {error}"
    return "true"


def test_only_listed_then_steps_pass_on_empty_input(found: Steps) -> None:
    said = {f"{one.__module__}.{one.__name__}": judged(one, found.makers) for one in found.thens}
    assert {name for name, answer in said.items() if answer == "true"} == set(TRUE_OF_NOTHING)
    assert sum(answer == "false" for answer in said.values()) >= ASKED, said
