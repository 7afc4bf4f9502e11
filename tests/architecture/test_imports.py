"""The check of imports in `make lint` sees what it forbids."""

import ast

import pytest

from tests.architecture import imports


@pytest.mark.parametrize(
    ("graph", "members"),
    [
        ({"a": {"b"}, "b": {"c"}, "c": {"a"}}, [{"a", "b", "c"}]),
        ({"a": {"b", "c"}, "b": {"c"}}, []),
        ({"a": {"p.leaf"}, "p": {"p.engine"}, "p.engine": {"a"}}, [{"a", "p", "p.engine"}]),
        ({"p": {"p.engine"}, "p.engine": {"p.leaf"}}, []),
        ({"p": {"p.engine"}, "p.engine": {"p"}}, [{"p", "p.engine"}]),
    ],
    ids=["three modules", "a diamond", "through an __init__", "a facade", "a module that needs its facade"],
)
def test_import_cycles_are_detected(graph, members):
    assert list(map(set, imports.circles(graph))) == members


def test_importing_an_internal_compat_module_is_detected():
    graph = {
        "clusterspec.cli": {"clusterspec.compat.table", "clusterspec.compat.health"},
        "clusterspec.compat.imports": {"clusterspec.compat.keywords"},
    }
    assert list(imports.uses_of_compat(graph)) == [("clusterspec.cli", "clusterspec.compat.health")]


@pytest.mark.parametrize(
    ("code", "former"),
    [
        ("from clusterspec.health.model import Defect", ["clusterspec.health.model.Defect"]),
        ("from clusterspec.health import walk", ["clusterspec.health.walk"]),
        ("import clusterspec.probes.dns", ["clusterspec.probes.dns"]),
        (
            "from clusterspec.health.logs import errors\nerrors.analyze",
            ["clusterspec.health.logs.errors.analyze"],
        ),
        ("from clusterspec.health.logs import errors\nerrors.analyze_further", []),
        ("from clusterspec import health\nhealth.capture_snapshot", []),
    ],
)
def test_importing_a_former_name_is_detected(code, former):
    assert [name for _, name in imports.former_names(ast.parse(code))] == former
