"""Which destroy plans may be applied: mutations of one that a real tool made for the layers in tests/rebuild/owner."""

import copy
import json
import random
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from clusterspec.bootstrap.rebuild.gate import (
    DeletionRules,
    Refused,
    list_unchecked_commands,
    matches_any_glob,
    missing_machines,
    validate_destroy_plan,
)
from clusterspec.bootstrap.rebuild.states import Layer, ManagedObject
from clusterspec.bootstrap.rebuild.tool import TerraformCli
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.rebuild import Machines, RebuildLayer

RECORDED = json.loads((Path(__file__).parent / "destroy_plan.json").read_text())
CHANGES = RECORDED["resource_changes"]
KEPT = "an-object-of-the-persistent-layer"
MOST = 5
RULES = DeletionRules(
    RebuildLayer(
        "01", "01", "ephemeral", ("terraform_data.machine[*]", "terraform_data.cluster", "*.volumes"), MOST
    ),
    protected=("module.data.*",),
    kept=frozenset({ManagedObject("terraform_data", KEPT)}),
    machines=Machines("terraform_data.machine[*]", "input", ("1500", "2000")),
)
Change = dict[str, Any]
Mutation = Callable[[Change], object]


def actions(*words: str) -> Mutation:
    return lambda change: change["change"].update(actions=list(words))


def at(address: str) -> Mutation:
    return lambda change: change.update(address=address)


def before(**values: object) -> Mutation:
    return lambda change: change["change"]["before"].update(values)


def without(key: str) -> Mutation:
    return lambda change: change.pop(key)


# Which of them are allowed is written here, and not derived from the gate.
HARMLESS: Mapping[str, Mutation] = {
    "nothing": lambda _: None,
    "other id": before(id="another"),
    "another module of the glob": at("module.storage.terraform_data.volumes"),
    "unknown key": lambda change: change.update(action_reason="delete_because_no_resource_config"),
}
KEEPING: Mapping[str, Mutation] = {name: actions(name) for name in ("no-op", "read", "open")}
HARMFUL: Mapping[str, Mutation] = {
    **{
        " ".join(words) or "no action": actions(*words)
        for words in (
            ("create",),
            ("update",),
            ("delete", "create"),
            ("create", "delete"),
            ("forget",),
            ("delete", "delete"),
            (),
        )
    },
    "other resource": at("terraform_data.sealing_key"),
    "longer name": at("terraform_data.cluster2"),
    "in a module": at("module.a.terraform_data.cluster"),
    "line break": at("terraform_data.cluster\n"),
    "character class": at("terraform_data.machine1"),
    "protected": at("module.data.terraform_data.volumes"),
    "kept object": before(id=KEPT),
    "other machine": lambda change: (at('terraform_data.machine["x"]')(change), before(input="1")(change)),
    "data source": lambda change: change.update(mode="data"),
    "no earlier value": lambda change: change["change"].update(before=None),
    **{f"without {key}": without(key) for key in ("address", "type", "mode", "change")},
}
ALL = {**HARMLESS, **KEEPING, **HARMFUL}
UNUSABLE: tuple[Change, ...] = (
    {"format_version": "2.0"},
    {"format_version": None},
    {"errored": True},
    {"errored": None},
    {"complete": False},
    {"deferred_changes": [{}]},
)


@settings(max_examples=500, database=None)
@given(st.integers(0, 2**32))
def test_exactly_the_allowed_plans_are_accepted(seed: int) -> None:
    """Each seed gives 20 plans, so there are 10,000: to draw each value by hypothesis would take ten times as long."""
    draw = random.Random(seed)
    for _ in range(20):
        changes = [copy.deepcopy(draw.choice(CHANGES)) for _ in range(draw.randint(0, 7))]
        names = [draw.choice([*ALL, *HARMLESS, *HARMLESS, *HARMLESS]) for _ in changes]
        for change, name in zip(changes, names, strict=True):
            ALL[name](change)
        whole = draw.choice([{}] * 20 + [*UNUSABLE])
        deletes = sum(name in HARMLESS for name in names)
        allowed = not whole and deletes <= MOST and HARMFUL.keys().isdisjoint(names)
        try:
            accepted = len(validate_destroy_plan({**RECORDED, **whole, "resource_changes": changes}, RULES))
        except Refused:
            accepted = None
        assert accepted == (deletes if allowed else None), (names, whole)


def test_plan_is_accepted_with_or_without_the_terraform_only_complete_key() -> None:
    plain = {key: value for key, value in RECORDED.items() if key != "complete"}
    assert validate_destroy_plan(RECORDED, RULES) == validate_destroy_plan(plain, RULES)
    assert [each.address for each in validate_destroy_plan(plain, RULES)] == [
        each["address"] for each in CHANGES
    ]


@pytest.mark.parametrize(
    "plan", [None, [], {}, {**RECORDED, "resource_changes": {}}, {**RECORDED, "resource_changes": [1]}]
)
def test_malformed_plan_is_refused(plan: object) -> None:
    with pytest.raises(Refused):
        validate_destroy_plan(plan, RULES)


def test_only_the_asterisk_is_a_wildcard_in_a_glob() -> None:
    assert matches_any_glob('a.b["x.y"]', ['a.b["*"]'])
    assert not matches_any_glob("a.bx", ["a.b?", "a.b[x]", "a.b."])


def test_a_machine_that_no_plan_deletes_is_reported_as_missing() -> None:
    assert RULES.machines
    assert missing_machines([RECORDED], RULES.machines) == []
    assert missing_machines([{"resource_changes": CHANGES[:2]}], RULES.machines) == ["2000"]


def test_commands_that_the_plan_check_cannot_inspect_are_listed() -> None:
    program = {"address": "data.external.key", "mode": "data", "type": "external"}
    inside = {"module_calls": {"nodes": {"module": {"resources": [program]}}}}
    assert list(list_unchecked_commands({"configuration": {"root_module": inside}})) == [
        "module.nodes.data.external.key runs a program whenever the layer is planned"
    ]
    assert "terraform_data.volumes runs commands (local-exec)" in set(list_unchecked_commands(RECORDED))


def test_no_command_ever_runs_in_a_persistent_layer(tmp_path: Path) -> None:
    tool = TerraformCli(Path("/bin/false"), {}, streams=False)
    layer = Layer(RebuildLayer("00", "00", "persistent"), tmp_path, tmp_path / "terraform.tfstate")
    for command in (tool.plan_destroy, tool.changes, tool.forget):
        with pytest.raises(UserError, match="00 is persistent"):
            command(layer, tmp_path / "plan")  # type: ignore[arg-type]
    with pytest.raises(UserError, match="00 is persistent"):
        tool.apply(layer, None, tmp_path / "log", None, print)  # type: ignore[arg-type]
