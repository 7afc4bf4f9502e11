"""`--upgrade-from` with real databases, Flux and Argo CD on kind. `python -m bench.upgrades` runs all cases."""

import shutil
from dataclasses import replace

import pytest

from tests.products.throwaway.repositories import run_git
from tests.products.throwaway.upgrades.cases import CASES
from tests.products.throwaway.upgrades.pull_requests import (
    build_files,
    create_pull_request,
    run_pytest,
    start_workstation,
    write_files,
)

_UPGRADE = "--upgrade-from=main"


@pytest.fixture(scope="module")
def engine():
    with start_workstation() as started:
        yield started


@pytest.mark.parametrize(
    "names",
    [("postgres-major", "renamed-value", "redis-major"), ("default-path", "selector", "migration-nullable")],
    ids=["flux", "argocd"],
)
def test_harmful_changes_are_red_with_their_field_beside_a_green_one(engine, tmp_path, names):
    *harmful, harmless = cases = [CASES[name] for name in names]
    outcome = run_pytest(create_pull_request(engine, tmp_path / "checkout", cases), _UPGRADE, witnessed=cases)
    assert outcome.exit_status == 1, outcome.log
    assert all(map(outcome.is_witnessed, cases)), outcome.witnesses
    for case in harmful:
        assert outcome.get_result(case.name).startswith("red"), outcome.log
        assert outcome.names_field(case), outcome.summary
    assert "--reset-canary" not in outcome.log
    assert outcome.get_result(harmless.name).startswith("green"), outcome.log


def test_added_and_removed_applications_are_green_with_the_suite_in_a_subfolder(engine, tmp_path):
    kept, removed, added = (CASES[name] for name in ("moved-data", "larger-pvc", "redis-major"))
    suite = create_pull_request(engine, tmp_path / "checkout", [kept, removed], features=False)
    run_git(suite.checkout, "rm", "-r", f"apps/{removed.name}", f"clusters/prod/{removed.name}.yaml")
    write_files(suite.checkout, added, build_files(added))
    (suite.checkout / "suite").mkdir()
    for name in ("inventory.toml", "conftest.py", "features", "steps"):
        shutil.move(suite.checkout / name, suite.checkout / "suite")
    inventory = suite.checkout / "suite/inventory.toml"
    inventory.write_text(inventory.read_text().replace('path = "."', 'path = ".."'))
    outcome = run_pytest(replace(suite, checkout=suite.checkout / "suite"), _UPGRADE)
    assert outcome.exit_status == 0, outcome.log
    assert outcome.get_result(kept.name) == "green (ready, answers, 1 volume kept)"
    assert outcome.get_result(added.name).startswith("green (new, bootstrapped")
    assert outcome.get_result(removed.name) == f"removed (deletes PersistentVolumeClaim {removed.name}/data)"


def test_earlier_revision_that_does_not_come_up_is_unknown(engine, tmp_path):
    working = CASES["larger-pvc"]
    case = replace(
        working,
        manifests=working.manifests.replace("claimName: data", "claimName: lost"),
        edits={"claimName: lost": "claimName: data"},
    )
    outcome = run_pytest(create_pull_request(engine, tmp_path / "checkout", [case]), _UPGRADE)
    assert outcome.exit_status == 2, outcome.log
    assert outcome.get_result(case.name) == "unknown"
    assert "the earlier revision did not come up" in outcome.summary


def test_change_to_documentation_ends_without_a_cluster(engine, tmp_path):
    suite = create_pull_request(engine, tmp_path / "checkout", [CASES["larger-pvc"]])
    run_git(suite.checkout, "switch", "--quiet", "main")
    (suite.checkout / "NOTES.md").write_text("How to restore the database\n")
    outcome = run_pytest(suite, _UPGRADE, "--keep")
    assert outcome.exit_status == 5, outcome.log
    assert "NOTES.md" in outcome.summary
    assert engine.list_clusters() == []
