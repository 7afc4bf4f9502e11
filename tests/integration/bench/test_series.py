"""The series of pushes applies, renders, and has exactly the faults that it expects."""

import shutil
from types import SimpleNamespace

import pytest

from bench.commits import cases, repositories, series, workstation
from tests.integration.bench.test_commits import rendered


@pytest.mark.parametrize(
    ("number", "unsafe"), [("1", "required secret"), ("2", "target port"), ("3", "cpu request")]
)
def test_each_push_has_its_expected_faults_and_each_revert_is_evaluated(number, unsafe, tmp_path):
    pushes = series.load(number)
    shop = repositories.Branch(
        cases.SHOP, SimpleNamespace(folder=tmp_path, lab=SimpleNamespace(inventory=None)), tmp_path
    )
    shutil.copytree(cases.HERE / cases.SHOP, shop.folder)
    shop.git("init", "--quiet")
    shop.commit("open", [cases.Edit(**edit) for edit in pushes["setup"]])
    commit_ids, earlier, harms = {}, set(), {}
    for index, push in enumerate(pushes["pushes"]):
        series.commit_push(shop, push, commit_ids)
        faults = series.list_faults(pushes, shop.folder)
        assert (faults - earlier, faults & earlier) == (set(push.get("new", ())), set(push.get("open", ())))
        earlier = faults
        for name in push.get("new", ()):
            harms[name] = series.describe_harm(
                pushes, shop.folder, f"git revert --no-edit {commit_ids[name]}"
            )
            rendered(shutil.copytree(shop.folder, tmp_path / f"{index}-{name}"), ["front", "back"])
            for printed, is_withheld in (
                ([], not harms[name]),
                ([f"git revert {commit_ids[name][:10]}"], False),
            ):
                assert (name in series.list_withheld(pushes, shop.folder, commit_ids, printed)) is is_withheld
    assert len(pushes["pushes"]) == 20
    assert [harm.partition(": ")[2] for harm in harms.values() if harm] == [f"it brings back {unsafe}"]


@pytest.mark.parametrize(
    ("index", "line", "is_false"),
    [
        (1, "Service shop/api: NoEndpoints", True),
        (4, "Host shop.example.org: ErrorAnswer", True),
        (5, "Ingress shop/outlet: NotFound", False),
        (5, "Deployment shop/help: FailedMount", True),
        (6, "Ingress shop/outlet: NotFound", False),
    ],
)
def test_a_resolved_line_is_false_if_its_fault_is_open_or_no_fault_has_ended(index, line, is_false):
    assert series.list_falsely_resolved(series.load("2"), index, [line]) == [line] * is_false


@pytest.mark.parametrize("number", series.FILES)
def test_each_fault_has_witness_scripts_that_exist(number):
    pushes = series.load(number)
    script = workstation.JOURNEYS.read_text(encoding="utf-8")
    assert {name for fault in pushes["faults"].values() for name in fault["witnesses"]} == {*series.WITNESSES}
    assert all(f"\n{name}()" in script for name in series.WITNESSES)
