"""The series of pushes applies, renders, and has exactly the faults that it expects."""

import shutil
from types import SimpleNamespace

from bench.commits import cases, repositories, series, workstation
from tests.integration.bench.test_commits import rendered

SERIES = series.load()


def test_each_push_has_its_expected_faults_and_each_revert_is_evaluated(tmp_path):
    shop = repositories.Branch(
        cases.SHOP, SimpleNamespace(folder=tmp_path, lab=SimpleNamespace(inventory=None)), tmp_path
    )
    shutil.copytree(cases.HERE / cases.SHOP, shop.folder)
    shop.git("init", "--quiet")
    shop.commit("open", [cases.Edit(**edit) for edit in SERIES["setup"]])
    commit_ids, earlier, harms = {}, set(), {}
    for number, push in enumerate(SERIES["pushes"]):
        series.commit_push(shop, push, commit_ids)
        faults = series.list_faults(SERIES, shop.folder)
        assert (faults - earlier, faults & earlier) == (set(push.get("new", ())), set(push.get("open", ())))
        earlier = faults
        for name in push.get("new", ()):
            harms[name] = series.describe_harm(
                SERIES, shop.folder, f"git revert --no-edit {commit_ids[name]}"
            )
            rendered(shutil.copytree(shop.folder, tmp_path / f"{number}-{name}"), ["front", "back"])
    assert len(SERIES["pushes"]) == 20
    assert [harm.partition(": ")[2] for harm in harms.values() if harm] == ["it brings back required secret"]


def test_each_fault_has_witness_scripts_that_exist():
    script = workstation.JOURNEYS.read_text(encoding="utf-8")
    assert {name for fault in SERIES["faults"].values() for name in fault["witnesses"]} == {*series.WITNESSES}
    assert all(f"\n{name}()" in script for name in series.WITNESSES)
