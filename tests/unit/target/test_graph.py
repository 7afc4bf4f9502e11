"""The plan: valid and invalid graphs, and the text form."""

import pytest

from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, PlanError, Unit, format_plan, plan_batches

INFRA, SERVICES = Layer.INFRASTRUCTURE, Layer.SERVICES


def unit(name: str, *needs: str, layer: Layer = INFRA, on: str = "anywhere") -> Unit[object]:
    return Unit(name=name, layer=layer, needs=needs, on=on)


def batches(*units: Unit[object]) -> list[list[str]]:
    return [[each.name for each in batch] for batch in plan_batches(units)]


def test_batch_depends_only_on_earlier_batches() -> None:
    assert batches(unit("etcd", "pki"), unit("pki"), unit("api", "etcd", "pki"), unit("cni", "api")) == [
        ["pki"],
        ["etcd"],
        ["api"],
        ["cni"],
    ]


def test_the_same_units_give_the_same_batches_in_any_order() -> None:
    units = [unit("b"), unit("a"), unit("z", layer=Layer.PERSISTENT_AUTH), unit("c", "a", "b")]
    assert batches(*units) == batches(*reversed(units)) == [["z", "a", "b"], ["c"]]


def test_empty_unit_list_gives_an_empty_plan() -> None:
    assert plan_batches([]) == ()
    assert format_plan([]) == "no units"


@pytest.mark.parametrize(
    ("units", "problems"),
    [
        pytest.param([unit("a"), unit("b"), unit("a")], ["2 units are called 'a'"], id="duplicate name"),
        pytest.param(
            [unit("a", "b")],
            ["unit 'a' (layer 01-infrastructure) needs 'b', which does not exist"],
            id="unknown need",
        ),
        pytest.param(
            [unit("a", "sso"), unit("sso", layer=Layer.CONFIGURATION)],
            ["unit 'a' (layer 01-infrastructure) needs 'sso' of the later layer 03-configuration"],
            id="need of a later layer",
        ),
        pytest.param(
            [unit("a", "b"), unit("b", "c"), unit("c", "a"), unit("d")],
            ["units need each other in a cycle: 'a' needs 'b' needs 'c' needs 'a'"],
            id="cycle",
        ),
        pytest.param(
            [unit("a", "a")], ["units need each other in a cycle: 'a' needs 'a'"], id="cycle of one"
        ),
        pytest.param(
            [unit("a", "x"), unit("a"), unit("b", "y")],
            [
                "2 units are called 'a'",
                "unit 'a' (layer 01-infrastructure) needs 'x', which does not exist",
                "unit 'b' (layer 01-infrastructure) needs 'y', which does not exist",
            ],
            id="all at once",
        ),
    ],
)
def test_inconsistent_units_are_rejected(units: list[Unit[object]], problems: list[str]) -> None:
    with pytest.raises(PlanError) as refused:
        plan_batches(units)
    assert _rotated(refused.value.problems) == _rotated(problems)


def _rotated(problems: object) -> list[str]:
    """An error may start a cycle at any of its units; here it is rotated to start at the first of the alphabet."""
    found: list[str] = []
    for problem in problems:  # type: ignore[attr-defined]
        head, circle, path = problem.partition("in a cycle: ")
        names = path.split(" needs ")[:-1] if circle else []
        start = names.index(min(names)) if names else 0
        found.append(" needs ".join([head, *names[start:], *names[:start]]) if circle else problem)
    return found


def test_dependency_on_an_earlier_layer_is_allowed() -> None:
    assert batches(unit("a"), unit("b", "a", layer=SERVICES)) == [["a"], ["b"]]


def test_formatted_plan_shows_layers_batches_dependencies_and_gates() -> None:
    gate: Gate[object] = Gate(lambda _: 3, "3 of 3 members healthy", bool, "etcd")
    units = [
        unit("pki"),
        Unit(name="etcd", layer=INFRA, needs=("pki",), on="controlplanes", gate=gate),
        unit("metallb", "etcd", "pki", layer=SERVICES),
    ]
    assert format_plan(units).splitlines() == [
        "01-infrastructure",
        "   1  pki",
        "   2  etcd     on controlplanes  <- pki",
        "               until 3 of 3 members healthy [etcd]",
        "",
        "02-services",
        "   3  metallb  <- etcd, pki",
    ]
